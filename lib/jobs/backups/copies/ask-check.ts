/** Puts the question of one check of a guest to its copy, from inside. */
import { keyOf } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { parseRef } from '../../../base/sites.ts'
import type { Check, CheckState } from '../../../cluster/checks/types.ts'
import type { Inside, ServiceOwner } from '../../../cluster/inside/types.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import { askInside } from '../../../incidents/diagnosis/evidence/ask-inside.ts'
import { isSameService, portsToAsk } from '../../../incidents/diagnosis/evidence/target.ts'
import type { JobSite } from '../../steps/types.ts'
import type { Copy } from './store.ts'

type Asking = {
  site: JobSite
  ssh: NonNullable<JobSite['ssh']>
  copy: Copy
  signal: AbortSignal
}

type CopyFault = { text: string; kind?: 'final'; status?: number }

/** With `starts`, the service runs, but Jarvis could not put the question of its check to it. */
type Answer = 'passes' | 'starts' | CopyFault

/** A proxy answers with these if it cannot reach the application. */
const GATEWAY_ERRORS = [502, 503, 504]
const CLOSED: CopyFault = { text: 'its port is closed' }

export const namedOwner = ({
  check: { unit, container },
  owner,
}: CheckState): ServiceOwner | undefined => (unit || container ? owner : undefined)

const stateOf = ({ kind, name }: ServiceOwner, { units, containers }: Inside): string | undefined =>
  (kind === 'unit' ? units : containers)?.find((one) => one.name === name)?.state

const describeWrongPage = ({ json, invertKeyword }: Check): string => {
  if (json !== undefined) return 'its page is not what the check expects'
  return invertKeyword ? 'unwanted keyword found' : 'keyword not found'
}

/** `port` replaces that of the check. It may serve something else, so only a server error fails there. */
const askService = async (
  { ssh, copy, signal }: Asking,
  check: Check,
  address: string | undefined,
  port?: number,
): Promise<Answer> => {
  if (check.lacksSecrets) return 'starts'
  const question = { check, port, address, limitS: check.timeoutSeconds, isExact: true }
  const answer = await askInside({ ssh, guest: copy, signal }, question)
  if (answer === 'no-program') return 'starts'
  const { is, status = 0 } = answer ?? {}
  if (is === 'passes') return 'passes'
  const isOtherAnswer = is === 'broken' || is === 'no-keyword' || is === 'error'
  if (port && isOtherAnswer && status < 500) return 'starts'
  if (is === 'no-keyword') return { text: describeWrongPage(check) }
  if (is !== 'error') return { text: 'no answer' }
  if (!check.protocol) return { text: `HTTP ${status}`, status }
  return { text: status === 503 ? 'not ready for clients' : 'refuses writes', status }
}

const listOwnPorts = (state: CheckState, inside: Inside | undefined): number[] =>
  inside
    ? portsToAsk(state, inside).filter((port) =>
        inside.ports.some((one) => one.port === port && isSameService(one.owner, state.owner)),
      )
    : []

/** Asks the service of a check that goes through a proxy. The original shows how many ports it should open. */
const askOwnPorts = async (
  asking: Asking,
  state: CheckState,
  inside: Inside,
  vmid: number,
): Promise<Answer> => {
  const { site } = asking
  const { check } = state
  const ports = listOwnPorts(state, inside)
  if (check.type !== 'http' && !check.protocol && ports.length > 0) return 'passes'
  let answer: Answer =
    ports.length < listOwnPorts(state, site.insideOf(keyOf('guest', vmid))).length
      ? CLOSED
      : 'starts'
  for (const port of ports) {
    const own = await askService(
      asking,
      check,
      site.addressOf(vmid),
      port === check.port ? undefined : port,
    )
    // Its other ports, such as one for metrics, may work although the application does not.
    if (typeof own !== 'string' && (own.status ?? 0) >= 500) return own
    if (own !== 'starts' && answer !== 'passes') answer = own
  }
  return answer
}

const LOOPBACK = /^(?:localhost$|127\.)/

/**
 * Recognises the check of a proxy's site whose application runs on another machine, which a copy cannot reach.
 * Answers for the original guest, and with false in doubt.
 */
const isRemoteSite = async (site: JobSite, vmid: Vmid, { http }: Check): Promise<boolean> => {
  if (!http) return false
  const served = await site.readVirtualHosts(vmid)
  const upstream = served.find(({ name }) => name === new URL(http).hostname)?.upstream
  if (!upstream || LOOPBACK.test(upstream.host) || upstream.host === site.addressOf(vmid))
    return false
  const { guests } = site.cluster.snapshot()
  if (guests.some((guest) => site.addressOf(guest.vmid) === upstream.host)) return true
  // A name may be the guest's own, or that of a Docker container whose port is not published.
  const inside = site.insideOf(keyOf('guest', vmid))
  return (
    site.hasDocker(vmid) === false &&
    inside?.ports.some(({ port }) => port === upstream.port) === false
  )
}

/**
 * A DNS server cannot resolve here, so it passes if it runs. Its port may stay closed: the copy gets no
 * address by DHCP, and dnsmasq waits for one.
 */
export const askCheck = async (
  asking: Asking,
  state: CheckState,
  inside: Inside,
): Promise<Answer> => {
  const { check, owner, guestAddress } = state
  const named = namedOwner(state)
  const protocol = check.type === 'dns' ? 'udp' : 'tcp'
  const isOpen = inside.ports.some((one) => one.port === check.port && one.protocol === protocol)
  const isActive = owner !== undefined && /^(?:active|running)$/.test(stateOf(owner, inside) ?? '')
  if ((named || !isOpen) && owner && stateOf(owner, inside) === 'failed')
    return { text: `${nameOf(owner.name)} has failed`, kind: 'final' }
  if (named && !isActive) return { text: `${nameOf(named.name)} does not run` }
  if (check.type === 'dns' && isActive) return 'passes'
  const vmid = Number(parseRef(check.guest ?? '').name)
  const isDirect = check.host === (asking.site.addressOf(vmid) ?? guestAddress)
  if (named && !isDirect) return askOwnPorts(asking, state, inside, vmid)
  if (!isOpen) return CLOSED
  if (check.type !== 'http' && !check.protocol) return 'passes'
  const answer = await askService(asking, check, check.host)
  const isCutOff = typeof answer !== 'string' && GATEWAY_ERRORS.includes(answer.status ?? 0)
  return isCutOff && (await isRemoteSite(asking.site, vmid, check)) ? 'starts' : answer
}
