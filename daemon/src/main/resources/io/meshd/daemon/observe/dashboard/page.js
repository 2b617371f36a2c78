// Polls the overview every two seconds while the tab is visible, and renders each section.

import { glance, problems } from './glance.js';
import { denied, drops, events, networks, nodes } from './lists.js';
import { map } from './map.js';
import { Rates } from './rates.js';
import { services } from './services.js';
import { ways } from './ways.js';

const PAUSE_MILLIS = 2000;
const PATIENCE_MILLIS = 10000;
const TOKEN = 'token';
const THEMES = ['system', 'light', 'dark'];

const find = (selector) => document.querySelector(selector);
const rates = new Rates();
let wanted = [];
let timer = 0;

// 1. Authentication. The token arrives in the URL fragment, which browsers do not send, and is
// then removed from the URL.

function takeToken() {
  const given = new URLSearchParams(location.hash.slice(1)).get(TOKEN);
  if (!given) return;
  sessionStorage.setItem(TOKEN, given);
  history.replaceState(null, '', location.pathname);
}

addEventListener('hashchange', takeToken);
takeToken();

find('#entry').addEventListener('submit', (event) => {
  event.preventDefault();
  sessionStorage.setItem(TOKEN, find('#token').value.trim());
  find('#token').value = '';
  look();
});

// 2. Polling.

async function look() {
  clearTimeout(timer);
  try {
    const token = sessionStorage.getItem(TOKEN);
    const answer = await fetch('overview', {
      headers: token ? { Authorization: `Bearer ${token}` } : {},
      signal: AbortSignal.timeout(PATIENCE_MILLIS),
    });
    find('#entry').hidden = answer.status !== 401;
    const said = await answer.json();
    if (answer.ok) show(said);
    else tell(said.message, true);
    if (answer.status === 401) {
      find('#token').focus();
      return;
    }
  } catch {
    tell('This node is not responding. The data below is out of date.', true);
  }
  timer = setTimeout(() => document.hidden || look(), PAUSE_MILLIS);
}

document.addEventListener('visibilitychange', () => document.hidden || look());

function tell(text, bad) {
  const status = find('#status');
  if (status.textContent !== text) status.textContent = text;
  status.className = bad ? 'bad' : '';
}

function show(overview) {
  rates.take(overview);
  find('#main').hidden = false;
  document.title = `meshd on ${overview.Node}`;
  const found = problems(find('#problems'), overview);
  tell(
    `Reported by ${overview.Node}. ${found === 0 ? 'No problems.' : `${found} ${found === 1 ? 'problem' : 'problems'}.`}`,
    found > 0,
  );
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

// 3. Search: rows that contain all the words stay visible. A service whose summary matches keeps
// all its backends. Sections without a match are hidden, and a notice appears if all are.

const LISTS = ['#map', '#ways', '#nodes', '#networks', '#services', '#denied', '#events', '#drops'];

const has = (element) => {
  const text = element.textContent.toLowerCase();
  return wanted.every((word) => text.includes(word));
};

function filter() {
  for (const service of document.querySelectorAll('.service')) {
    const whole = has(service.querySelector('summary'));
    const rows = [...service.querySelectorAll('.backends tbody tr')];
    for (const row of rows) row.hidden = !whole && !has(row);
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
  const said = nothing.hidden ? '' : `No results for “${wanted.join(' ')}”.`;
  if (nothing.textContent !== said) nothing.textContent = said;
}

function search(text) {
  wanted = text.toLowerCase().split(/\s+/).filter(Boolean);
  filter();
}

find('#search').addEventListener('input', (event) => search(event.target.value));

// A click on a problem opens its section, and clears a search that hides it.
find('#problems').addEventListener('click', (event) => {
  const link = event.target.closest('a');
  const place = link && document.getElementById(link.hash.slice(1));
  if (!place) return;
  if (place.hidden || place.closest('[hidden]')) {
    find('#search').value = '';
    search('');
  }
  if (place.matches('details')) place.open = true;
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
