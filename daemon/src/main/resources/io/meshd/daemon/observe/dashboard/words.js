// How things are said: numbers with their units, and what of a thing is good or bad.

const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];

export const count = (value) => (value < 10000 ? String(Math.round(value)) : COMPACT.format(value));

export function perSecond(value) {
  if (value === null) return '–';
  return value > 0 && value < 10 ? value.toFixed(1) : count(value);
}

export function bytes(value) {
  let unit = 0;
  let rest = value;
  while (rest >= 999.5 && unit < UNITS.length - 1) {
    rest /= 1000;
    unit++;
  }
  return `${rest < 10 && unit > 0 ? rest.toFixed(1) : Math.round(rest)} ${UNITS[unit]}`;
}

export const bytesPerSecond = (value) => (value === null ? '–' : `${bytes(value)}/s`);

export function roundTrip(micros) {
  if (micros === undefined) return '–';
  const millis = micros / 1000;
  return `${millis < 10 ? millis.toFixed(1) : Math.round(millis)} ms`;
}

export const loss = (share) => (share === undefined ? '–' : `${Math.round(share * 100)} %`);

/** "3 min", from a moment to another one. */
export function ago(time, now) {
  const seconds = Math.max(0, Math.round((now - Date.parse(time)) / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} d`;
}

// One lost probe a minute is nobody's fault; two are 3 %.
const SOME_LOSS = 0.03;
const MUCH_LOSS = 0.1;

/** good, warn, bad, or idle for what says nothing. */
export function ofEdge(edge) {
  if (edge.State === 'dead' || edge.State === 'left' || edge.Loss >= MUCH_LOSS) return 'bad';
  if (edge.State === 'suspect' || edge.Loss >= SOME_LOSS) return 'warn';
  return edge.RoundTripMicros === undefined ? 'idle' : 'good';
}

export function ofNode(node) {
  if (node.State === 'down' || node.Silent) return 'bad';
  return node.State === 'ready' ? 'good' : 'warn';
}

const ENDED = ['failed', 'rejected', 'orphaned'];

export function ofBackend(backend) {
  if (ENDED.includes(backend.State)) return 'bad';
  if (backend.Ready) return backend.AvoidedBy > 0 ? 'warn' : 'good';
  return ['draining', 'complete'].includes(backend.State) ? 'idle' : 'warn';
}

/** Only ingress ports and virtual IPs count. If a service uses neither, its clients may come another way. */
export const isMeasured = (service) =>
  service.Ports.some((port) => port.Mode !== 'host') || service.Backends.some(({ Load }) => Load.Begun > 0 || Load.Open > 0);

export const isShort = (service) => service.Running < service.Wanted;

/** Whether a port's floating address has no holder, or several. */
export const hasHolderProblem = (port) => port.HeldBy !== undefined && port.HeldBy.length !== 1;

export const heldBy = (port) => `held by ${port.HeldBy.join(' and ') || 'no node'}`;

/** A service of which anything needs attention is not good. */
export function ofService(service) {
  if (service.Ports.some((port) => hasHolderProblem(port) || port.Problems)) return 'bad';
  if (isShort(service) && service.Running === 0) return 'bad';
  const troubled =
    isShort(service) ||
    service.Ports.some((port) => port.RefusedBy.length > 0) ||
    service.Backends.some((backend) => backend.AvoidedBy > 0);
  return troubled ? 'warn' : 'good';
}

export function ofEvent(event) {
  if (ENDED.includes(event.Action)) return 'bad';
  if (event.Type === 'node' && / to (down|unknown)/.test(event.Text)) return 'bad';
  return event.Action === 'running' || event.Action === 'create' ? 'good' : 'idle';
}
