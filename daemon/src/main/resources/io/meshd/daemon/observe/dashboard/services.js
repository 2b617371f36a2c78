// Services, each with its published ports and its backends, as on HAProxy's statistics page.

import { element, keyed, number, rows } from './dom.js';
import { sum } from './rates.js';
import { ago, bytesPerSecond, count, gradeOf, heldBy, isMeasured, perSecond } from './words.js';

/** With more services than this, all start collapsed. */
const MOST_OPEN = 8;

/** A service with more backends than this starts collapsed. */
const MOST_BACKENDS = 12;

const WORDS = ['Backend', 'State', 'Node'];
const FIGURES = ['Open', 'New/s', 'Total', 'Errors', 'Port in', 'Port out', 'Weight', 'Address'];

/** Unhealthy services come first; the sort is stable. */
const GRADES = ['warn', 'bad'];
const byTrouble = (a, b) => GRADES.indexOf(gradeOf(b)) - GRADES.indexOf(gradeOf(a));

export function services(section, overview, rates) {
  const nodes = new Map(overview.Nodes.map((node) => [node.ID, node.Hostname]));
  section.querySelector('.empty').hidden = overview.Services.length > 0;
  const open = overview.Services.length <= MOST_OPEN;
  keyed(
    section.querySelector('.list'),
    overview.Services.toSorted(byTrouble),
    (service) => service.ID,
    (service) => made(service, open && service.Backends.length <= MOST_BACKENDS),
    (block, service) => update(block, service, nodes, rates, overview.UnixMillis),
  );
}

function made(service, open) {
  const block = element('details', 'service');
  block.id = `service-${service.ID}`;
  block.open = open;
  const summary = element('summary');
  const title = element('span');
  title.append(element('strong', '', service.Name), ' ', element('span', 'badges'));
  summary.append(
    title,
    element('span', 'scale'),
    element('span', 'blocks'),
    element('span', 'load'),
    element('span', 'ports'),
  );
  summary.querySelector('.blocks').ariaHidden = 'true';
  const scroll = element('div', 'scroll');
  scroll.tabIndex = 0;
  scroll.role = 'region';
  scroll.ariaLabel = `Backends of ${service.Name}`;
  const table = element('table', 'backends');
  const head = table.createTHead().insertRow();
  for (const name of [...WORDS, ...FIGURES]) {
    const cell = element('th', WORDS.includes(name) ? '' : 'n', name);
    cell.scope = 'col';
    head.append(cell);
  }
  table.append(element('tbody'), element('tfoot'));
  scroll.append(table);
  block.append(summary, element('p', 'about'), scroll);
  return block;
}

function update(block, service, nodes, rates, now) {
  const { Backends: backends, Ports: ports } = service;
  const total = (name) => backends.reduce((all, backend) => all + backend.Load[name], 0);
  const rate = (name) => sum(backends.map((backend) => rates.of(backend.ID, name)));
  const part = (selector, text) => {
    const found = block.querySelector(selector);
    if (found.textContent !== text) found.textContent = text;
    return found;
  };
  part('.scale', `${service.Running} of ${service.Wanted}`).className = `scale state ${gradeOf(service)}`;
  const measured = isMeasured(service);
  const figures = measured ? loadCells : unknownCells;
  part('.load', measured ? `${count(total('Open'))} open, ${perSecond(rate('Begun'))} new/s` : 'no traffic measured').title =
    'Only connections through ingress ports and virtual IPs are counted.';
  part('.ports', ports.map((port) => (port.HeldBy ? `${port.Port} (${heldBy(port)})` : port.Port)).join(' '));
  keyed(block.querySelector('.blocks'), backends.slice(0, 100), (one) => one.ID, () => element('i'), (i, one) => {
    i.className = gradeOf(one);
  });
  const protections = service.Protections ?? [];
  const kinds = new Set(protections.map((one) => one.Kind));
  keyed(block.querySelector('.badges'), kinds, (kind) => kind, (kind) => element('span', kind, kind), (badge) => {
    badge.title = `Details: meshctl service access ${service.Name}`;
  });
  part(
    '.about',
    [
      service.Image,
      service.Global ? 'global' : '',
      service.Networks.length ? `on ${service.Networks.join(', ')}` : '',
      ...ports.map((port) => published(port, service, rates)),
      ...protections.map((one) => `${one.Kind} on ${one.On}`),
      service.Update ? `update: ${service.Update}` : '',
    ].filter(Boolean).join(' · '),
  );
  rows(block.querySelector('tbody'), backends, (one) => one.ID, (one) => [
    { text: one.Name, title: one.ID },
    {
      text: `${one.AvoidedBy && one.State === 'running' ? 'ejected' : one.State} ${ago(one.Since, now)}${one.Error ? `: ${one.Error}` : ''}`,
      className: `state ${gradeOf(one)}`,
      title: one.Error ? `${one.Since} ${one.Error}` : one.Since,
    },
    nodes.get(one.NodeID) ?? '–',
    ...figures(one.Load, (name) => rates.of(one.ID, name)),
    number(String(one.Weight)),
    { ...number(one.Addresses[0] ?? '–'), title: one.Addresses.join(', ') },
  ]);
  const sums = Object.fromEntries(['Open', 'Begun', 'Failed'].map((name) => [name, total(name)]));
  rows(block.querySelector('tfoot'), backends.length > 1 ? [sums] : [], () => 'sum', (load) => [
    'Total', '', '', ...figures(load, rate), '', '',
  ]);
}

const unknownCells = () => Array(6).fill(number('–'));

function loadCells(load, rate) {
  return [
    number(count(load.Open)),
    number(perSecond(rate('Begun'))),
    number(count(load.Begun)),
    number(count(load.Failed), load.Failed > 0 ? 'warned' : ''),
    // Bytes are counted only on published ports, not on virtual IPs.
    ...['Received', 'Sent'].map((name) => number(bytesPerSecond(rate(name) || null))),
  ];
}

function published(port, service, rates) {
  const target = `${port.Port} to ${port.TargetPort}`;
  if (port.Mode === 'host') return `${target} in host mode`;
  const of = `${service.ID} ${port.Port}`;
  return `${target}: ${count(port.Load.Open)} open, ${perSecond(rates.of(of, 'Begun'))} new/s, ${bytesPerSecond(rates.of(of, 'Sent'))} out`;
}
