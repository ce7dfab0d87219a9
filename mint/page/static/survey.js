// Reads every namespace that the caller may see, for the overview and for "Who changed what".

import { enrolled, list, listAll, Refusal, unreadySets } from './api.js';
import { h } from './dom.js';
import { notice } from './parts.js';
import { visible } from './words.js';

/**
 * @typedef {import('./api.js').Credential} Credential
 * @typedef {import('./api.js').UnreadySet} UnreadySet
 * @typedef {{ credentials: Credential[], unready?: UnreadySet[] }} Contents  without unready: the AccountSets could not be read
 * @typedef {{ namespaces: Map<string, Contents>, of: number, read: number, passed: number, silent: string[], clusterWide?: boolean }} Survey
 */

/** Browsers open this many connections to a server. */
const atOnce = 6;

/**
 * Lists all namespaces in one request if the caller is allowed to, and otherwise each tenant in turn.
 * @param {string[]} tenants
 * @param {Survey['namespaces']} namespaces the previous result, which stays until it is read again
 * @param {(survey: Survey) => boolean} show receives what is known so far, and returns false to stop
 * @returns {Promise<Survey>}
 */
export async function readAll(tenants, namespaces, show) {
  /** @type {Survey} */
  const survey = { namespaces, of: tenants.length, read: 0, passed: 0, silent: [] };
  show(survey);
  // The requests for single tenants report any error that is not specific to these.
  const [all, allUnready, enrolledNames] = await Promise.all([listAll().catch(() => undefined), unreadySets(), enrolled()]);
  /** @param {string} tenant */
  const unreadyIn = (tenant) => allUnready?.filter((set) => set.namespace === tenant);
  let remaining = tenants;
  if (all) {
    namespaces.clear();
    for (const [tenant, credentials] of Map.groupBy(all.credentials, (c) => c.metadata.namespace)) namespaces.set(tenant, { credentials, unready: unreadyIn(tenant) });
    remaining = [...new Set([...enrolledNames, ...all.omitted])].filter((tenant) => !namespaces.has(tenant)); // empty, or closed to the mint server
    Object.assign(survey, { of: namespaces.size + remaining.length, read: namespaces.size, clusterWide: true });
    show(survey);
  }
  const queue = remaining.values();
  const work = async () => {
    for (const tenant of queue) {
      try {
        namespaces.set(tenant, { credentials: await list(tenant), unready: unreadyIn(tenant) ?? await unreadySets(tenant) });
      } catch (problem) {
        if (!(problem instanceof Refusal) || problem.code === 401) throw problem;
        if (problem.code === 403) {
          namespaces.delete(tenant);
          survey.passed++;
        } else if (survey.silent.push(tenant) === survey.of) throw problem;
      }
      survey.read++;
      if (!show(survey)) return;
    }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return survey;
}

/** @param {Survey} survey */
export const isComplete = ({ read, of }) => read === of;

/** @param {Survey} survey */
export const progress = ({ read, of }) => h('label', { class: 'progress quiet' }, `${read} of ${of} tenants loaded `, h('progress', { max: of, value: read }));

/** A notice for a caller who can read no namespace that the web UI knows of; otherwise null. @param {Survey} survey */
export function nothingReadable(survey) {
  const isEmpty = isComplete(survey) && survey.namespaces.size + survey.silent.length === 0;
  return isEmpty && !survey.clusterWide ? notice('Select a tenant', 'No enrolled namespace that you can read was found. Enter the name of your namespace above.') : null;
}

/** Sentences about what the survey leaves out. @param {Survey} survey @param {string[]} tenants those that the caller can list */
export const omissions = ({ namespaces, of, passed, silent, clusterWide }, tenants) => [
  tenants.length === 0 && !clusterWide && `You do not have permission to list tenants, so only ${[...namespaces.keys()].map(visible).join(', ')} is shown.`,
  passed > 0 && `Not shown: ${passed} of ${of} tenants (not enrolled, or access denied).`,
  silent.length > 0 && `Could not read ${silent.slice(0, 5).map(visible).join(', ')}${silent.length > 5 ? ` and ${silent.length - 5} more` : ''}.`,
].filter((sentence) => sentence !== false);
