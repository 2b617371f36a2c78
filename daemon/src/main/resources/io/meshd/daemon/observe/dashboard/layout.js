// Lays a small directed graph out in columns, from clients on the left to servers on the right.

export const BOX_HEIGHT = 26;
const ROW_GAP = 14;
const LEAST_GAP = 24;

/**
 * Gives each box (with a width) x and the y of its middle, and each arrow (between two boxes) its
 * points. An arrow gets a lane in every column that it crosses, so that it passes behind no box.
 * The columns spread over the available width.
 */
export function layOut(boxes, arrows, available) {
  const columns = [];
  for (const box of ranked(boxes, arrows)) (columns[box.column] ??= []).push(Object.assign(box, { height: BOX_HEIGHT, left: [] }));
  for (const arrow of arrows) {
    const [first, last] = [arrow.from, arrow.to].sort((a, b) => a.column - b.column);
    arrow.stops = [first];
    for (let column = first.column + 1; column < last.column; column++) {
      arrow.stops.push({ width: 0, height: 0, left: [arrow.stops.at(-1)] });
      columns[column].push(arrow.stops.at(-1));
    }
    last.left.push(arrow.stops.at(-1));
    arrow.stops.push(last);
  }
  const size = place(columns, available);
  for (const arrow of arrows) {
    arrow.points = arrow.stops.flatMap(({ x, y, width }) => [[x, y], [x + width, y]]).slice(1, -1);
    if (arrow.stops[0] !== arrow.from) arrow.points.reverse();
  }
  return size;
}

/** Sets each box's column to the longest path that leads to it. One arrow of a cycle points back. */
function ranked(boxes, arrows) {
  const order = [];
  const seen = new Set();
  const visit = (box) => {
    if (seen.has(box)) return;
    seen.add(box);
    for (const arrow of arrows) if (arrow.from === box) visit(arrow.to);
    order.unshift(box);
  };
  const clients = boxes.filter((box) => !arrows.some((arrow) => arrow.to === box));
  [...clients, ...boxes].forEach(visit);
  for (const box of order) {
    const before = arrows.filter((arrow) => arrow.to === box).map((arrow) => arrow.from.column ?? -1);
    box.column = Math.max(-1, ...before) + 1;
  }
  // A box without clients of its own stands next to its first server.
  for (const box of clients) box.column = Math.min(...arrows.filter((arrow) => arrow.from === box).map((arrow) => arrow.to.column)) - 1;
  return boxes;
}

/** Sorts each column by its neighbours on the left, which avoids most crossings. */
function place(columns, available) {
  const heightOf = (column) => column.reduce((all, stop) => all + stop.height + ROW_GAP, 0);
  const pull = (stop) => stop.left.reduce((all, other) => all + other.y / stop.left.length, 0);
  const height = Math.max(0, ...columns.map(heightOf));
  const widthOf = (column) => Math.max(...column.map((stop) => stop.width));
  const free = columns.reduce((rest, column) => rest - widthOf(column), available - 2);
  const gap = Math.max(LEAST_GAP, Math.floor(free / (columns.length - 1)));
  let x = 1;
  for (const column of columns) {
    const width = widthOf(column);
    const rowGap = ROW_GAP + (height - heightOf(column)) / column.length;
    let top = rowGap / 2;
    for (const stop of column.sort((a, b) => pull(a) - pull(b))) {
      Object.assign(stop, { x, y: top + stop.height / 2, width });
      top += stop.height + rowGap;
    }
    x += width + gap;
  }
  return { width: x - gap + 1, height, gap };
}
