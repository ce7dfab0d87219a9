// The credentials of one tenant.

import { h } from './dom.js';
import { actor, address, isolated, isOverdue, notice, overdueAfter, search, statusLine, time, warned, writer } from './parts.js';
import { rotationState, rotationSummary } from './rotation.js';
import { name, origins, visible } from './words.js';

/** @typedef {import('./api.js').Credential} Credential @typedef {import('./main.js').State} State @typedef {import('./main.js').Actions} Actions */

/** The users who may have set the current password, with their impersonators. @param {Credential} c @returns {string[]} */
function people({ status: { findings = [], writers = [], history = [] } }) {
  const users = findings.some((f) => f.type === 'OutOfBand') ? writers : history.slice(0, 1);
  return users.flatMap((u) => [u.by ?? [], u.impersonatedBy ?? []].flat());
}

/** Sorts unknown ages first, then the oldest, then passwords without an age. @param {Credential} c */
const ageKey = ({ status: { password } }) => `${['Unknown', 'Known', 'None'].indexOf(password.age ?? 'Unknown')} ${password.changedAt ?? password.at ?? ''}`;

/** @param {State} state @param {Credential[]} list @param {Actions} actions */
export function all({ namespace, unready, filter, person, order, overdueDays }, list, actions) {
  if (list.length === 0) {
    return [notice('No credentials yet', ['They appear when an application in ', isolated(visible(namespace)), ' declares users.']), unlisted(unready)];
  }
  const found = list.filter((c) => (!person || people(c).includes(person)) &&
    [c.metadata.name, c.spec.username, ...people(c)].join(' ').toLowerCase().includes(filter.toLowerCase()));
  if (order === 'age') found.sort((a, b) => ageKey(a).localeCompare(ageKey(b), 'en'));
  const everyone = [...new Set([person, ...list.flatMap(people)])].filter(Boolean).sort();
  const value = (/** @type {Event} */ event) => /** @type {HTMLInputElement} */ (event.target).value;
  /** @param {State['order']} key @param {string} label */
  const sortable = (key, label) => h('button', { 'aria-pressed': String(order === key), title: `Sort by ${key}`, onclick: () => actions.arrange({ order: key }) }, label);
  return [
    h('div', { class: 'bar' }, h('h1', {}, 'Credentials in ', isolated(visible(namespace))), search(actions.filter, filter)),
    h('div', { class: 'tools quiet' },
      h('label', {}, 'Changed by ', h('select', { onchange: (event) => actions.arrange({ person: value(event) }) },
        h('option', { value: '', selected: !person }, 'anyone'), everyone.map((user) => h('option', { value: user, selected: user === person }, name(user))))),
      overdueAfter(overdueDays, actions)),
    found.length === 0 ? statusLine('Nothing matches the filter.') : h('div', { class: 'list' },
      h('div', { class: 'columns' }, sortable('name', 'Credential'), h('span', {}, 'Password'), h('span', {}, 'Changed by'), sortable('age', 'Last change')),
      h('ul', {}, found.map((c) => row(c, isOverdue(c, overdueDays))))),
    unlisted(unready),
  ];
}

/** Explains why a declared account may be missing from the list. @param {State['unready']} unready */
function unlisted(unready) {
  if (!unready) return h('p', { class: 'quiet' }, 'If a declared account is missing here, ask a platform administrator whether mintlog has access to its Secret.');
  return unready.map((set) => h('div', { class: 'warning', role: 'note' },
    h('b', {}, `The AccountSet ${set.name} may have accounts that are not listed`), ' ', h('span', {}, isolated(visible(set.message)))));
}

/** @param {Credential} c @param {boolean} overdue */
function row(c, overdue) {
  const { metadata, spec, status } = c;
  const { origin, age = 'Unknown', changedAt = status.password.age ? undefined : status.password.at } = status.password; // servers before 0.4.0 send neither
  const newest = status.history?.[0];
  return h('li', {}, h('a', { href: address(metadata.namespace, metadata.name) },
    h('span', { class: 'what' }, h('b', {}, metadata.name), h('small', {}, 'user ', isolated(name(spec.username))), rotationSummary(c)),
    h('span', { class: 'state' }, h('span', { class: origin }, rotationState(c) ?? origins[origin]?.[0] ?? visible(origin)), warned(status.findings ?? [])),
    h('span', { class: 'last' }, writer(status.findings ?? [], status.writers) ?? (newest && actor(newest))),
    h('span', { class: 'state age' }, changedAt && time(changedAt),
      overdue ? h('span', { class: 'badge warn' }, 'Overdue') : age === 'Unknown' ? h('small', {}, 'age unknown') : null)));
}
