// Shows the two logins of a declared rotation as one thing. The server cannot read the target Secret, so the text says which
// password is newer, and never which one is in use.

import { h } from './dom.js';
import { actor, address, isolated, time } from './parts.js';
import { timestamp, visible } from './words.js';

/** @typedef {import('./api.js').Credential} Credential @typedef {import('./dom.js').Content} Content */

/** Splits NAME, NAMESPACE/NAME or NAMESPACE/NAME@UID. @param {Credential} c */
function targetOf({ spec }) {
  const [location, uid] = (spec.targetSecret ?? '').split('@');
  const [name, namespace] = location.split('/').reverse();
  return { name, namespace, uid };
}

/** @param {Credential} c @returns {Content} */
function describeTarget(c) {
  const { name, namespace, uid } = targetOf(c);
  return [
    'the Secret ', h('b', {}, visible(name)),
    namespace && [' in namespace ', h('b', {}, visible(namespace))],
    uid && ` of another cluster (namespace UID ${visible(uid)})`,
  ];
}

/** The server validates these names, so none needs quoting. @param {Credential} c */
function switchCommand(c) {
  const { name, namespace, uid } = targetOf(c);
  const words = ['kubectl credentials switch', ...(c.status.rotation?.credentials ?? []), '--to-secret', name];
  if (namespace) words.push('--target-namespace', namespace);
  if (uid) words.push('--target-context TARGET_CONTEXT');
  words.push('--restart auto -n', c.metadata.namespace);
  return visible(words.join(' '));
}

/** @param {string | undefined} dueAt */
function describeDue(dueAt) {
  if (!dueAt) return 'Not known: neither login has a minted password';
  const isPast = Date.parse(dueAt) < Date.now();
  return [isPast ? 'Due since ' : null, h('time', { datetime: dueAt }, timestamp(dueAt))];
}

/** @param {import('./api.js').Rotation} rotation @param {Credential} c @returns {Content} */
function describeLastRotation({ rotatedAt, rotatedBy, impersonatedBy }, c) {
  if (!rotatedAt) return 'Not known';
  const unnamed = c.status.history?.[0]?.attribution === 'NotLogged' ? 'NotLogged' : 'Pending';
  return [time(rotatedAt), ' by ', actor({ by: rotatedBy, impersonatedBy, attribution: rotatedBy ? 'AuditLog' : unnamed })];
}

/** The section on the page of either login. @param {Credential} c */
export function rotationSection(c) {
  const { rotation } = c.status;
  if (!rotation) return null;
  const login = (/** @type {string} */ credential) => [
    h('a', { href: address(c.metadata.namespace, credential) }, visible(credential)), credential === rotation.newer ? ' (newer)' : null,
  ];
  const row = (/** @type {string} */ term, /** @type {Content} */ value) => [h('dt', {}, term), h('dd', {}, value)];
  return h('section', { class: 'rotation' },
    h('h2', {}, `Rotates every ${visible(rotation.every)}`),
    h('dl', {},
      row('Logins', [login(rotation.credentials[0]), ' and ', login(rotation.credentials[1])]),
      row('Target', ['In plaintext in ', describeTarget(c)]),
      row('Last rotated', describeLastRotation(rotation, c)),
      row('Next due', describeDue(rotation.dueAt))));
}

/** The line under a login's name in a list. @param {Credential} c */
export function rotationSummary({ metadata, spec, status: { rotation } }) {
  if (!rotation) return null;
  const partner = rotation.credentials.find((credential) => credential !== metadata.name) ?? '';
  const due = rotation.dueAt ? `, due ${rotation.dueAt.slice(0, 'YYYY-MM-DD'.length)}` : '';
  return h('small', {}, isolated(visible(`rotates with ${partner} in ${spec.targetSecret}${due}`)));
}

/** Replaces "in use" for a minted password of a rotation. @param {Credential} c @returns {string | undefined} */
export function rotationState({ metadata, status: { rotation, password } }) {
  if (!rotation || password.origin !== 'Minted') return undefined;
  return rotation.newer === metadata.name ? 'newer login' : 'older login';
}

/** The warning before a change by hand. @param {Credential} c @param {'mint' | 'revoke'} verb */
export function rotationWarning(c, verb) {
  if (!c.status.rotation) return null;
  const hasClients = c.status.password.age !== 'None';
  if (!hasClients && verb === 'revoke') return null;
  const consequence = hasClients ? 'Its clients that have this password are locked out.' : 'The next rotation stops until someone confirms that this login is idle.';
  return h('div', { class: 'warning', role: 'note' },
    h('span', {}, 'This login rotates in ', describeTarget(c), ', which a change here does not update. ', consequence),
    h('span', {}, 'To rotate without an outage, run this, with ', h('code', {}, `--leaked ${c.metadata.name}`), ' if the password has leaked:'),
    h('code', { class: 'command' }, switchCommand(c)));
}
