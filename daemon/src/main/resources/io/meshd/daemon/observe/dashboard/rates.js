// What happens a second: the difference of two overviews. The nodes only count.

/** Counts by what they are of. */
function counted(overview) {
  const counts = new Map();
  // A silent node's counters are its last ones, so its rates are unknown.
  for (const node of overview.Nodes.filter((one) => !one.Silent)) {
    for (const [name, value] of Object.entries(node.Counters)) {
      counts.set(`${node.ID} ${name}`, value);
    }
  }
  for (const service of overview.Services) {
    for (const port of service.Ports) add(counts, `${service.ID} ${port.Port}`, port.Load);
    for (const backend of service.Backends) add(counts, backend.ID, backend.Load);
  }
  return counts;
}

function add(counts, of, load) {
  for (const name of ['Begun', 'Failed', 'Received', 'Sent']) {
    counts.set(`${of} ${name}`, load[name]);
  }
}

export class Rates {
  #millis = 0;
  #seconds = 0;
  #before = new Map();
  #now = new Map();

  take(overview) {
    if (overview.UnixMillis === this.#millis) return;
    this.#seconds = this.#millis ? (overview.UnixMillis - this.#millis) / 1000 : 0;
    this.#millis = overview.UnixMillis;
    this.#before = this.#now;
    this.#now = counted(overview);
  }

  /** A second; null while it is not known. What began anew counts from there. */
  of(...key) {
    const name = key.join(' ');
    const now = this.#now.get(name);
    const before = this.#before.get(name);
    if (this.#seconds <= 0 || now === undefined) return null;
    return Math.max(0, now - (before ?? now)) / this.#seconds;
  }
}

/** Of rates, of which some may not be known. */
export function sum(rates) {
  const known = rates.filter((rate) => rate !== null);
  return known.length ? known.reduce((a, b) => a + b, 0) : null;
}
