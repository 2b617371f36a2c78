// The summary at the top of the dashboard: totals and problems.

import { element, keyed } from './dom.js';
import { sum } from './rates.js';
import { bytesPerSecond, count, hasHolderProblem, heldBy, isMeasured, isShort, loss, ofBackend, ofEdge, ofNode, ofService, perSecond, roundTrip } from './words.js';

/** Problems listed per kind; the rest are only counted. */
const MOST_OF_A_KIND = 5;

/** The section that lists the rest of a kind. All other kinds are under services. */
const PLACES = { nodes: 'nodes', links: 'ways' };

export function glance(list, overview, rates) {
  const { Nodes: nodes, Services: services } = overview;
  const backends = services.flatMap((service) => service.Backends);
  const well = nodes.filter((node) => ofNode(node) === 'good').length;
  const short = services.filter((service) => ofService(service) !== 'good').length;
  const wanted = services.reduce((all, service) => all + service.Wanted, 0);
  const running = services.reduce((all, service) => all + service.Running, 0);
  const ofAll = (name) => sum(backends.map((backend) => rates.of(backend.ID, name)));
  const measured = services.some(isMeasured);
  const traffic = sum(nodes.map((node) => rates.of(node.ID, 'tap.rx_bytes')));
  const figures = [
    ['Nodes', `${well} of ${nodes.length}`, well < nodes.length],
    ['Services', short ? `${services.length - short} of ${services.length}` : count(services.length), short > 0],
    ['Tasks', running < wanted ? `${running} of ${wanted}` : count(running), running < wanted],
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

/** Lists the problems, each linked to its section, and returns their number. */
export function problems(section, overview) {
  const names = new Map(overview.Nodes.map((node) => [node.ID, node.Hostname]));
  const nodes = overview.Nodes.filter((node) => ofNode(node) !== 'good');
  const gone = new Set(nodes.map((node) => node.ID));
  const found = [
    ...few(nodes, 'nodes', (node) => ({
      grade: ofNode(node),
      text: `Node ${node.Hostname}: ${node.Silent ?? `status is ${node.State}`}`,
      at: 'nodes',
    })),
    // Report an unavailable node once, not once per link.
    ...few(
      overview.Edges.filter((edge) => /warn|bad/.test(ofEdge(edge)) && !gone.has(edge.A) && !gone.has(edge.B)),
      'links',
      (edge) => ({
        grade: ofEdge(edge),
        text: `${names.get(edge.A)} – ${names.get(edge.B)}: ${edge.State}, ${loss(edge.Loss)} loss, ${roundTrip(edge.RoundTripMicros)}`,
        at: 'ways',
      }),
    ),
    ...few(overview.Services.filter(isShort), 'services', (service) => ({
      grade: service.Running ? 'warn' : 'bad',
      text: `Service ${service.Name}: ${service.Running} of ${service.Wanted} tasks running${why(service)}`,
      at: `service-${service.ID}`,
    })),
    ...few(
      overview.Services.flatMap((service) => service.Ports.filter(hasHolderProblem).map((port) => ({ service, port }))),
      'floating addresses',
      ({ service, port }) => ({
        grade: 'bad',
        text: `Floating address ${port.Port} of ${service.Name} is ${heldBy(port)}`,
        at: `service-${service.ID}`,
      }),
    ),
    ...few(
      overview.Services.flatMap((service) =>
        service.Ports.filter((port) => port.RefusedBy.length).map((port) => ({ service, port })),
      ),
      'ports',
      ({ service, port }) => ({
        grade: 'bad',
        text: `Port ${port.Port} of ${service.Name} is in use by another process on ${port.RefusedBy.join(', ')}`,
        at: `service-${service.ID}`,
      }),
    ),
    ...few(
      overview.Services.flatMap((service) =>
        service.Ports.flatMap((port) => port.Problems ?? []).map((problem) => ({ service, problem })),
      ),
      'failing ports',
      ({ service, problem }) => ({
        grade: 'bad',
        text: `Service ${service.Name} on ${problem.Nodes.join(', ')}: ${problem.Text}`,
        at: `service-${service.ID}`,
      }),
    ),
    ...few(
      overview.Services.flatMap((service) =>
        service.Backends.filter((backend) => backend.AvoidedBy).map((backend) => ({ service, backend })),
      ),
      'backends',
      ({ service, backend }) => ({
        grade: ofBackend(backend),
        text: `${backend.Name} refuses connections and is temporarily ejected from load balancing`,
        at: `service-${service.ID}`,
      }),
    ),
  ];
  section.hidden = found.length === 0;
  keyed(section.querySelector('ul'), found, ({ text }) => text, ({ text, at }) => {
    const item = element('li');
    const link = element('a', '', text);
    link.href = `#${at}`;
    item.append(link);
    return item;
  }, (item, { grade }) => {
    item.className = grade;
  });
  return found.length;
}

function few(things, kind, say) {
  const said = things.slice(0, MOST_OF_A_KIND).map(say);
  const rest = things.length - said.length;
  return rest > 0 ? [...said, { grade: 'warn', text: `And ${rest} more ${kind}`, at: PLACES[kind] ?? 'services' }] : said;
}

function why(service) {
  const error = service.Backends.find((backend) => !backend.Ready && backend.Error)?.Error;
  return error ? `: ${error}` : '';
}
