// The links between nodes: a graph with a label on each link for small clusters, otherwise a
// triangular matrix with a cell for each pair. A table has the same data for screen readers.

import { drawn, number, rows } from './dom.js';
import { gradeOf, loss, roundTrip } from './words.js';

const MOST_IN_DRAWING = 5;
const MOST_ROWS = 100;
const GRADES = ['bad', 'warn', 'note', 'idle', 'good'];

export function ways(section, overview) {
  const edges = new Map(overview.Edges.map((edge) => [`${edge.A} ${edge.B}`, edge]));
  const between = (a, b) => edges.get(`${a.ID} ${b.ID}`) ?? edges.get(`${b.ID} ${a.ID}`);
  const picture = section.querySelector('svg');
  const draw = overview.Nodes.length <= MOST_IN_DRAWING ? drawing : triangle;
  picture.replaceChildren(...draw(picture, overview.Nodes, between));
  table(section.querySelector('tbody'), overview);
}

function size(picture, width, height) {
  picture.setAttribute('viewBox', `0 0 ${width} ${height}`);
  picture.setAttribute('width', width);
  picture.setAttribute('height', height);
}

const short = (name, most) => (name.length > most ? `${name.slice(0, most - 1)}…` : name);

function described(a, b, edge) {
  return edge
    ? `${a.Hostname} – ${b.Hostname}: ${edge.State}, ${roundTrip(edge.RoundTripMicros)}, loss ${loss(edge.Loss)}`
    : `${a.Hostname} – ${b.Hostname}: unknown`;
}

function drawing(picture, nodes, between) {
  const width = Math.min(560, Math.max(310, picture.parentElement.clientWidth));
  const middle = width / 2;
  size(picture, width, 300);
  const places = nodes.map((_, i) => {
    const angle = (2 * Math.PI * i) / nodes.length - (nodes.length === 2 ? Math.PI : Math.PI / 2);
    return nodes.length === 1
      ? { x: middle, y: 150 }
      : { x: middle + (middle - 62) * Math.cos(angle), y: (nodes.length === 3 ? 175 : 150) + 118 * Math.sin(angle) };
  });
  const lines = [];
  const figures = [];
  nodes.forEach((a, i) =>
    nodes.slice(i + 1).forEach((b, j) => {
      const edge = between(a, b);
      const [from, to] = [places[i], places[i + 1 + j]];
      const grade = edge ? gradeOf(edge) : 'idle';
      lines.push(drawn('line', { x1: from.x, y1: from.y, x2: to.x, y2: to.y, class: grade }));
      if (!edge) return;
      // With four nodes the diagonals cross at their midpoints, so move their labels.
      const part = nodes.length === 4 && j === 1 ? 0.36 : 0.5;
      const x = from.x + part * (to.x - from.x);
      const y = from.y + part * (to.y - from.y);
      const lost = edge.Loss === undefined ? '' : ` · ${loss(edge.Loss)}`;
      const text = edge.State === 'alive' ? roundTrip(edge.RoundTripMicros) + lost : edge.State;
      const figure = drawn('text', { x, y: y + 4, class: `figure ${grade}` }, text);
      figure.append(drawn('title', {}, described(a, b, edge)));
      figures.push(figure);
    }),
  );
  return [...lines, ...figures, ...nodes.map((node, i) => station(node, places[i]))];
}

function station(node, { x, y }) {
  const group = drawn('g', { class: `station ${gradeOf(node)}`, transform: `translate(${x} ${y})` });
  const role = node.Leader ? 'leader' : node.Role;
  group.append(
    drawn('title', {}, `${node.Hostname}, ${node.Address}`),
    drawn('rect', { x: -58, y: -22, width: 116, height: 44, rx: 8 }),
    drawn('text', { y: -3 }, short(node.Hostname, 15)),
    drawn('text', { y: 13, class: 'small' }, node.Silent ? 'unresponsive' : `${role}, ${node.Tasks} ${node.Tasks === 1 ? 'task' : 'tasks'}`),
  );
  return group;
}

function triangle(picture, nodes, between) {
  const field = nodes.length <= 14 ? 34 : nodes.length <= 30 ? 18 : 11;
  const font = Math.min(12, field);
  size(picture, nodes.length * field + 130, nodes.length * field + 4);
  return nodes.flatMap((a, i) => {
    const y = i * field;
    const label = drawn(
      'text',
      { x: i * field + 4, y: y + field / 2 + font / 3, class: `label ${gradeOf(a)}`, 'font-size': font },
      short(a.Hostname, 18),
    );
    return [
      ...nodes.slice(0, i).flatMap((b, j) => {
        const edge = between(a, b);
        const grade = edge ? gradeOf(edge) : 'idle';
        // Unhealthy cells are also larger, so that they stand out without color.
        const inset = grade === 'good' || grade === 'idle' ? Math.max(1, field / 12) : 0;
        const square = drawn('rect', {
          x: j * field + inset,
          y: y + inset,
          width: field - 2 * inset,
          height: field - 2 * inset,
          class: `field ${grade}`,
        });
        square.append(drawn('title', {}, described(a, b, edge)));
        if (field < 30 || !edge) return [square];
        const millis = roundTrip(edge.RoundTripMicros).replace(' ms', '');
        const text = edge.State !== 'alive' ? '×' : edge.Loss ? loss(edge.Loss) : millis;
        return [square, drawn('text', { x: (j + 0.5) * field, y: y + field / 2 + 4, class: 'infield' }, text)];
      }),
      label,
    ];
  });
}

function table(body, overview) {
  const names = new Map(overview.Nodes.map((node) => [node.ID, node.Hostname]));
  const worst = [...overview.Edges].sort(
    (a, b) =>
      GRADES.indexOf(gradeOf(a)) - GRADES.indexOf(gradeOf(b)) ||
      (b.Loss ?? 0) - (a.Loss ?? 0) ||
      (b.RoundTripMicros ?? 0) - (a.RoundTripMicros ?? 0),
  );
  rows(body, worst.slice(0, MOST_ROWS), (edge) => edge.A + edge.B, (edge) => [
    `${names.get(edge.A)} – ${names.get(edge.B)}`,
    { text: edge.State, className: `state ${gradeOf(edge)}` },
    number(roundTrip(edge.RoundTripMicros)),
    number(loss(edge.Loss)),
    number(edge.Mtu === undefined ? '–' : String(edge.Mtu)),
  ]);
}
