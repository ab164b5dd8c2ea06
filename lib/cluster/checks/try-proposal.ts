/** Turns an accepted proposal into a check that fails where a real client would, even if it fails now. */
import { isIPv6 } from 'node:net'
import { type CheckDefinition, checkShape } from '../../base/config/checks.ts'
import type { VirtualHost } from '../inside/virtual-hosts.ts'
import { checkOf } from './define.ts'
import { isNodeExporter } from './names.ts'
import { isOfProxy, NOT_FOUND } from './not-found.ts'
import { type CheckProposal, HTTPS_PORTS, mayBeHttp } from './proposals.ts'
import { guessProtocol, TLS_PORTS } from './protocols.ts'
import { REDIRECTS } from './run/redirects.ts'
import type { Check, CheckResult, CheckState, ResultCode, RunCheck } from './types.ts'

type Question = Partial<CheckDefinition>
type Ask = (question: Question) => Promise<CheckResult>

const TRY_S = 3
/** With these results, the server has answered in the protocol of the question. */
const SPOKEN: readonly ResultCode[] = ['ok', 'status', 'server-error']
/** Its zone exists for good (RFC 2606). */
const OUTSIDE_NAME = 'example.com'

/** A proxy answers 404 for a site whose route or container is gone. On a port, it means only that `/` is no page. */
const mayAccept = ({ connectTo }: Question, status: number): boolean =>
  !connectTo || status !== NOT_FOUND

/** A page that asks for a login, or refuses Jarvis, shows that its service answers. */
const acceptStatus = (question: Question, { code, status }: CheckResult): Question =>
  code === 'status' && status && mayAccept(question, status)
    ? { ...question, status: [200, status] }
    : question

/** Verifies a certificate that is valid now. Any other still has to be renewed in time. */
const chooseTrust = async (question: Question, ask: Ask): Promise<Question> => {
  const { code, certificate } = await ask(question)
  return certificate && code !== 'certificate' ? question : { ...question, anyIssuer: true }
}

const tryResolver = async (server: string, ask: Ask): Promise<Question | undefined> => {
  const passes = async (question: Question) => (await ask(question)).code === 'ok'
  const outside = { dns: OUTSIDE_NAME, server }
  const uncached = { ...outside, uncached: true }
  // A server without an upstream may deny every name, so the name itself has to resolve too.
  if (await passes(outside)) return (await passes(uncached)) ? uncached : outside
  const local = { dns: 'localhost', server }
  return (await passes(local)) ? local : undefined
}

/** Finds the scheme in which a port answers, whatever its status. */
const tryPage = async (
  host: string,
  port: number,
  ask: Ask,
): Promise<[Question, CheckResult] | undefined> => {
  const secure = { http: `https://${host}:${port}/` }
  const overTls = await ask({ ...secure, insecure: true })
  if (overTls.status || overTls.certificate) return [await chooseTrust(secure, ask), overTls]
  if (HTTPS_PORTS.includes(port)) return undefined
  const plain = { http: `http://${host}:${port}/` }
  const result = await ask(plain)
  // Go, nginx and Apache answer plain HTTP on a TLS port with a 400 that names HTTPS.
  const wantsTls =
    result.status === 400 &&
    (await ask({ ...plain, status: [400], keyword: 'HTTPS' })).code === 'ok'
  return wantsTls ? undefined : [plain, result]
}

/** A site that is down now gets its check all the same. */
const trySite = async (
  { address: connectTo, port }: CheckProposal,
  { name, ports }: VirtualHost,
  ask: Ask,
): Promise<Question> => {
  let question: Question | undefined
  for (const one of ports) {
    const found = await tryPage(name, one, (page) => ask({ ...page, connectTo }))
    if (!found) continue
    // Traefik answers 404 on a port where the site has no router, and when its container is gone.
    const isServed = found[1].status !== NOT_FOUND
    if (!question || (isServed && found[1].status))
      question = acceptStatus({ ...found[0], connectTo }, found[1])
    if (isServed) break
  }
  question ??= { http: `https://${name}:${port}/`, anyIssuer: true }
  return { ...question, http: new URL(question.http!).href, connectTo }
}

type Listener = Pick<CheckProposal, 'address' | 'port' | 'owner'>

const tryPort = async ({ address, port, owner }: Listener, ask: Ask): Promise<Question> => {
  const host = isIPv6(address) ? `[${address}]` : address
  const open = { tcp: `${host}:${port}` }
  if (port === 53) return (await tryResolver(address, ask)) ?? open
  const protocol = guessProtocol(port, owner)
  if (protocol) {
    const { code } = await ask({ ...open, protocol, timeoutSeconds: 10 })
    if (SPOKEN.includes(code)) return { ...open, protocol }
  }
  if (TLS_PORTS.includes(port)) {
    const secure = { certificate: open.tcp, anyIssuer: true }
    if ((await ask(secure)).certificate) return secure
  }
  // A printer on the exporter's port would print the request.
  if (!mayBeHttp({ port }) && !isNodeExporter(owner)) return open
  const found = await tryPage(host, port, ask)
  if (!found) return open
  const [page, result] = found
  if (SPOKEN.includes(result.code) || result.code === 'redirects') return acceptStatus(page, result)
  if (result.code === 'timeout') return open
  // The redirect to a portal, or to a name that Jarvis cannot reach, is itself an answer of the service.
  const unfollowed = { ...page, status: [200, ...REDIRECTS] }
  const { code, certificate } = await ask(unfollowed)
  return code === 'ok' || (code === 'certificate' && certificate) ? unfollowed : open
}

const askAs =
  ({ name, guest }: Pick<Check, 'name' | 'guest'>, run: RunCheck): Ask =>
  (question) =>
    run(checkOf({ name, guest, everySeconds: 60, timeoutSeconds: TRY_S, ...question }, 'added'))

const findQuestion = (proposal: CheckProposal, run: RunCheck): Promise<Question> => {
  const { site } = proposal
  const ask = askAs(proposal, run)
  return site ? trySite(proposal, site, ask) : tryPort(proposal, ask)
}

/** Each second of this interval adds half a second to an outage. At 30 s, an idle server misses its target for CPU time. */
export const PROPOSED_EVERY_S = 40

export const definitionFor = async (
  proposal: CheckProposal,
  run: RunCheck,
): Promise<CheckDefinition> => {
  const { name, guest, node } = proposal
  return {
    name,
    ...(node ? { node } : { guest }),
    everySeconds: PROPOSED_EVERY_S,
    timeoutSeconds: 10,
    ...(await findQuestion(proposal, run)),
  }
}

const isTelling = ({ protocol, http, certificate, uncached }: Question): boolean =>
  Boolean(protocol ?? http ?? certificate ?? uncached)

/** Gives a stored check its node, or replaces only what it asks. Returns undefined if its server does not answer the better question. */
export const improveCheck = async (
  check: Check,
  proposal: CheckProposal,
  run: RunCheck,
): Promise<CheckDefinition | undefined> => {
  const { type, host, port, origin, lacksSecrets, ...definition } = check
  if (proposal.node && !check.node) return { ...definition, node: proposal.node }
  if (check.insecure && check.http?.startsWith('https:'))
    return correctPage(definition, undefined, askAs(check, run))
  const { tcp, http, dns, status, insecure, ...settings } = definition
  const question = await findQuestion(proposal, run)
  const isBetter = isTelling(question) || type === 'http'
  return isBetter ? checkShape.safeParse({ ...settings, ...question }).data : undefined
}

/** The 404 of a proxy, and any 5xx, show nothing about the service in its working state. */
export const showsService = (state: CheckState, { code, status }: CheckResult): boolean =>
  code === 'ok' ||
  (code === 'status' && status !== undefined && !(status === NOT_FOUND && isOfProxy(state)))

/** Its port has a page after all, so a 404 means that this page is gone. */
export const requirePage = (check: Check): CheckDefinition => {
  const { type, host, port, origin, lacksSecrets, status = [], ...definition } = check
  const accepted = status.filter((one) => one !== NOT_FOUND)
  return accepted.some((one) => one !== 200) ? { ...definition, status: accepted } : definition
}

const correctPage = async (
  definition: CheckDefinition,
  result: CheckResult | undefined,
  ask: Ask,
): Promise<CheckDefinition> => {
  const { insecure, anyIssuer, status = [], ...kept } = definition
  const accepted = status.filter((one) => mayAccept(kept, one))
  const page: Question = accepted.some((one) => one !== 200) ? { ...kept, status: accepted } : kept
  const trusted = insecure || anyIssuer ? await chooseTrust(page, ask) : page
  return { ...kept, ...(result ? acceptStatus(trusted, result) : trusted) }
}

/**
 * Chooses the question of a proposed check once more, after `result` has shown that its service answers.
 * It may have been proposed while the service was down. A check that has passed only gets stricter.
 */
export const correctProposed = async (
  { check, owner, hasPassed }: CheckState,
  result: CheckResult,
  run: RunCheck,
): Promise<CheckDefinition> => {
  const { type, host = '', port = 0, origin, lacksSecrets, ...definition } = check
  const ask = askAs(check, run)
  if (type === 'http') return correctPage(definition, hasPassed ? undefined : result, ask)
  if (isTelling(definition) || (type === 'dns' && check.dns !== 'localhost')) return definition
  const { tcp, dns, server, ...settings } = definition
  const question = await tryPort({ address: host, port, owner: owner?.name }, ask)
  return isTelling(question) ? { ...settings, ...question } : definition
}
