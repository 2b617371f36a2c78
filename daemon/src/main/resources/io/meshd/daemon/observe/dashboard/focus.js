// Keeps the keyboard's focus where it was, and in sight below the sticky header.

const header = document.querySelector('header');
const main = document.querySelector('main');
let restoring = false;

// The header's height depends on how its text wraps.
new ResizeObserver(() => main.style.setProperty('--header', `${header.offsetHeight}px`)).observe(header);

// Browsers consider an element behind the header visible.
main.addEventListener('focusin', ({ target }) => {
  if (!restoring && target.matches(':focus-visible') && target.getBoundingClientRect().top < header.offsetHeight) {
    target.scrollIntoView();
  }
});

/** Gives any element the focus, without adding it to the order of the Tab key. */
export function focusOn(target) {
  if (!target.matches('a, summary, button, [tabindex]')) target.tabIndex = -1;
  target.focus({ preventScroll: true });
}

const nameOf = (link) => link.getAttribute('href') ?? link.dataset.name;

/**
 * Renders, and restores the focus, which an element loses when it moves. If the element is gone, the
 * focus goes to the link that has replaced it, or else to the nearest ancestor that is left.
 */
export function keepingFocus(render) {
  const focused = document.activeElement;
  const ancestors = [];
  for (let one = focused.parentElement; main.contains(one); one = one.parentElement) ancestors.push(one);
  render();
  const isShown = (one) => one.getClientRects().length > 0;
  if (ancestors.length === 0 || (document.activeElement === focused && isShown(focused))) return;
  const around = ancestors.find(isShown);
  const successors = focused.matches('a') ? [...around.querySelectorAll('a')].filter((link) => nameOf(link) === nameOf(focused)) : [];
  restoring = true;
  focusOn([focused, ...successors].find(isShown) ?? around);
  restoring = false;
}
