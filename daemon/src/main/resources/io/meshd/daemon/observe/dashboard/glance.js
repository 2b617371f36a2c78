// The summary at the top of the dashboard: totals and the daemon's findings.

import { element, keyed, say } from './dom.js';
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

/** Lists findings in the daemon's order, each with its fix and a link to its subject. */
export function findings(section, all, overview) {
  const places = new Map(overview.Services.map((service) => [`service/${service.Name}`, `service-${service.ID}`]));
  const sections = { node: 'nodes', network: 'networks' };
  section.hidden = all.length === 0;
  keyed(section.querySelector('ul'), all, (one) => `${one.Node} ${one.Code} ${one.Subject} ${one.Text}`, (one) => {
    const item = element('li');
    Object.assign(item.dataset, { code: one.Code, subject: one.Subject });
    item.append(element('span', 'where', `${one.Node} ${one.Check}`), ' ', element('a'), element('p', 'fix'));
    return item;
  }, (item, one) => {
    item.className = one.Result === 'note' ? 'note' : gradeOf(one);
    const [, link, fix] = item.children;
    link.href = `#${places.get(one.Subject) ?? sections[one.Subject.split('/')[0]] ?? 'services'}`;
    say(link, one.Count > 1 ? `${one.Text} (and ${one.Count - 1} more like it)` : one.Text);
    say(fix, one.Fix ? `Fix: ${one.Fix}` : '');
  });
}
