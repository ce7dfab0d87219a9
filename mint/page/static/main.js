// Reads what the address names, shows it, and keeps it fresh.

import { render } from './dom.js';
import * as api from './api.js';
import { some } from './changes.js';
import { askFor } from './dialog.js';
import { address, defaultOverdueDays } from './parts.js';
import { readAll } from './survey.js';
import { page } from './views.js';

/**
 * @typedef {import('./api.js').Credential} Credential
 * @typedef {{ mint: boolean, revoke: boolean }} Rights
 * @typedef {{ view: 'overview' | 'changes' | 'namespace', namespace: string, name: string, user: string, tenants: string[],
 *   filter: string, person: string, order: 'name' | 'age', overdueDays: string, problemsOnly: boolean, shown: number,
 *   list?: Credential[], unready?: api.UnreadySet[], credential?: Credential, rights?: Rights, survey?: import('./survey.js').Survey,
 *   problem?: api.Refusal }} State  namespace: the one that is shown, or was shown last
 * @typedef {typeof actions} Actions
 */

/** How often a page is read again, in milliseconds: soon while the audit log owes a name, else now and then. */
const soon = 700;
const later = 15_000;

/** @type {State} */
const state = {
  view: 'overview', namespace: '', name: '', user: '', tenants: [], filter: '', person: '', order: 'name', overdueDays: defaultOverdueDays, problemsOnly: false, shown: some,
};

/** The id of a change that was made here and has not been shown yet. */
let awaited = '';
/** @type {number | undefined} */
let timer;
/** Counts the addresses: an answer for an earlier one is not shown. */
let visit = 0;

const actions = {
  /** @param {string} text */
  filter(text) {
    state.filter = text;
    draw();
  },
  /** @param {Partial<Pick<State, 'person' | 'order' | 'overdueDays'>>} choice */
  arrange(choice) {
    Object.assign(state, choice);
    draw();
  },
  toggleProblems() {
    state.problemsOnly = !state.problemsOnly;
    draw();
  },
  showMore() {
    state.shown += some;
    draw();
  },
  /** @param {string} namespace */
  open(namespace) {
    if (namespace) location.hash = `#/${encodeURIComponent(namespace)}`;
  },
  /** @param {'mint' | 'revoke'} verb */
  async change(verb) {
    const shown = /** @type {Credential} */ (state.credential);
    awaited = (await askFor(verb, shown, refresh)) || awaited;
    refresh();
  },
  refresh: () => (state.view === 'namespace' ? refresh() : readEverywhere()),
};

function draw() {
  const place = { overview: 'Namespaces', changes: 'Who changed what', namespace: state.name || state.namespace }[state.view];
  document.title = `${place} – Credentials`;
  render(page(state, actions), /** @type {HTMLElement} */ (document.getElementById('page')));
}

/** Reads what is shown, and plans the next time. */
async function refresh() {
  clearTimeout(timer);
  const now = visit;
  const { namespace, name } = state;
  if (state.view !== 'namespace') return;
  /** @type {Partial<State>} */
  let read;
  try {
    read = name ? { credential: await api.get(namespace, name) } : { list: await api.list(namespace), unready: await api.unreadySets(namespace) };
    read.problem = undefined;
  } catch (problem) {
    if (!(problem instanceof api.Refusal)) throw problem;
    read = [401, 403, 404].includes(problem.code) ? { problem, credential: undefined, list: undefined } : { problem };
  }
  if (now !== visit) return;
  Object.assign(state, read);
  draw();
  clearTimeout(timer);
  timer = setTimeout(() => (document.hidden ? undefined : refresh()), owesName(read.credential) ? soon : later);
}

/** Reads all tenants, once: there may be hundreds. */
async function readEverywhere() {
  const now = ++visit;
  state.tenants = await api.tenants();
  const names = new Set([state.namespace, ...state.tenants].filter(Boolean));
  if (names.size === 0) names.add('default'); // as kubectl does
  let drawing = false;
  /** @param {import('./survey.js').Survey} survey */
  const show = (survey) => {
    if (now !== visit) return false;
    Object.assign(state, { survey, problem: undefined });
    if (survey.read === 0) {
      draw();
    } else if (!drawing) {
      drawing = true;
      requestAnimationFrame(() => {
        drawing = false;
        draw();
      });
    }
    return true;
  };
  try {
    const { namespaces, silent, clusterWide } = await readAll([...names], state.survey?.namespaces ?? new Map(), show);
    const hasOneNamespace = !clusterWide && namespaces.size === 1 && silent.length === 0;
    if (hasOneNamespace && now === visit && state.view === 'overview') location.replace(address([...namespaces.keys()][0]));
  } catch (problem) {
    if (!(problem instanceof api.Refusal)) throw problem;
    if (now !== visit) return;
    visit++; // what is still asked is not shown
    Object.assign(state, { survey: undefined, problem });
    draw();
  }
}

/** @param {Credential} [credential] */
function owesName(credential) {
  const history = credential?.status.history ?? [];
  if (history.some((o) => o.id === awaited)) awaited = '';
  const inGap = (credential?.status.findings ?? []).filter((f) => f.type === 'Gap').map((f) => f.revision); // that can last for days
  const isPending = history.some((o) => o.attribution === 'Pending' && !inGap.includes(o.revision));
  if (credential === undefined) return false;
  return awaited !== '' || isPending;
}

/** Whoever may not be asked about his rights finds out by trying. @param {'mint' | 'revoke'} verb */
const may = (verb) => api.may(verb, state.namespace, state.name).catch(() => true);

/**
 * Shows what stands behind the # of the address: /namespace/name, / for the overview or /* for all changes, and before that
 * the key of the command.
 */
async function go() {
  const [key, ...place] = location.hash.slice(1).split('/');
  if (key) {
    api.setKey(key);
    history.replaceState(null, '', `#/${place.join('/')}`);
  }
  const now = ++visit;
  awaited = '';
  const [namespace = '', name = ''] = place.map(decodeURIComponent);
  const view = namespace === '' ? 'overview' : namespace === '*' ? 'changes' : 'namespace';
  if (view !== state.view) state.filter = ''; // each view filters by something else
  Object.assign(state, { view, name, credential: undefined, rights: undefined, problem: undefined });
  if (view !== 'namespace') {
    draw();
    return readEverywhere();
  }
  Object.assign(state, { namespace, list: namespace === state.namespace ? state.list : undefined });
  draw();
  await refresh();
  if (name && now === visit) {
    const [mint, revoke] = await Promise.all([may('mint'), may('revoke')]);
    if (now === visit) state.rights = { mint, revoke };
    draw();
  }
}

addEventListener('hashchange', () => {
  go();
  document.querySelector('main')?.focus({ preventScroll: true }); // what had the focus is gone
  scrollTo(0, 0);
});
document.addEventListener('visibilitychange', () => document.hidden || refresh());
go();
[state.user, state.tenants] = await Promise.all([api.whoAmI().catch(() => ''), api.tenants()]);
draw();
