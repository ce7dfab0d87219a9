// The first screen: every namespace that the caller may read, the worst first.

import { h } from './dom.js';
import { address, isOverdue, notice, overdueAfter, search, statusLine } from './parts.js';
import { isComplete, nothingReadable, omissions, progress } from './survey.js';
import { quantity } from './words.js';

/**
 * @typedef {import('./main.js').State} State
 * @typedef {import('./main.js').Actions} Actions
 * @typedef {{ namespace: string, unreadable: number, credentials: number, findings: number, unready: number, overdue: number, unknownAge: number }} Tally
 */

/** @param {string} namespace @param {import('./survey.js').Contents} contents @param {string} overdueDays @returns {Tally} */
const tally = (namespace, { credentials, unready = [] }, overdueDays) => ({
  namespace,
  unreadable: 0,
  credentials: credentials.length,
  findings: credentials.flatMap((c) => c.status.findings ?? []).length,
  unready: unready.length,
  overdue: credentials.filter((c) => isOverdue(c, overdueDays)).length,
  unknownAge: credentials.filter((c) => (c.status.password.age ?? 'Unknown') === 'Unknown' && !isOverdue(c, overdueDays)).length,
});

/** What makes a namespace worse than another, in order of weight. */
const severity = /** @type {const} */ (['unreadable', 'findings', 'overdue', 'unready', 'unknownAge']);

/** @param {Tally} a @param {Tally} b */
const worstFirst = (a, b) => severity.map((key) => b[key] - a[key]).find(Boolean) ?? a.namespace.localeCompare(b.namespace, 'en');

/** @param {State} state @param {Actions} actions */
export function overview({ survey, tenants, filter, overdueDays }, actions) {
  if (!survey) return statusLine('Loading…');
  if (survey.clusterWide && survey.of === 0) {
    return notice('No credentials yet', ['They appear when an application declares users in a namespace that was enrolled with ', h('code', {}, 'mintlog enroll'), '.']);
  }
  const readable = [...survey.namespaces].filter(([namespace]) => !survey.silent.includes(namespace));
  const found = [
    ...survey.silent.map((namespace) => ({ ...tally(namespace, { credentials: [] }, overdueDays), unreadable: 1 })),
    ...readable.map(([namespace, contents]) => tally(namespace, contents, overdueDays)),
  ].filter(({ namespace }) => namespace.includes(filter.toLowerCase())).sort(worstFirst);
  const summary = [`${quantity(found.length, 'namespace')}, the worst first.`, ...omissions(survey, tenants)];
  if (readable.some(([, { unready }]) => !unready)) summary.push('Accounts without a Secret were not checked, because AccountSets could not be listed.');
  return nothingReadable(survey) ?? [
    h('div', { class: 'bar' },
      h('h1', {}, 'Namespaces'),
      h('div', { class: 'tools' }, search(actions.filter, filter), h('button', { disabled: !isComplete(survey), onclick: actions.refresh }, 'Refresh'))),
    h('div', { class: 'tools quiet' }, overdueAfter(overdueDays, actions)),
    isComplete(survey) ? statusLine(summary.join(' ')) : progress(survey),
    found.length === 0 ? null : h('div', { class: 'list overview' },
      h('div', { class: 'columns' }, ['Namespace', 'Credentials', 'Findings', 'Overdue passwords'].map((heading) => h('span', {}, heading))),
      h('ul', {}, found.map(row))),
  ];
}

/** @param {string} text */
const badge = (text) => h('span', { class: 'badge warn' }, text);

/** @param {Tally} t */
const row = (t) => h('li', {}, h('a', { href: address(t.namespace) },
  h('b', {}, t.namespace), cells(t).map((cell) => h('span', { class: 'state' }, cell))));

/** @param {Tally} t @returns {import('./dom.js').Content[]} */
const cells = (t) => (t.unreadable ? [badge('could not be read'), 'findings unknown', 'ages unknown'] : [
  [quantity(t.credentials, 'credential'), t.unready > 0 ? badge(`${quantity(t.unready, 'AccountSet')} not ready`) : null],
  t.findings > 0 ? badge(quantity(t.findings, 'finding')) : 'no findings',
  overdueCell(t),
]);

/** A password of unknown age may be overdue, so it rules out "none". @param {Tally} t */
function overdueCell({ overdue, unknownAge }) {
  if (overdue + unknownAge === 0) return 'none overdue';
  return [overdue > 0 ? badge(`${overdue} overdue`) : null, unknownAge > 0 ? `${unknownAge} of unknown age` : null];
}
