// Elements from data. Text goes in as text only, so that no name can become markup.

const SVG = 'http://www.w3.org/2000/svg';

export function element(name, className = '', text = '') {
  const made = document.createElement(name);
  if (className) made.className = className;
  if (text) made.textContent = text;
  return made;
}

export function drawn(name, attributes = {}, text = '') {
  const made = document.createElementNS(SVG, name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  if (text) made.textContent = text;
  return made;
}

/**
 * Makes the children of parent those of the items, in their order. Who stays is the same element,
 * so that the focus, a selection and what was opened stay too.
 */
export function keyed(parent, items, keyOf, create, update) {
  const old = new Map([...parent.children].map((child) => [child.dataset.key, child]));
  const kept = new Set();
  for (const item of items) {
    const key = keyOf(item);
    const child = old.get(key) ?? create(item);
    old.delete(key);
    child.dataset.key = key;
    kept.add(child);
    update(child, item);
  }
  // Removing comes first, so that the children behind a removed one need not move.
  for (const child of [...parent.children]) {
    if (!kept.has(child)) child.remove();
  }
  let at = parent.firstElementChild;
  for (const child of kept) {
    if (child === at) at = at.nextElementSibling;
    else parent.insertBefore(child, at);
  }
}

/** A table's body. A cell is a text, or {text, className, title}; the first one heads its row. */
export function rows(body, items, keyOf, cellsOf) {
  keyed(body, items, keyOf, () => element('tr'), (row, item) => {
    cellsOf(item).forEach((cell, i) => {
      const { text, className = '', title = '' } = typeof cell === 'object' ? cell : { text: cell };
      const made = row.cells[i] ?? row.appendChild(element(i === 0 ? 'th' : 'td'));
      if (i === 0) made.scope = 'row';
      if (made.textContent !== text) made.textContent = text;
      if (made.className !== className) made.className = className;
      if (made.title !== title) made.title = title;
    });
  });
}

/** Sets a text only if it differs, so that a selection stays and screen readers keep quiet. */
export function say(made, text) {
  if (made.textContent !== text) made.textContent = text;
}

/** Sets a text in which `backticks` mark code. */
export function sayWithCode(made, text) {
  if (made.said === text) return;
  made.said = text;
  made.replaceChildren(...text.split(/`([^`]+)`/).map((part, i) => (i % 2 ? element('code', '', part) : part)));
}

/** A cell with a number. */
export const number = (text, className = '') => ({ text, className: `n ${className}`.trim() });
