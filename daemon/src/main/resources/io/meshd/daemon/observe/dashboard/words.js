// How things are said: numbers with their units, and the colours of the daemon's verdicts.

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
export const ago = (time, now) => duration(now - Date.parse(time));

export function duration(millis) {
  const seconds = Math.max(0, Math.round(millis / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86400)} d`;
}

const GRADES = { error: 'bad', warning: 'warn', note: 'note', ok: 'good' };
let stale = false;

/** While the data is old, nothing is shown as good. */
export function setStale(value) {
  stale = value;
}

/** The class for the Result of a finding, node, link, service or backend. No result is idle. */
export function gradeOf({ Result: result }) {
  const grade = GRADES[result] ?? 'idle';
  return stale && (grade === 'good' || grade === 'note') ? 'idle' : grade;
}

export const counted = (number, noun) => `${number} ${noun}${number === 1 ? '' : 's'}`;

/** Only ingress ports and virtual IPs count. If a service uses neither, its clients may come another way. */
export const isMeasured = (service) =>
  service.Ports.some((port) => port.Mode !== 'host') || service.Backends.some(({ Load }) => Load.Begun > 0 || Load.Open > 0);

export const heldBy = (port) => `held by ${port.HeldBy.join(' and ') || 'no node'}`;

const EVENTS = { failed: 'error', rejected: 'error', orphaned: 'error', running: 'ok', create: 'ok' };

export const ofEvent = (event) => gradeOf({ Result: EVENTS[event.Action] });
