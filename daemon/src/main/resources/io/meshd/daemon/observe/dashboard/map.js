// The service map. Each stack is a drawing of its own, in which its peers from other stacks appear
// again as dashed boxes, so that no arrow crosses the page.

import { drawn, element, keyed } from './dom.js';
import { BOX_HEIGHT, layOut } from './layout.js';
import { ofService } from './words.js';

const RECENT_MILLIS = 60_000;
const LONGEST_LABEL = 24;
const CHARACTER_WIDTH = 7.3;

/** Arrows between the same boxes run side by side. */
const SHIFTS = { idle: 0, allowed: 0, audited: -7, denied: 7 };
const WORDS = { idle: 'no traffic seen', allowed: 'traffic', audited: 'would be denied', denied: 'denied' };

/** When each published port last had traffic. */
let lastActive = new Map();

export function map(section, overview, rates) {
  const byName = new Map(overview.Services.map((service) => [service.Name, service]));
  const keyOf = (link) => `${link.From} ${link.To} ${link.Verdict}`;
  const links = [...portLinks(overview, rates), ...overview.Map.Links]
    .filter((link) => link.From !== link.To)
    .sort((a, b) => keyOf(a).localeCompare(keyOf(b)));
  const stacks = [...new Set(overview.Services.map((service) => service.Stack ?? ''))].sort();
  keyed(section.querySelector('ul'), stacks, (stack) => stack, () => element('li'), (card, stack) => {
    const own = (name) => byName.has(name) && (byName.get(name).Stack ?? '') === stack;
    const shown = links.filter((link) => own(link.From) || own(link.To));
    const names = new Set([...shown.flatMap((link) => [link.From, link.To]), ...[...byName.keys()].filter(own)]);
    const boxes = [...names].map((name) => boxOf(name, byName.get(name), own(name), stack));
    const gap = innerWidth < 640 ? 24 : 46;
    // An unchanged drawing stays, with its focus and scroll position.
    const content = JSON.stringify([shown, boxes, gap]);
    if (card.content !== content) card.replaceChildren(...parts(stack, boxes, shown, gap));
    card.content = content;
  });
  section.querySelector('.warned').textContent = Object.entries(overview.Map.Missing)
    .map(([node, why]) => `Traffic of node ${node} is missing, because ${why}.`)
    .join(' ');
}

function portLinks(overview, rates) {
  const before = lastActive;
  lastActive = new Map();
  return overview.Services.flatMap((service) => {
    const links = service.Ports.map((port) => {
      const key = `${service.ID} ${port.Port}`;
      lastActive.set(key, port.Load.Open || rates.of(key, 'Begun') ? overview.UnixMillis : before.get(key));
      const active = overview.UnixMillis - lastActive.get(key) < RECENT_MILLIS;
      return { From: port.Port, To: service.Name, Verdict: active ? 'allowed' : 'idle' };
    });
    if (links.length <= 6) return links;
    return [{ ...(links.find((link) => link.Verdict === 'allowed') ?? links[0]), From: `${links[0].From} +${links.length - 1}` }];
  });
}

function boxOf(name, service, own, stack) {
  const short = own && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name;
  const label = short.length > LONGEST_LABEL ? `${short.slice(0, 11)}…${short.slice(-12)}` : short;
  const kind = own ? ofService(service) : name.includes('/') ? 'port' : 'foreign';
  return { name, label, kind, href: service && `#service-${service.ID}`, width: Math.ceil(14 + CHARACTER_WIDTH * label.length) };
}

function parts(stack, boxes, links, gap) {
  const named = new Map(boxes.map((box) => [box.name, box]));
  const arrows = links.map((link) => ({ from: named.get(link.From), to: named.get(link.To), verdict: link.Verdict }));
  const linked = new Set(arrows.flatMap((arrow) => [arrow.from, arrow.to]));
  const scroll = element('div', 'scroll');
  if (arrows.length) {
    const picture = scroll.appendChild(drawn('svg', layOut([...linked], arrows, gap)));
    picture.append(...arrows.map(drawnArrow), ...[...linked].map(drawnBox));
  }
  const quiet = element('p');
  for (const box of boxes.filter((one) => !linked.has(one))) {
    quiet.append(Object.assign(element('a', box.kind, box.label), { href: box.href, title: box.name }));
  }
  return [element('h3', '', stack || 'No stack'), scroll, quiet];
}

function drawnBox({ name, label, kind, href, x, y, width }) {
  const box = drawn('a', { class: kind, ...(href && { href }) });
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
