// Who changed what, in all tenants that the caller may read.

import { h } from './dom.js';
import { actor, address, search, statusLine, timeline, title, warned, writer } from './parts.js';
import { isComplete, nothingReadable, omissions, progress } from './survey.js';
import { clock, day, what, who } from './words.js';

/**
 * @typedef {import('./api.js').Credential} Credential
 * @typedef {import('./api.js').Finding} Finding
 * @typedef {import('./api.js').Operation} Operation
 * @typedef {{ credential: Credential, at?: string, operation?: Operation, findings: Finding[] }} Change  without an operation: a finding whose time is unknown
 * @typedef {import('./main.js').State} State
 * @typedef {import('./views.js').Actions} Actions
 */

/** As many changes are shown at first, and more each time that somebody asks. */
export const some = 200;

/** Saves deriving the changes again at each keystroke. @type {WeakMap<Credential[], Change[]>} */
const derived = new WeakMap();

/** @param {import('./survey.js').Contents} contents */
function changesIn({ credentials }) {
  const changes = derived.get(credentials) ?? credentials.flatMap(changesOf);
  derived.set(credentials, changes);
  return changes;
}

/** @param {Credential} credential @returns {Change[]} */
function changesOf(credential) {
  const { history = [], findings = [], writers = [], password } = credential.status;
  const operations = timeline(credential.status);
  const overwrite = operations.find((o) => o.operation === 'Write' && o.at === password.changedAt && writers.length === 1);
  /** The row that shows a finding; without one, the finding gets its own. @param {Finding} f */
  const rowOf = (f) => (f.type === 'OutOfBand' ? overwrite : history.find((o) => o.revision === f.revision) ?? history[0]);
  return [
    ...findings.filter((f) => !rowOf(f)).map((f) => ({ credential, findings: [f] })),
    ...operations.map((operation) => ({ credential, at: operation.at, operation, findings: findings.filter((f) => rowOf(f) === operation) })),
  ];
}

/** @param {Change} c */
const textOf = ({ credential: { metadata, spec, status }, operation: o, findings }) =>
  [metadata.namespace, metadata.name, spec.username, ...(o ? [what(o), who(o).text] : [...findings, ...status.writers ?? []].flatMap((w) => [w.by, w.impersonatedBy]))].join(' ').toLowerCase();

/** @param {State} state @param {Actions} actions */
export function everything({ survey, tenants, filter, problemsOnly, shown }, actions) {
  if (!survey) return statusLine('Loading…');
  const found = [...survey.namespaces.values()].flatMap(changesIn)
    .filter((c) => (!problemsOnly || c.findings.length > 0) && textOf(c).includes(filter.toLowerCase()))
    .sort(({ at: a = '~' }, { at: b = '~' }) => (a < b ? 1 : a > b ? -1 : 0)); // an unknown time comes first
  const days = Map.groupBy(found.slice(0, shown), ({ at }) => (at ? day(at) : 'At an unknown time'));
  const done = isComplete(survey);
  const count = ['No change found in the current accounts.', 'One change.'][found.length] ?? `${found.length} changes.`;
  return nothingReadable(survey) ?? [
    h('div', { class: 'bar' },
      h('h1', {}, 'Who changed what'),
      h('div', { class: 'tools' },
        h('label', {}, h('input', { type: 'checkbox', checked: problemsOnly, onchange: actions.toggleProblems }), ' Findings only'),
        search(actions.filter, filter),
        h('button', { disabled: !done, onclick: actions.refresh }, 'Refresh'))),
    done ? statusLine([count, ...omissions(survey, tenants)].join(' ')) : progress(survey),
    // One element, so that the button below keeps the focus when it adds a day.
    h('div', { class: 'group' }, [...days].map(([name, rows]) => h('section', { class: 'day' }, h('h2', {}, name), h('ol', { class: 'history changes' }, rows.map(row))))),
    found.length > shown ? h('p', {}, h('button', { onclick: actions.showMore }, 'Show older changes')) : null,
    h('p', { class: 'quiet' }, 'Deleted accounts are not shown, and each account keeps only its last ten operations. Platform administrators can query the rest with ', h('code', {}, 'mintlog who'), '.'),
  ];
}

/** @param {Change} c */
const row = ({ credential: { metadata, status }, operation: o, findings }) => h('li', { class: o?.operation.toLowerCase() ?? 'wrong' },
  h('span', { class: 'what' }, o ? what(o) : title(findings[0])),
  h('span', { class: 'where' }, h('a', { href: address(metadata.namespace, metadata.name) }, metadata.name), ' ', h('small', {}, metadata.namespace)),
  h('span', { class: 'who' }, o ? [actor(o), warned(findings)] : writer(findings, status.writers)),
  o && h('time', { datetime: o.at, title: new Date(o.at).toLocaleString() }, clock(o.at)));
