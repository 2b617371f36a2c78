// Polls the overview every two seconds while the tab is visible, and renders each section.

import { say } from './dom.js';
import { focusOn, keepingFocus } from './focus.js';
import { FIRST_FINDINGS, findings, glance, isProblem } from './glance.js';
import { denied, drops, events, networks, nodes } from './lists.js';
import { map } from './map.js';
import { Rates } from './rates.js';
import { services } from './services.js';
import { ways } from './ways.js';
import { counted, duration, setStale } from './words.js';

const PAUSE_MILLIS = 2000;
const PATIENCE_MILLIS = 10000;
const TOKEN = 'token';
const THEMES = ['system', 'light', 'dark'];

const find = (selector) => document.querySelector(selector);
const rates = new Rates();
let wanted = [];
let timer = 0;
let requests = 0;

/** The last overview, and when it arrived. */
let last = null;

/** Why there is no newer one, or empty. */
let failure = '';

// 1. Authentication. The token arrives in the URL fragment, which browsers do not send, and is
// then removed from the URL.

function takeToken() {
  const given = new URLSearchParams(location.hash.slice(1)).get(TOKEN);
  if (!given) return false;
  sessionStorage.setItem(TOKEN, given);
  history.replaceState(null, '', location.pathname);
  return true;
}

addEventListener('hashchange', () => takeToken() && look());
takeToken();

// The form takes a token, or the whole URL that `meshctl page` prints.
find('#entry').addEventListener('submit', (event) => {
  event.preventDefault();
  sessionStorage.setItem(TOKEN, find('#token').value.trim().replace(/^.*#token=/, ''));
  find('#token').value = '';
  look();
});

// 2. Polling. Old data stays on the screen, but under a notice with its age, and nothing is green.

async function look() {
  clearTimeout(timer);
  const request = ++requests;
  const { status, body } = await ask();
  if (request !== requests) return;
  const entry = find('#entry');
  const appears = entry.hidden && status === 401;
  entry.hidden = status !== 401;
  if (appears) find('#token').focus();
  failure = status === 200 ? '' : body.message;
  if (status === 200) {
    last = { overview: body, at: Date.now() };
    rates.take(body);
  }
  show();
  if (status !== 401) timer = setTimeout(() => document.hidden || look(), PAUSE_MILLIS);
}

async function ask() {
  // A header cannot hold all characters, such as the ellipsis of a shortened token.
  const token = sessionStorage.getItem(TOKEN)?.replace(/[^ -~]/g, '?');
  try {
    const answer = await fetch('overview', {
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      signal: AbortSignal.timeout(PATIENCE_MILLIS),
    });
    return { status: answer.status, body: await answer.json() };
  } catch {
    return { status: 0, body: { message: 'This node is not responding' } };
  }
}

document.addEventListener('visibilitychange', () => document.hidden || look());

// The data also ages while a request hangs, or the form waits.
setInterval(() => !document.hidden && whyOld() && show(), 1000);

/** Why the data is not current, or empty. */
function whyOld() {
  if (failure || !last) return failure;
  if (last.overview.StaleMillis !== undefined) return `${last.overview.Node} has no leader`;
  return Date.now() - last.at > PATIENCE_MILLIS ? 'Waiting for this node' : '';
}

function tell(text, bad) {
  say(find('#status'), text);
  find('#status').className = bad ? 'bad' : '';
}

const show = () => keepingFocus(render);

function render() {
  const old = whyOld().replace(/\.$/, '');
  if (!last) {
    tell(`${old}.`, true);
    return;
  }
  const { overview } = last;
  setStale(old !== '');
  document.body.classList.toggle('stale', old !== '');
  find('#main').hidden = false;
  document.title = `meshd on ${overview.Node}`;
  const problems = overview.Findings.filter(isProblem);
  const notes = overview.Findings.filter((one) => !isProblem(one));
  if (old) {
    tell(`${old}. The data below is ${duration((overview.StaleMillis ?? 0) + Date.now() - last.at)} old.`, true);
  } else {
    const verdict = problems.length ? counted(problems.length, 'problem') : 'No problems';
    tell(`Reported by ${overview.Node}. ${verdict}${notes.length ? `, ${counted(notes.length, 'note')}` : ''}.`, problems.length > 0);
  }
  findings(find('#problems'), problems, overview);
  findings(find('#notes'), notes, overview);
  glance(find('#glance'), overview, rates);
  map(find('#map'), overview, rates);
  ways(find('#ways'), overview);
  nodes(find('#nodes'), overview, rates);
  services(find('#services'), overview, rates);
  networks(find('#networks'), overview);
  denied(find('#denied'), overview);
  drops(find('#drops'), overview, rates);
  events(find('#events'), overview);
  filter();
}

// 3. Search: rows that contain all the words stay visible. Tooltips count too, which have the IDs and
// addresses. A service whose summary or description matches keeps all its backends. Sections without
// a match are hidden, and a notice appears if all are.

const LISTS = ['#map', '#ways', '#nodes', '#networks', '#services', '#denied', '#events', '#drops'];

const has = (...elements) => {
  const text = elements
    .flatMap((one) => [one.textContent, ...[...one.querySelectorAll('th[title], td[title]')].map((cell) => cell.title)])
    .join(' ')
    .toLowerCase();
  return wanted.every((word) => text.includes(word));
};

function filter() {
  for (const service of document.querySelectorAll('.service')) {
    const head = [service.querySelector('summary'), service.querySelector('.about')];
    const whole = has(...head);
    const rows = [...service.querySelectorAll('.backends tbody tr')];
    for (const row of rows) row.hidden = !whole && !has(row, head[1]);
    service.hidden = !whole && rows.every((row) => row.hidden);
  }
  for (const row of document.querySelectorAll('#nodes tbody tr, #networks tbody tr, #denied tbody tr, #drops tbody tr, #ways tbody tr, #events li, #map li')) {
    row.hidden = !has(row);
  }
  const searched = wanted.length > 0;
  const hits = LISTS.filter((list) => {
    const hit = [...document.querySelectorAll(`${list} tbody tr, ${list} li, ${list} .service`)].some(
      (row) => !row.hidden && !row.closest('.service[hidden]'),
    );
    find(list).hidden = searched && !hit;
    return hit;
  });
  const nothing = find('#nothing');
  nothing.hidden = !searched || hits.length > 0;
  say(nothing, nothing.hidden ? '' : `No results for “${wanted.join(' ')}”.`);
}

/** The services that the search has opened; the next one closes them again. */
let opened = [];

function search(text) {
  wanted = text.toLowerCase().split(/\s+/).filter(Boolean);
  filter();
  for (const service of opened) service.open = false;
  opened = wanted.length ? [...document.querySelectorAll('.service:not([hidden], [open])')] : [];
  for (const service of opened) service.open = true;
}

/** Nodes, networks and services come first, because the other lists only mention them. */
const HITS = ['#nothing', '#nodes tbody tr', '#networks tbody tr', '.service summary', 'main tbody tr, #events li, #map li'];

function firstHit() {
  if (wanted.length === 0) return undefined;
  return HITS.flatMap((hits) => [...document.querySelectorAll(hits)]).find((hit) => !hit.closest('[hidden]'));
}

find('#search').addEventListener('input', (event) => {
  search(event.target.value);
  const hit = firstHit();
  (hit?.closest('section') ?? hit)?.scrollIntoView();
});

find('#search').addEventListener('keydown', (event) => {
  const hit = event.key === 'Enter' && firstHit();
  if (!hit) return;
  event.preventDefault(); // the key would otherwise close the service that it has just reached
  focusOn(hit);
});

for (const more of document.querySelectorAll('#findings button')) {
  more.addEventListener('click', () => {
    more.setAttribute('aria-expanded', more.getAttribute('aria-expanded') !== 'true');
    show();
    // The keyboard continues with the findings that have appeared.
    const next = more.parentElement.querySelectorAll('li:not([hidden]) a')[FIRST_FINDINGS];
    if (next) focusOn(next);
    else more.scrollIntoView({ block: 'nearest' });
  });
}

// A link opens its service, and clears a search that hides its target.
find('#main').addEventListener('click', (event) => {
  const href = event.target.closest('a')?.getAttribute('href');
  const place = href && document.getElementById(href.slice(1));
  if (!place || event.defaultPrevented) return;
  if (place.hidden || place.closest('[hidden]')) {
    find('#search').value = '';
    search('');
  }
  if (place.matches('details')) place.open = true;
  place.tabIndex = -1; // so that the browser moves the focus there
});

document.addEventListener('keydown', (event) => {
  if (event.key === '/' && !/^(input|textarea)$/i.test(document.activeElement.tagName)) {
    event.preventDefault();
    find('#search').focus();
  }
});

// 4. Theme: system, light or dark.

function dress(theme) {
  document.documentElement.dataset.theme = theme;
  find('#theme').textContent = `Theme: ${theme}`;
}

find('#theme').addEventListener('click', () => {
  const next = THEMES[(THEMES.indexOf(document.documentElement.dataset.theme) + 1) % THEMES.length];
  localStorage.setItem('theme', next);
  dress(next);
});

dress(THEMES.includes(localStorage.getItem('theme')) ? localStorage.getItem('theme') : 'system');
look();
