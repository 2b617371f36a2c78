// The summary at the top of the dashboard: totals and the daemon's findings.

import { element, keyed, say, sayWithCode } from './dom.js';
import { sum } from './rates.js';
import { bytesPerSecond, count, gradeOf, isMeasured, perSecond } from './words.js';

export const isProblem = (thing) => thing.Result === 'error' || thing.Result === 'warning';

export function glance(list, overview, rates) {
  const { Nodes: nodes, Services: services } = overview;
  const backends = services.flatMap((service) => service.Backends);
  const well = nodes.filter((node) => !isProblem(node)).length;
  const short = services.filter(isProblem).length;
  const wanted = services.reduce((all, service) => all + service.Wanted, 0);
  const running = services.reduce((all, service) => all + service.Running, 0);
  const ofAll = (name) => sum(backends.map((backend) => rates.of(backend.ID, name)));
  const measured = services.some(isMeasured);
  const traffic = sum(nodes.map((node) => rates.of(node.ID, 'tap.rx_bytes')));
  const figures = [
    ['Nodes', `${well} of ${nodes.length}`, well < nodes.length],
    ['Services', short ? `${services.length - short} of ${services.length}` : count(services.length), short > 0],
    ['Tasks', running < wanted ? `${running} of ${wanted}` : count(running), running < wanted && short > 0],
    ['Open connections', measured ? count(backends.reduce((all, backend) => all + backend.Load.Open, 0)) : '–', false],
    ['New connections', measured ? `${perSecond(ofAll('Begun'))}/s` : '–', false],
    ['Overlay traffic', bytesPerSecond(traffic), false],
  ];
  keyed(list, figures, ([name]) => name, ([name]) => {
    const made = element('div');
    made.append(element('dt', '', name), element('dd'));
    return made;
  }, (made, [, text, bad]) => {
    made.className = bad ? 'bad' : '';
    made.lastElementChild.textContent = text;
  });
}

/** A longer list of findings shows the others on request. */
export const FIRST_FINDINGS = 5;

/** Lists findings in the daemon's order: a link to the subject, the text and the fix. */
export function findings(section, all, overview) {
  const places = new Map(overview.Services.map((service) => [`service/${service.Name}`, `service-${service.ID}`]));
  const sections = { service: 'services', stack: 'services', address: 'services', network: 'networks' };
  const more = section.querySelector('button');
  const expanded = more.getAttribute('aria-expanded') === 'true';
  section.hidden = all.length === 0;
  more.hidden = all.length <= FIRST_FINDINGS;
  say(more, expanded ? `Show only the first ${FIRST_FINDINGS}` : `Show ${all.length - FIRST_FINDINGS} more`);
  const shown = new Set(expanded ? all : all.slice(0, FIRST_FINDINGS));
  keyed(section.querySelector('ul'), all, (one) => `${one.Node} ${one.Code} ${one.Subject} ${one.Text}`, (one) => {
    const item = element('li');
    Object.assign(item.dataset, { code: one.Code, subject: one.Subject });
    const subject = one.Subject || `node/${one.Node}`;
    const where = element('p', 'where');
    where.append(element('a', '', subject.replace('/', ' ')), subject === `node/${one.Node}` ? '' : `, reported by ${one.Node}`);
    item.append(where, element('p'), element('p', 'fix'));
    return item;
  }, (item, one) => {
    item.className = one.Result === 'note' ? 'note' : gradeOf(one);
    item.hidden = !shown.has(one);
    const [where, text, fix] = item.children;
    where.firstElementChild.href = `#${places.get(one.Subject) ?? sections[one.Subject.split('/')[0]] ?? 'nodes'}`;
    sayWithCode(text, one.Count > 1 ? `${one.Text} (and ${one.Count - 1} more like it)` : one.Text);
    sayWithCode(fix, one.Fix ? `Fix: ${one.Fix}` : '');
  });
}
