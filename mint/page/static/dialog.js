// Asks before a password is changed, and shows the new one: once, and nowhere but here.

import { h, render } from './dom.js';
import { change, Refusal } from './api.js';
import { forms, formsOf, splitAddress } from './forms.js';
import { isolated } from './parts.js';
import { rotationWarning } from './rotation.js';
import { name, visible } from './words.js';

/** @typedef {import('./api.js').Credential} Credential @typedef {import('./api.js').Answer} Answer @typedef {import('./dom.js').Content} Content */

const dialog = /** @type {HTMLDialogElement} */ (document.getElementById('dialog'));

/** Shows nothing any more, and forgets what was shown. */
function close() {
  removeEventListener('beforeunload', keep);
  dialog.replaceChildren();
  dialog.close();
}

/** Has the browser ask before it leaves the page. @param {Event} event */
const keep = (event) => event.preventDefault();

addEventListener('pagehide', close);

/** Shows the next step, and says what Escape does: nothing, unless it is given. @param {Content} step @param {() => void} [escape] */
function show(step, escape) {
  dialog.setAttribute('closedby', escape ? 'closerequest' : 'none');
  dialog.oncancel = (event) => {
    event.preventDefault(); // browsers that do not know closedby close at the next Escape but one
    escape?.();
  };
  dialog.replaceChildren();
  render(step, dialog);
  /** @type {HTMLElement | null} */ (dialog.querySelector('[autofocus]'))?.focus();
}

/**
 * Asks, changes, and shows the outcome, until the dialog is closed.
 * @param {'mint' | 'revoke'} verb
 * @param {Credential} shown as the person saw it
 * @param {() => void} changed is called when something may have changed
 * @returns {Promise<string>} the id of the change; empty: none is known
 */
export function askFor(verb, shown, changed) {
  return new Promise((resolve) => {
    let id = '';
    const done = () => {
      close();
      resolve(id);
    };
    const send = async () => {
      show(busy());
      try {
        const answer = await change(verb, shown);
        id = answer.id;
        if (verb === 'revoke') return done();
        addEventListener('beforeunload', keep);
        present(answer, shown, done);
      } catch (refusal) {
        if (!(refusal instanceof Refusal)) throw refusal;
        show(failed(refusal, verb, done), done);
      }
      changed();
    };
    dialog.showModal();
    show(verb === 'mint' ? askMint(shown, send, done) : askRevoke(shown, send, done), done);
  });
}

/** @param {Credential} c @param {() => void} send @param {() => void} cancel */
function askMint(c, send, cancel) {
  const { spec, status } = c;
  const unused = status.password.origin === 'NotIssued' || status.password.origin === 'Revoked';
  return [
    heading('New password for ', isolated(name(spec.username))),
    place(c),
    h('p', {}, unused && !status.findings?.length
      ? 'It works as soon as the database has applied it.'
      : 'The old password stops working as soon as the database has applied the new one, usually within seconds. Clients that use it are locked out.'),
    rotationWarning(c, 'mint'),
    buttons(h('button', { autofocus: true, onclick: cancel }, 'Cancel'), h('button', { class: status.rotation ? 'danger' : 'main', onclick: send }, 'Generate password')),
  ];
}

/** @param {...Content} text */
const heading = (...text) => h('h2', { id: 'question' }, text);

/** Says which application a dialog is about. @param {Credential} c */
const place = ({ metadata, spec: { application } }) =>
  h('p', { class: 'place' }, `${visible(application.kind)} `, h('b', {}, visible(application.name)), ' in namespace ', h('b', {}, metadata.namespace));

/** @param {...Content} children */
const buttons = (...children) => h('p', { class: 'buttons' }, children);

/** @param {Credential} c @param {() => void} send @param {() => void} cancel */
const askRevoke = (c, send, cancel) => [
  heading('Revoke the password of ', isolated(name(c.spec.username))),
  place(c),
  h('p', {}, 'Clients that use it are locked out as soon as the database has applied the change. Existing connections may stay open.'),
  rotationWarning(c, 'revoke'),
  buttons(h('button', { autofocus: true, onclick: cancel }, 'Cancel'), h('button', { class: 'danger', onclick: send }, 'Revoke')),
];

const busy = () => [heading('One moment…'), h('p', { role: 'status' }, 'Sending the request.')];

/** @param {Refusal} refusal @param {'mint' | 'revoke'} verb @param {() => void} done */
function failed({ code, message }, verb, done) {
  const known = code >= 400 && code < 500;
  const title = code === 409 ? 'Conflicting change' : known ? 'Nothing was changed' : 'The response was lost';
  const text = code === 409 ? 'The password was changed or the account was recreated since this page loaded. Your request changed nothing. Check the history first.'
    : known ? 'The cluster rejected the request.'
    : verb === 'mint' ? 'The password may have changed. If the history has a new entry, nobody received that password: generate another.'
    : 'The password may not have been revoked. If the history has no new entry, revoke it again.';
  return [
    heading(title),
    h('p', { role: 'alert' }, text),
    code === 409 ? null : h('p', { class: 'quiet' }, h('small', {}, isolated(visible(message)))),
    buttons(h('button', { class: 'main', autofocus: true, onclick: done }, 'Close')),
  ];
}

/** Shows a password until the person has saved it. @param {Answer} login @param {Credential} c @param {() => void} done */
function present(login, c, done) {
  let form = 'password';
  let host = '';
  let copied = '';
  const content = () => {
    const valid = host === '' || splitAddress(host) !== null;
    const text = forms[form].write(login, valid ? host : '');
    const choose = (/** @type {string} */ f) => () => { form = f; copied = ''; draw(); };
    const typed = (/** @type {Event} */ event) => {
      host = /** @type {HTMLInputElement} */ (event.target).value.trim();
      copied = '';
      draw();
    };
    const copy = () => navigator.clipboard.writeText(text ?? '').then(
      () => { copied = 'Copied.'; draw(); },
      () => { copied = 'Clipboard access was denied. Select the text to copy it.'; draw(); });
    return [
      heading('The new password of ', isolated(name(login.username))),
      place(c),
      h('p', {}, 'It is shown only once. Save it now.'),
      h('div', { class: 'forms', role: 'group', 'aria-label': 'Format' },
        formsOf(c.spec.application.kind).map((f) => h('button', { 'aria-pressed': String(f === form), onclick: choose(f) }, forms[f].label))),
      h('pre', { class: 'secret', translate: 'no', tabindex: 0, autofocus: true, 'aria-label': 'Value to save' }, text ?? 'This format cannot represent the user name.'),
      form === 'password' ? null : h('label', { class: 'host' }, 'Database host or host:port (optional) ',
        h('input', { value: host, oninput: typed, 'aria-invalid': String(!valid), autocomplete: 'off', spellcheck: 'false', autocapitalize: 'none' }),
        h('span', { role: 'status' }, valid ? '' : 'Not a valid host or host:port, so it is left out.')),
      buttons(h('span', { role: 'status' }, copied),
        h('button', { disabled: text === null, onclick: copy }, 'Copy'), h('button', { class: 'main', onclick: done }, 'I have saved it')),
    ];
  };
  const draw = () => render(content(), dialog);
  show(content());
}
