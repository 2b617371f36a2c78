// Nodes, networks, denials, drops and events.

import { drawn, element, keyed, number, rows } from './dom.js';
import { sum } from './rates.js';
import { ago, bytesPerSecond, count, gradeOf, ofEvent, perSecond } from './words.js';

const isDrop = (name) => !/^(tap|ingress\.bytes)\./.test(name);

/** Starting tasks, joining nodes and doctor's probes cause these, so only a flood of them is shown. */
const ROUTINE = /\.(handshake-broken|stray_probe|unsolicited_(arp|nd)|router_discovery|multicast_listener|no_ipv6)$/;
const FLOOD_PER_SECOND = 20;

/** Counts by protected service. Its denied frames are also in `dropped.policy_denied`. */
const POLICY = /^policy\.(denied|audited)\.([^.]+)\.(.+)\.([^.]+)$/;

function reasonText(name) {
  const [, verdict, network, target, rule] = POLICY.exec(name) ?? [];
  return verdict
    ? `${verdict} by ${rule} of ${target} on ${network}`
    : name.replace(/^dropped\./, '').replaceAll('_', ' ');
}

export function nodes(section, overview, rates) {
  rows(section.querySelector('tbody'), overview.Nodes, (node) => node.ID, (node) => {
    const drops = Object.keys(node.Counters).filter((name) => isDrop(name) && !POLICY.test(name));
    const availability = node.Availability === 'active' ? '' : `, ${node.Availability}`;
    return [
      { text: node.Hostname, title: `${node.ID}, ${node.Address}` },
      {
        text: (node.Silent && node.State === 'ready' ? 'unresponsive' : node.State) + availability,
        className: `state ${gradeOf(node)}`,
        title: node.Silent ?? '',
      },
      node.Leader ? 'leader' : node.Role,
      number(count(node.Tasks)),
      number(bytesPerSecond(rates.of(node.ID, 'tap.rx_bytes'))),
      number(bytesPerSecond(rates.of(node.ID, 'tap.tx_bytes'))),
      number(node.Silent ? '–' : `${perSecond(sum(drops.map((name) => rates.of(node.ID, name))) ?? 0)}/s`),
    ];
  });
}

export function networks(section, overview) {
  rows(section.querySelector('tbody'), overview.Networks, (network) => network.ID, (network) => [
    { text: network.Name, title: network.ID },
    network.Subnets.join(', '),
    network.Encrypted ? 'yes' : 'no',
    number(count(network.Endpoints)),
  ]);
}

/** The name without a task's ID, and the address. */
const named = (end) => `${(end.Name ?? '').replace(/\.[0-9a-z]{25}$/, '')} ${end.Address}`.trim();

const portOf = ({ Destination: to, Protocol: protocol }) => (to.Port ? `${to.Port}/${protocol}` : protocol);

const denialKey = ({ Packet: packet, ...drop }) =>
  [drop.Node, drop.Reason, drop.Rule, packet.Source.Address || drop.From, packet.Destination.Address, portOf(packet)].join(' ');

export function denied(section, overview) {
  const all = overview.Denied;
  section.querySelector('.empty').hidden = all.length > 0;
  section.querySelector('.scroll').hidden = all.length === 0;
  rows(section.querySelector('tbody'), all, denialKey, (drop) => [
    named(drop.Packet.Source),
    named(drop.Packet.Destination),
    portOf(drop.Packet),
    {
      text: (drop.Rule ?? 'a removed policy') + (drop.Reason === 'policy_audit' ? ' (passed in audit mode)' : ''),
      title: drop.Meaning,
    },
    drop.Node,
    number(count(drop.Count)),
    number(`${ago(new Date(drop.UnixMicros / 1000).toISOString(), overview.UnixMillis)} ago`),
  ]);
}

export function drops(section, overview, rates) {
  const reasons = new Map();
  for (const node of overview.Nodes) {
    for (const [name, value] of Object.entries(node.Counters)) {
      if (!isDrop(name)) continue;
      const reason = reasons.get(name) ?? { name, total: 0, rates: [], most: 0, on: '' };
      reason.total += value;
      reason.rates.push(rates.of(node.ID, name));
      if (value > reason.most) Object.assign(reason, { most: value, on: node.Hostname });
      reasons.set(name, reason);
    }
  }
  const worst = [...reasons.values()]
    .map((reason) => ({ ...reason, rate: sum(reason.rates) }))
    .filter((reason) => !ROUTINE.test(reason.name) || reason.rate > FLOOD_PER_SECOND)
    .sort((a, b) => (b.rate ?? 0) - (a.rate ?? 0) || b.total - a.total);
  section.querySelector('.empty').hidden = worst.length > 0;
  section.querySelector('.scroll').hidden = worst.length === 0;
  rows(section.querySelector('tbody'), worst, (reason) => reason.name, (reason) => [
    reasonText(reason.name),
    number(count(reason.total)),
    number(perSecond(reason.rate), reason.rate ? 'warned' : ''),
    reason.on,
  ]);
}

/** The longest time span of the event timeline. */
const LINE_MILLIS = 3600_000;

export function events(section, overview) {
  const now = overview.UnixMillis;
  const all = overview.Events;
  section.querySelector('.empty').hidden = all.length > 0;
  const oldest = all.length ? Date.parse(all.at(-1).Time) : now;
  const span = Math.max(60_000, Math.min(LINE_MILLIS, now - oldest));
  const shown = all.filter((event) => now - Date.parse(event.Time) <= span);
  section.querySelector('svg').replaceChildren(
    drawn('line', { x1: 0, y1: 17, x2: 600, y2: 17 }),
    ...shown.map((event) => {
      const x = 596 - (592 * Math.max(0, now - Date.parse(event.Time))) / span;
      const grade = ofEvent(event);
      const half = grade === 'bad' ? 15 : 8;
      return drawn('line', { x1: x, y1: 17 - half, x2: x, y2: 17 + half, class: grade });
    }),
  );
  keyed(section.querySelector('ol'), all, keyOf, made, (item, event) => {
    item.className = ofEvent(event);
    item.firstElementChild.textContent = ago(event.Time, now);
  });
}

const keyOf = (event) => `${event.Time} ${event.ID} ${event.Action} ${event.Text}`;

function made(event) {
  const item = element('li');
  const time = element('time');
  time.dateTime = event.Time;
  time.title = new Date(event.Time).toLocaleString();
  const said = element('span');
  said.append(
    element('b', '', `${event.Type} ${event.Name}`),
    ` ${event.Action}${event.Node ? ` on ${event.Node}` : ''}${event.Text ? `: ${event.Text}` : ''}`,
  );
  item.append(time, said);
  return item;
}
