// What several views are made of.

import { h } from './dom.js';
import { ago, meaningOf, visible, who } from './words.js';

/**
 * @typedef {import('./api.js').Finding} Finding
 * @typedef {import('./api.js').Operation} Operation
 * @typedef {import('./dom.js').Content} Content
 */

/** @param {Content} title @param {Content} text @param {Content} [action] */
export const notice = (title, text, action) => h('section', { class: 'notice' }, h('h1', {}, title), h('p', {}, text), action);

/** Keeps the writing direction of a user's text from affecting its surroundings. @param {Content} text */
export const isolated = (text) => h('bdi', {}, text);

/** @param {string} at */
export const time = (at) => h('time', { datetime: at, title: new Date(at).toLocaleString() }, ago(at));

/** @param {string} text */
export const statusLine = (text) => h('p', { class: 'quiet', role: 'status' }, text);

/** @param {Pick<Operation, 'attribution' | 'by' | 'impersonatedBy'>} o */
export function actor(o) {
  const { text, own } = who(o);
  // A long name wraps after its separators, and elsewhere only if it must.
  return h('bdi', { class: own ? 'own' : 'person' }, text.split(/(?<=[:@/])/).map((part, i) => [i > 0 ? h('wbr') : null, part]));
}

/**
 * The operations and the direct writes, newest first. Operations keep their order, whatever their times.
 * @param {import('./api.js').Credential['status']} status @returns {Operation[]}
 */
export function timeline({ history = [], directWrites = [] }) {
  const all = [...history];
  for (const write of directWrites) {
    const next = all.findIndex((o) => o.at < write.at);
    all.splice(next < 0 ? all.length : next, 0, { ...write, id: '', revision: -1, operation: 'Write', attribution: 'AuditLog' });
  }
  return all;
}

/** Who wrote a password by hand, if somebody did. @param {Finding[]} findings @param {import('./api.js').Writer[]} [candidates] */
export function writer(findings, candidates = []) {
  const byHand = findings.find((f) => f.type === 'OutOfBand');
  if (byHand && candidates.length > 1) {
    return h('span', {}, candidates.map((candidate, i) => [i > 0 ? ' or ' : null, actor({ ...candidate, attribution: 'AuditLog' })]));
  }
  return byHand && actor({ ...byHand, attribution: byHand.by ? 'AuditLog' : 'Unattributed' });
}

/** @param {Finding} f */
export const title = (f) => meaningOf(f)?.[0] ?? visible(f.type);

/** What is wrong, in a word for each, or their number. @param {Finding[]} findings */
export const warned = (findings) => findings.length === 0 ? null
  : h('span', { class: 'badge warn' }, findings.length === 1 ? title(findings[0]) : `${findings.length} findings`);

/** @param {string} namespace @param {string} [name] */
export const address = (namespace, name) => '#/' + [namespace, ...(name ? [name] : [])].map(encodeURIComponent).join('/');

/** @param {(text: string) => void} filter @param {string} text */
export const search = (filter, text) => h('input', {
  type: 'search', 'aria-label': 'Filter', placeholder: 'Filter', value: text,
  oninput: (event) => filter(/** @type {HTMLInputElement} */ (event.target).value),
});

/** Also applies while the field is empty, which it is for any input that is not a number. */
export const defaultOverdueDays = '90';

/** @param {import('./api.js').Credential} c @param {string} days */
export const isOverdue = ({ status: { password } }, days) =>
  password.age !== 'None' && Date.parse(password.changedAt ?? '') < Date.now() - parseFloat(days || defaultOverdueDays) * 86_400_000;

/** @param {string} days @param {import('./main.js').Actions} actions */
export const overdueAfter = (days, { arrange }) => h('label', {}, 'Overdue after ',
  h('input', { type: 'number', min: 0, value: days, placeholder: defaultOverdueDays, oninput: (event) => arrange({ overdueDays: /** @type {HTMLInputElement} */ (event.target).value }) }), ' days');
