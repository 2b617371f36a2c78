// The service map. Each stack is a drawing of its own, in which its peers from other stacks appear
// again as dashed boxes, so that no arrow crosses the page.

import { drawn, element, keyed } from './dom.js';
import { BOX_HEIGHT, layOut } from './layout.js';
import { sum } from './rates.js';
import { count, gradeOf, perSecond } from './words.js';

const RECENT_MILLIS = 60_000;
const LONGEST_LABEL = 24;
const CHARACTER_WIDTH = 7.3;
const LABEL_CHARACTER_WIDTH = 7;

/** A stack with more arrows than this gets a row of its own. */
const FEW_ARROWS = 3;

/** Arrows between the same boxes run side by side. */
const SHIFTS = { audited: -9, failing: 9, denied: -5 };
const WORDS = {
  idle: 'no traffic seen',
  unmeasured: 'not measured',
  allowed: 'traffic',
  failing: 'failing',
  audited: 'would be denied',
  denied: 'denied',
};

/** When each published port last had traffic. */
let lastActive = new Map();

export function map(section, overview, rates) {
  const byName = new Map(overview.Services.map((service) => [service.Name, service]));
  const keyOf = (link) => `${link.From} ${link.To} ${link.Verdict}`;
  const denials = overview.Map.Links.filter((link) => link.Verdict === 'denied');
  const links = [...portLinks(overview, rates), ...overview.Map.Links]
    .filter((link) => link.From !== link.To && !isDenial(link, denials))
    .sort((a, b) => keyOf(a).localeCompare(keyOf(b)));
  const stacks = [...new Set(overview.Services.map((service) => service.Stack ?? ''))].sort();
  const list = section.querySelector('ul');
  keyed(list, stacks, (stack) => stack, newCard, (card, stack) => {
    const own = (name) => byName.has(name) && (byName.get(name).Stack ?? '') === stack;
    const shown = links.filter((link) => own(link.From) || own(link.To));
    const names = new Set([...shown.flatMap((link) => [link.From, link.To]), ...[...byName.keys()].filter(own)]);
    card.boxes = [...names].map((name) => boxOf(name, byName.get(name), own(name), stack));
    card.links = shown;
    card.classList.toggle('wide', shown.length > FEW_ARROWS);
  });
  for (const card of list.children) draw(card);
  section.querySelector('.warned').textContent = Object.entries(overview.Map.Missing)
    .map(([node, why]) => `Traffic of node ${node} is missing, because ${why}.`)
    .join(' ');
}

/** The client's node sees a denied connection as one without a response. */
function isDenial(link, denials) {
  if (link.Verdict !== 'failing') return false;
  const denial = denials.find((one) => one.From === link.From && one.To === link.To);
  return denial && link.Ports?.every((port) => denial.Ports?.includes(port) ?? true);
}

function portLinks(overview, rates) {
  const before = lastActive;
  lastActive = new Map();
  return overview.Services.flatMap((service) => {
    const links = service.Ports.map((port) => {
      const key = `${service.ID} ${port.Port}`;
      lastActive.set(key, port.Load.Open || rates.of(key, 'Begun') ? overview.UnixMillis : before.get(key));
      const active = overview.UnixMillis - lastActive.get(key) < RECENT_MILLIS;
      const measured = port.Mode !== 'host';
      const seen = active ? 'allowed' : 'idle';
      return {
        From: port.Port,
        To: service.Name,
        Verdict: ['bad', 'warn'].includes(gradeOf(port)) ? 'failing' : measured ? seen : 'unmeasured',
        Ports: [`${port.TargetPort}/${port.Port.split('/')[1]}`],
        Open: measured ? port.Load.Open : null,
        PerSecond: measured ? rates.of(key, 'Begun') : null,
      };
    });
    if (links.length <= 6) return links;
    return [...new Set(links.map((link) => link.Verdict))].map((verdict) => {
      const same = links.filter((link) => link.Verdict === verdict);
      return {
        ...same[0],
        From: `${links[0].From} +${links.length - 1}`,
        Ports: same.flatMap((link) => link.Ports),
        Open: sum(same.map((link) => link.Open)),
        PerSecond: sum(same.map((link) => link.PerSecond)),
      };
    });
  });
}

function boxOf(name, service, own, stack) {
  const short = own && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
  const label = short.length > LONGEST_LABEL ? `${short.slice(0, 11)}…${short.slice(-12)}` : short;
  const kind = own ? gradeOf(service) : name.includes('/') ? 'port' : 'foreign';
  return { name, label, kind, href: service && `#service-${service.ID}`, width: Math.ceil(14 + CHARACTER_WIDTH * label.length) };
}

/** The first click selects a box, also on a touch screen, and the second follows its link. */
function newCard(stack) {
  const card = element('li');
  card.append(element('h3', '', stack || 'No stack'), element('div', 'scroll'), element('p', 'quiet'), element('p', 'caption'));
  const nameAt = (event) => event.target.closest('svg a')?.dataset.name;
  const point = (name) => {
    card.pointed = name;
    highlight(card);
  };
  for (const type of ['pointerover', 'focusin']) card.addEventListener(type, (event) => point(nameAt(event)));
  for (const type of ['pointerleave', 'focusout']) card.addEventListener(type, () => point(undefined));
  card.querySelector('.scroll').addEventListener('click', (event) => {
    if (nameAt(event) !== card.selected) event.preventDefault();
    card.selected = nameAt(event);
    highlight(card);
  });
  return card;
}

function draw(card) {
  const { boxes, links } = card;
  const scroll = card.querySelector('.scroll');
  // An unchanged drawing stays, with its focus and scroll position.
  const content = JSON.stringify([links.map((link) => [link.From, link.To, link.Verdict]), boxes, scroll.clientWidth]);
  if (card.content !== content) {
    card.content = content;
    const named = new Map(boxes.map((box) => [box.name, box]));
    const arrows = links.map((link) => ({ from: named.get(link.From), to: named.get(link.To), verdict: link.Verdict }));
    const linked = new Set(arrows.flatMap((arrow) => [arrow.from, arrow.to]));
    scroll.replaceChildren();
    card.arrows = arrows;
    if (arrows.length) {
      const { gap, ...size } = layOut([...linked], arrows, scroll.clientWidth);
      card.gap = gap;
      scroll.appendChild(drawn('svg', size)).append(...arrows.map(drawnArrow), ...[...linked].map(drawnBox));
    }
    const quiet = boxes.filter((box) => !linked.has(box));
    card.querySelector('.quiet').replaceChildren(
      ...quiet.map((box) => Object.assign(element('a', box.kind, box.label), { href: box.href, title: box.name })),
    );
  }
  highlight(card);
}

/** Fades all but the chosen box's arrows. Their figures are listed, and drawn too where they fit. */
function highlight(card) {
  const name = card.pointed ?? card.selected;
  const isChosen = (link) => link.From === name || link.To === name;
  const chosen = card.arrows.map((arrow, i) => ({ ...arrow, link: card.links[i] })).filter((arrow) => isChosen(arrow.link));
  const ends = new Set(chosen.flatMap(({ link }) => [link.From, link.To]));
  card.classList.toggle('highlights', chosen.length > 0);
  card.querySelectorAll('g').forEach((arrow, i) => arrow.classList.toggle('chosen', isChosen(card.links[i])));
  for (const box of card.querySelectorAll('svg a')) box.classList.toggle('chosen', ends.has(box.dataset.name));
  const lines = chosen.map(({ from, to, link }) => `${from.label} → ${to.label} (${WORDS[link.Verdict]}) ${figures(link)}`);
  const caption = card.querySelector('.caption');
  if (caption.textContent !== lines.join('\n')) caption.textContent = lines.join('\n');
  for (const label of card.querySelectorAll('.figure')) label.remove();
  const labels = new Map();
  for (const { from, to, link } of chosen) {
    const [own, peer] = from.name === name ? [from, to] : [to, from];
    const text = figures(link);
    const row = labels.get(peer) ?? 0;
    if (row > 1 || text.length * LABEL_CHARACTER_WIDTH > card.gap) continue;
    labels.set(peer, row + 1);
    const x = peer.x > own.x ? peer.x - 12 : peer.x + peer.width + 12;
    const kind = `figure ${peer.x > own.x ? 'before' : 'after'} ${link.Verdict}`;
    card.querySelector('svg').append(drawn('text', { class: kind, x, y: peer.y - 7 + 23 * row }, text));
  }
}

/** Leaves out what is unknown. */
function figures({ Ports: ports = [], Open: open = null, PerSecond: rate = null }) {
  return [
    ports.slice(0, 3).join(' ') + (ports.length > 3 ? ' …' : ''),
    open !== null && `${count(open)} open`,
    rate !== null && `${perSecond(rate)}/s`,
  ].filter(Boolean).join(', ');
}

function drawnBox({ name, label, kind, href, x, y, width }) {
  const box = drawn('a', { class: kind, 'data-name': name, tabindex: 0, ...(href && { href }) });
  box.append(
    drawn('title', {}, name),
    drawn('rect', { x, y: y - BOX_HEIGHT / 2, width, height: BOX_HEIGHT, rx: kind === 'port' ? BOX_HEIGHT / 2 : 4 }),
    drawn('text', { x: x + width / 2, y: y + 4 }, label),
  );
  return box;
}

function drawnArrow({ from, to, verdict, points }) {
  const head = to.x > from.x ? 7 : -7;
  points.at(-1)[0] -= head;
  for (const end of [points[0], points.at(-1)]) end[1] += SHIFTS[verdict] ?? 0;
  const curves = points.slice(1).map(([x, y], i) => {
    const middle = (points[i][0] + x) / 2;
    return `C${middle},${points[i][1]} ${middle},${y} ${x},${y}`;
  });
  const arrow = drawn('g', { class: verdict });
  arrow.append(
    drawn('title', {}, `${from.name} to ${to.name}: ${WORDS[verdict]}`),
    drawn('path', { class: 'shaft', d: `M${points[0]} ${curves.join(' ')}` }),
    drawn('path', { d: `M${points.at(-1)} v-3.5 l${head},3.5 l${-head},3.5 z` }),
  );
  return arrow;
}
