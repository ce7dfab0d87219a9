// What people see, but for the dialog.

import { h } from './dom.js';
import { isLocal, keyRequired } from './api.js';
import { everything } from './changes.js';
import { all } from './list.js';
import { overview } from './overview.js';
import { actor, address, isolated, notice, statusLine, timeline, title } from './parts.js';
import { rotationSection } from './rotation.js';
import { ago, inEngine, meaningOf, name, origins, timestamp, visible, what, who } from './words.js';

/**
 * @typedef {import('./api.js').Credential} Credential
 * @typedef {import('./api.js').Finding} Finding
 * @typedef {import('./api.js').Operation} Operation
 * @typedef {import('./api.js').Refusal} Refusal
 * @typedef {import('./main.js').State} State
 * @typedef {import('./main.js').Actions} Actions
 */

/** @param {State} state @param {Actions} actions */
export const page = (state, actions) => [
  h('header', {},
    h('a', { class: 'home', href: '#/' }, h('img', { src: 'icon.svg', alt: '', width: 28, height: 28 }), 'Credentials'),
    picker(state, actions),
    h('a', { class: 'all', href: '#/*', 'aria-current': state.view === 'changes' && 'page' }, 'Who changed what'),
    state.user && h('span', { class: 'me', title: `You are logged in as ${name(state.user)}` }, isolated(name(state.user)))),
  h('main', { tabindex: -1 }, state.problem && refusal(state.problem, state, actions), content(state, actions)),
];

/** @param {State} state @param {Actions} actions */
function picker({ view, namespace, tenants }, { open }) {
  const chosen = (/** @type {Event} */ event) => open(/** @type {HTMLInputElement} */ (event.target).value.trim());
  return h('label', { class: 'tenant' }, 'Tenant ',
    h('input', { value: view === 'namespace' ? namespace : '', onchange: chosen, list: 'tenants', placeholder: 'all', autocomplete: 'off', spellcheck: 'false', autocapitalize: 'none' }),
    h('datalist', { id: 'tenants' }, tenants.map((value) => h('option', { value }))));
}

/** @param {State} state @param {Actions} actions */
function content(state, actions) {
  if (!isSecureContext) return notice('HTTPS required', 'The web UI displays passwords. Ask a platform administrator to serve it over TLS.');
  if (state.view !== 'namespace') return state.problem ? null : { overview, changes: everything }[state.view](state, actions);
  if (state.name) return state.credential ? one(state, state.credential, actions) : waiting(state);
  return state.list ? all(state, state.list, actions) : waiting(state);
}

/** @param {State} state */
const waiting = (state) => (state.problem ? null : statusLine('Loading…'));

/** @param {Refusal} problem @param {State} state @param {Actions} actions */
function refusal({ code, message }, { namespace }, { refresh }) {
  const again = h('button', { onclick: refresh }, 'Try again');
  const detail = h('small', {}, isolated(visible(message)));
  const command = h('code', {}, 'kubectl credentials ui');
  if (code === 0 && isLocal()) return notice('The command has ended', ['Run ', command, ' again. It opens a new page.']);
  if (code === 401 && message === keyRequired) return notice('Access key required', ['Open the full URL that ', command, ' printed.']);
  if (code === 401) {
    return notice('You are logged out', isLocal() ? ['Log in to the cluster, then run ', command, ' again.'] : [h('a', { href: '/' }, 'Log in'), ' again.']);
  }
  if (code === 403 && message.includes('not enrolled')) {
    return notice([isolated(visible(namespace)), ' is not enrolled'], 'mintlog does not manage its passwords. Ask a platform administrator to enroll it.',
      h('a', { href: '#/' }, 'All namespaces'));
  }
  if (code === 403) return notice('Access denied', ['Check the tenant name, or ask an administrator of ', isolated(visible(namespace)), ' for access.'], detail);
  const back = h('a', { href: address(namespace) }, 'All credentials');
  const grant = /mintlog has no access to the Secret .* must run "(.+)"/.exec(message);
  if (code === 404 && grant) {
    return notice('mintlog has no access to this account', ['mintlog manages only the accounts that were granted to it by name in this namespace. ',
      'If this account is declared, ask a platform administrator to run:'], [h('code', {}, visible(grant[1])), back]);
  }
  if (code === 404) return notice('Credential not found', 'It may have been deleted with its application.', back);
  if (code === 503 && message.includes('RBAC denies mintlog')) {
    return notice(['mintlog cannot read ', isolated(visible(namespace))], 'Ask a platform administrator to repair its enrollment.', [again, detail]);
  }
  return notice('No response from the cluster', 'The data below may be out of date.', [again, detail]);
}

/** @param {State} state @param {Credential} c @param {Actions} actions */
function one({ rights }, c, actions) {
  const { metadata, spec, status } = c;
  const findings = status.findings ?? [];
  const history = timeline(status);
  const present = findings.filter((f) => !f.revision || f.revision === status.password.revision);
  const past = findings.filter((f) => !present.includes(f));
  const byHand = present.some((f) => f.type === 'OutOfBand');
  return [
    h('nav', {}, h('a', { href: address(metadata.namespace) }, 'All credentials')),
    h('div', { class: 'bar' },
      h('div', {}, h('h1', {}, metadata.name),
        h('p', { class: 'quiet' }, 'User ', isolated(name(spec.username)), ` of ${spec.application.kind} ${spec.application.name}`)),
      h('div', { class: 'actions' },
        h('button', { class: !status.rotation && 'main', disabled: !rights?.mint, 'aria-describedby': 'why', onclick: () => actions.change('mint') }, 'New password…'),
        h('button', { disabled: !rights?.revoke, 'aria-describedby': 'why', onclick: () => actions.change('revoke') }, 'Revoke…'))),
    h('p', { id: 'why', class: 'quiet' }, rights && refusedRights(rights, metadata.namespace)),
    byHand ? null : h('p', {}, describeOrigin(status), ' ',
      isolated(inEngine(status) || status.password.waiting && `Waiting: ${visible(status.password.waiting)}.`)),
    h('div', { class: 'group' }, present.map(warning)), // one element, so that a new finding does not recreate the live region below
    rotationSection(c),
    h('h2', {}, 'History'),
    history.length ? h('ol', { class: 'history', 'aria-live': 'polite' }, history.map((o) => entry(o, past.filter((f) => f.revision === o.revision))))
      : h('p', { class: 'quiet' }, 'No operations yet.'),
    past.filter((f) => !history.some((o) => o.revision === f.revision)).map(warning),
  ];
}

/** @param {Credential['status']} status */
function describeOrigin({ password: { origin }, rotation }) {
  if (rotation && origin === 'Minted') return 'The password was generated by mintlog.';
  if (rotation && origin === 'Revoked') return 'The password was revoked. The next rotation generates a new one.';
  return origins[origin]?.[1] ?? visible(origin);
}

/** @param {import('./main.js').Rights} rights @param {string} namespace */
function refusedRights({ mint, revoke }, namespace) {
  if (mint && revoke) return null;
  const verbs = mint ? 'revoke the password' : revoke ? 'generate a new password' : 'change the password';
  return [`You do not have permission to ${verbs}. Ask an administrator of `, isolated(visible(namespace)), '.'];
}

/** Collapses a long name, which can have 1,024 bytes. @param {import('./dom.js').Content} shown @param {string} text */
const whole = (shown, text) => text.length < 200 ? shown : h('details', {}, h('summary', {}, isolated(`${[...text].slice(0, 40).join('')}…`)), shown);

/** @param {Operation} o @param {Finding[]} findings */
const entry = (o, findings) => h('li', { class: o.operation.toLowerCase() },
  h('span', { class: 'what' }, what(o)), whole(actor(o), who(o).text), h('time', { datetime: o.at, title: ago(o.at) }, timestamp(o.at)), findings.map(warning));

/** @param {Finding} f */
const warning = (f) => h('div', { class: 'warning', role: 'note' },
  h('b', {}, title(f)), ' ',
  h('span', {}, meaningOf(f)?.[1] ?? visible(f.message)), ' ',
  ['OutOfBand', 'Conflict', 'Gap'].includes(f.type) ? h('small', {}, isolated(visible(f.message))) : null);
