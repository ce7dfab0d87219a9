// What things are called for people. The command line uses the same words.

/** @typedef {import('./api.js').Credential} Credential @typedef {import('./api.js').Operation} Operation */

const hidden = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu;

/** Characters that cannot be seen, or that turn the direction of writing, stand as escapes. @param {string} text */
export const visible = (text) =>
  text.replace(hidden, (c) => {
    const code = /** @type {number} */ (c.codePointAt(0));
    return code > 0xffff ? `\\U${code.toString(16).padStart(8, '0')}` : `\\u${code.toString(16).padStart(4, '0')}`;
  });

/** A name, in quotes where it could be taken for another or for one of our own words. @param {string} text */
export function name(text) {
  const safe = visible(text);
  const plain = safe === text && text !== '' && !/^["<]|^ | $| {2}/.test(text);
  return plain ? text : `"${visible(text.replace(/[\\"]/g, '\\$&'))}"`;
}

/** @param {string} text */
const word = (text) => (name(text) === text && text.includes(' ') ? `"${text}"` : name(text));

/**
 * Who made a change; own: it is a word of ours and no name.
 * @param {Pick<Operation, 'attribution' | 'by' | 'impersonatedBy'>} o
 * @returns {{ text: string, own: boolean }}
 */
export function who(o) {
  /** @type {Record<string, string>} */
  const words = { Platform: 'the platform', Pending: 'not known yet', Unattributed: 'nobody in the log', Expired: 'no longer known', NotLogged: 'not logged' };
  const text = words[o.attribution] ?? (o.by ? '' : 'see the finding');
  if (text) return { text, own: true };
  const by = /** @type {string} */ (o.by);
  return { text: o.impersonatedBy ? `${word(o.impersonatedBy)}, acting as ${word(by)}` : name(by), own: false };
}

/** @param {Operation} o */
export function what(o) {
  /** @type {Record<string, string>} */
  const words = { Mint: 'New password', Revoke: 'Revoked', Create: 'Account created', Migrate: 'Migrated', Write: 'Written directly' };
  return (words[o.operation] ?? visible(o.operation)) + (o.response === 'Unknown' ? ' (response lost)' : '');
}

/** The state of a password in a word or two, and in a sentence. @type {Record<string, [string, string]>} */
export const origins = {
  NotIssued: ['never issued', 'No password has been issued yet.'],
  Migrated: ['in use', 'The password predates mintlog and was migrated.'],
  Minted: ['in use', 'The password was shown once, to the user who requested it.'],
  Revoked: ['revoked', 'The password was revoked. Once the database has applied that, logins fail until a new one is generated.'],
};

/** @type {Record<string, string>} */
const engines = {
  Applied: 'Applied by the database',
  Pending: 'Not yet applied by the database',
  Failed: 'The database failed to apply it',
};

/** Whether the application has the password, where there is one and that is known. @param {Credential['status']} status */
export const inEngine = ({ password, engine }) => password.origin === 'NotIssued' || !engine || engine.state === 'Unknown' ? ''
  : (engines[engine.state] ?? `Database state: ${name(engine.state)}`) + (engine.message ? `: ${visible(engine.message)}.` : '.');

/** What a warning is called, and in a sentence what it means and what to do. @type {Record<string, [string, string]>} */
const meanings = {
  Unattributed: ['Unattributed change', 'The password was changed, but the audit log has no matching request. If you did not expect this, generate a new password and notify a platform administrator.'],
  Mismatch: ['User mismatch', 'The audit log names a different user than the one mintlog authorized, so the change is not attributed. Notify a platform administrator.'],
  Conflict: ['Conflicting requests', 'Two requests match this change, and only one of them took effect. Ask the users named, and notify a platform administrator.'],
  Skewed: ['Clock skew', 'The change and its audit event have different times. Server clocks may be out of sync. Notify a platform administrator.'],
  Uncommitted: ['Missing change', 'The audit log reports a change that this account does not record. Someone may hold a password that does not work. If in doubt, generate a new one.'],
  OutOfBand: ['Written directly', 'The current password was written to the Secret, bypassing mintlog. Generate a new one to replace it.'],
  Restored: ['Restored from backup', 'The account appears to have been restored from a backup, so an old password may work again. If in doubt, generate a new one.'],
  BrokenLedger: ['Damaged ledger', 'The ledger of this account is unreadable. Generate a new password or revoke the current one to repair it.'],
  RotationOverdue: ['Rotation overdue', 'The scheduled rotation has not replaced this password. Check the log of its last Job. Generating a password here would lock out its clients.'],
  NotServed: ['Invalid configuration', 'You cannot generate a password until a platform administrator fixes the application\'s definition. You can still revoke.'],
  Gap: ['Audit log gap', 'The user is not known yet, because the audit log of that time is incomplete. If this persists, notify a platform administrator.'],
};

/** @param {import('./api.js').Finding} f @returns {[string, string] | undefined} */
export const meaningOf = (f) => f.type === 'Uncommitted' && f.message.endsWith('The revoke was undone, so the old password is current again.')
  ? ['Revoke undone by a restore', 'The old password is current again. Revoke it again, or generate a new one.'] : meanings[f.type];

const relative = new Intl.RelativeTimeFormat('en', { numeric: 'auto' });

/** @param {string} at @param {number} [now] */
export function ago(at, now = Date.now()) {
  const seconds = Math.round((Date.parse(at) - now) / 1000);
  if (seconds > -10) return 'just now';
  for (const [unit, length] of /** @type {[Intl.RelativeTimeFormatUnit, number][]} */ ([['day', 86400], ['hour', 3600], ['minute', 60]])) {
    if (-seconds >= length) return relative.format(Math.ceil(seconds / length), unit);
  }
  return relative.format(seconds, 'second');
}

const hour = new Intl.DateTimeFormat('en', { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
const date = new Intl.DateTimeFormat('en-GB', { weekday: 'long', day: 'numeric', month: 'long', year: 'numeric' });

/** @param {string} at */
export const clock = (at) => hour.format(Date.parse(at));

/** @param {string} at */
export function day(at, now = new Date()) {
  const name = date.format(Date.parse(at));
  const yesterday = new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1);
  return name === date.format(now) ? 'Today' : name === date.format(yesterday) ? 'Yesterday' : name;
}

const exact = new Intl.DateTimeFormat('en-GB', {
  day: 'numeric', month: 'short', year: 'numeric', hour: '2-digit', minute: '2-digit', second: '2-digit', timeZoneName: 'short',
});

/** @param {string} at */
export const timestamp = (at) => exact.format(Date.parse(at));

/** @param {number} count @param {string} noun */
export const quantity = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;
