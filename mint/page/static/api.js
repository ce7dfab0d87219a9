// Asks the Kubernetes API of this page's own origin.

/**
 * @typedef {{ id: string, revision: number, operation: string, at: string, by?: string, impersonatedBy?: string,
 *   attribution: string, response?: string }} Operation
 * @typedef {{ type: string, revision?: number, message: string, by?: string, impersonatedBy?: string }} Finding
 * @typedef {{ by: string, impersonatedBy?: string }} Writer
 * @typedef {Writer & { at: string }} DirectWrite
 * @typedef {{ credentials: string[], every: string, newer?: string, rotatedAt?: string, rotatedBy?: string, impersonatedBy?: string,
 *   dueAt?: string }} Rotation
 * @typedef {{ metadata: { name: string, namespace: string, uid: string, resourceVersion: string },
 *   spec: { application: { kind: string, name: string }, username: string, format: string, targetSecret?: string },
 *   status: { password: { origin: string, at?: string, changedAt?: string, age?: 'Known' | 'Unknown' | 'None', revision?: number, waiting?: string },
 *     engine?: { state: string, message?: string }, history?: Operation[], findings?: Finding[], writers?: Writer[],
 *     directWrites?: DirectWrite[], rotation?: Rotation } }} Credential
 * @typedef {{ namespace: string, name: string, message: string }} UnreadySet  an AccountSet whose accounts may not all be credentials
 * @typedef {{ username: string, password: string, id: string }} Answer
 */

/** The API server gives up sooner. In milliseconds. */
const patience = 90_000;

const group = '/apis/credentials.cozystack.io/v1alpha1';

/** The key that the command put into the address; where a dashboard serves the page there is none. A reload keeps it. */
let key = sessionStorage.getItem('key') ?? '';

/** @param {string} given */
export function setKey(given) {
  key = given;
  sessionStorage.setItem('key', given);
}

/** Whether `kubectl credentials ui` serves the page. */
export const isLocal = () => key !== '';

/** The message of a request that `kubectl credentials ui` refused for its key. */
export const keyRequired = 'open the URL that the command printed';

/** What came back instead of an answer. Code 0: nothing came back. */
export class Refusal extends Error {
  /** @param {number} code @param {string} message */
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}

/**
 * @param {string} path
 * @param {object} [body] of a POST
 * @returns {Promise<{ answer: any, warnings: string }>}
 */
async function request(path, body) {
  /** @type {Record<string, string>} */
  const headers = { Accept: 'application/json' };
  if (key) headers['Mintlog-Key'] = key;
  if (body) headers['Content-Type'] = 'application/json';
  /** @type {Response} */
  let response;
  let text = '';
  try {
    response = await fetch(path, {
      method: body ? 'POST' : 'GET', headers, body: body && JSON.stringify(body),
      redirect: 'manual', cache: 'no-store', signal: AbortSignal.timeout(patience),
    });
    text = await response.text();
  } catch {
    throw new Refusal(0, 'no response');
  }
  if (response.type === 'opaqueredirect') throw new Refusal(401, 'the dashboard requires a login');
  if (response.status === 401 && text.trim() === keyRequired) throw new Refusal(401, keyRequired);
  let answer;
  try {
    answer = JSON.parse(text);
  } catch {
    // An error of what stands between, or an answer that was cut off. It is not quoted: it may hold a password.
    throw new Refusal(response.ok ? 0 : response.status, response.ok ? 'the response could not be read' : response.statusText);
  }
  if (!response.ok) throw new Refusal(response.status, String(answer.message ?? response.statusText));
  return { answer, warnings: response.headers.get('Warning') ?? '' };
}

/** @param {string} path @param {object} [body] of a POST */
const ask = async (path, body) => (await request(path, body)).answer;

/** @param {string} namespace */
const credentials = (namespace) => `${group}/namespaces/${encodeURIComponent(namespace)}/credentials`;

/**
 * Presents an operation with a Gap finding as pending: the audit log of its time is incomplete, so its user is not known yet.
 * @param {Credential} credential @returns {Credential}
 */
function withGapsPending(credential) {
  const { history = [], findings = [] } = credential.status;
  const inGap = new Set(findings.filter((f) => f.type === 'Gap').map((f) => f.revision));
  const status = {
    ...credential.status,
    history: history.map((o) => (inGap.has(o.revision) ? { ...o, attribution: 'Pending' } : o)),
    findings: findings.filter((f) => f.type !== 'Unattributed' || !inGap.has(f.revision)),
  };
  return { ...credential, status };
}

/** @param {string} namespace @returns {Promise<Credential[]>} */
export const list = async (namespace) => (await ask(credentials(namespace))).items.map(withGapsPending);

/**
 * Requires cluster-wide list permission. The mint server leaves out the namespaces that it cannot read, and warns of each.
 * @returns {Promise<{ credentials: Credential[], omitted: string[] }>}
 */
export async function listAll() {
  const { answer, warnings } = await request(`${group}/credentials`);
  return { credentials: answer.items.map(withGapsPending), omitted: [...warnings.matchAll(/namespace (\S+) is not listed/g)].map((match) => match[1]) };
}

/** @param {string} namespace @param {string} name @returns {Promise<Credential>} */
export const get = (namespace, name) => ask(`${credentials(namespace)}/${encodeURIComponent(name)}`).then(withGapsPending);

/**
 * The AccountSets that are not ready, in one namespace or in all; undefined if they cannot be read.
 * @param {string} [namespace] @returns {Promise<UnreadySet[] | undefined>}
 */
export async function unreadySets(namespace) {
  /** @type {{ metadata: Credential['metadata'], status?: { conditions?: { type: string, status: string, message: string }[] } }[]} */
  let sets;
  try {
    sets = (await ask(`/apis/mintlog.github.io/v1alpha1/${namespace ? `namespaces/${encodeURIComponent(namespace)}/` : ''}accountsets`)).items;
  } catch (problem) {
    return problem instanceof Refusal && problem.code === 404 ? [] : undefined; // 404: the CRD is not installed
  }
  return sets.flatMap(({ metadata, status }) => {
    const ready = status?.conditions?.find((c) => c.type === 'Ready');
    return ready?.status === 'True' ? [] : [{ namespace: metadata.namespace, name: metadata.name, message: ready?.message ?? 'it has no status yet' }];
  });
}

/**
 * Asks once for a mint or a revoke of the credential as it was shown: whoever was faster wins, and so does the first of
 * two equal requests.
 * @param {'mint' | 'revoke'} verb
 * @param {Credential} shown
 * @returns {Promise<Answer>}
 */
export async function change(verb, shown) {
  const newest = shown.status.history?.[0];
  const { namespace, name, uid, resourceVersion } = shown.metadata;
  const answer = await ask(`${credentials(namespace)}/${encodeURIComponent(name)}/${verb}?fieldValidation=Strict`, {
    apiVersion: 'credentials.cozystack.io/v1alpha1',
    kind: verb === 'mint' ? 'CredentialMint' : 'CredentialRevoke',
    spec: { preconditions: newest ? { uid, id: newest.id } : { uid, resourceVersion } },
  });
  if (!answer.status?.id || (verb === 'mint' && !answer.status.password)) throw new Refusal(0, 'the response is incomplete');
  return answer.status;
}

/**
 * Whether the caller may mint or revoke.
 * @param {'mint' | 'revoke'} verb @param {string} namespace @param {string} name
 * @returns {Promise<boolean>}
 */
export async function may(verb, namespace, name) {
  const review = await ask('/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SelfSubjectAccessReview',
    spec: { resourceAttributes: { group: 'credentials.cozystack.io', resource: 'credentials', subresource: verb, verb: 'create', namespace, name } },
  });
  return review.status.allowed;
}

/** The caller's name, as the API server has it. @returns {Promise<string>} */
export async function whoAmI() {
  const review = await ask('/apis/authentication.k8s.io/v1/selfsubjectreviews', {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'SelfSubjectReview',
  });
  return review.status.userInfo.username;
}

/**
 * What the objects of a list say; nothing where there is no such list, or not for the caller.
 * @param {string} path @param {'name' | 'namespace'} field @returns {Promise<string[]>}
 */
const each = (path, field) => ask(path).then((answer) => answer.items.map((/** @type {Pick<Credential, 'metadata'>} */ item) => item.metadata[field])).catch(() => []);

/** @type {Promise<string[]> | undefined} */
let known;
/** @type {Promise<string[]> | undefined} */
let knownEnrolled;

/** The enrolled namespaces, if the caller may list RoleBindings. They are asked for once. */
export const enrolled = () => (knownEnrolled ??= Promise.all(
  ['mint', 'named'].map((name) => each(`/apis/rbac.authorization.k8s.io/v1/rolebindings?fieldSelector=metadata.name%3Dmintlog-${name}`, 'namespace')),
).then((lists) => [...new Set(lists.flat())]));

/**
 * The tenants that the caller may know of. Administrators may see where mintlog was let in. Others have Cozystack's list of
 * their own tenants, which come first, and Kubernetes' of all namespaces. They are asked for once.
 */
export const tenants = () => (known ??= Promise.all([
  enrolled(),
  each('/apis/core.cozystack.io/v1alpha1/tenantnamespaces', 'name'),
  each('/api/v1/namespaces', 'name'),
]).then(([names, ...all]) => (names.length > 0 ? names : [...new Set(all.flat())])));
