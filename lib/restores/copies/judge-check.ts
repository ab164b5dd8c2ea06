/** Judges one check of a guest inside its copy. */
import { keyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { parseRef } from '../../base/sites.ts'
import type { Check, CheckState } from '../../checks/types.ts'
import type { Inside, Owner } from '../../cluster/inside/types.ts'
import type { JobSite } from '../../job-steps/types.ts'
import { askInside, sendsSecrets } from '../../outages/evidence/ask-inside.ts'
import { isSameService, portsToAsk } from '../../outages/evidence/target.ts'
import type { Copy } from './store.ts'

export type Asking = {
  site: JobSite
  ssh: NonNullable<JobSite['ssh']>
  copy: Copy
  signal: AbortSignal
}

/** `isFinal`: systemd has given up. */
export type Fault = { text: string; isFinal?: boolean; isStarting?: boolean }

/** With `starts`, the service runs, but Jarvis has found no port on which to ask it. */
type Verdict = 'passes' | 'starts' | Fault

/** What a proxy answers for an application that is dead. */
const GATEWAY_ERRORS = [502, 503, 504]
const CLOSED: Fault = { text: 'its port is closed' }

export const namedOwner = ({ check: { unit, container }, owner }: CheckState): Owner | undefined =>
  unit || container ? owner : undefined

const stateOf = ({ kind, name }: Owner, { units, containers }: Inside): string | undefined =>
  (kind === 'unit' ? units : containers)?.find((one) => one.name === name)?.state

/** `port` replaces that of the check, and may speak another protocol. In a VM without curl or Perl, an open port must do. */
const askService = async (
  { ssh, copy, signal }: Asking,
  check: Check,
  address: string | undefined,
  port?: number,
): Promise<Verdict> => {
  const question = { check, port, address, limitS: Math.min(check.timeoutSeconds, 10) }
  const answer = await askInside({ ssh, guest: copy, signal }, question)
  if (answer === 'no-program') return 'passes'
  const { is, status = 0 } = answer ?? {}
  if (is === 'passes' || is === 'slow') return 'passes'
  if (is === 'no-keyword') return { text: 'keyword not found' }
  if (is === 'broken' && port) return 'starts'
  if (is !== 'error') return { text: 'no answer' }
  if (check.protocol) return { text: 'not ready for clients', isStarting: true }
  if (sendsSecrets(check) && !GATEWAY_ERRORS.includes(status)) return 'passes'
  return { text: `HTTP ${status}`, isStarting: status === 503 }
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
): Promise<Verdict> => {
  const { site } = asking
  const { check } = state
  const ports = listOwnPorts(state, inside)
  if (check.type !== 'http' && !check.protocol && ports.length > 0) return 'passes'
  let verdict: Verdict =
    ports.length < listOwnPorts(state, site.insideOf(keyOf('guest', vmid))).length
      ? CLOSED
      : 'starts'
  for (const port of ports) {
    const answer = await askService(
      asking,
      check,
      site.addressOf(vmid),
      port === check.port ? undefined : port,
    )
    if (answer === 'passes') return answer
    if (answer !== 'starts') verdict = answer
  }
  return verdict
}

/**
 * A DNS server cannot resolve here, so it passes if it runs. Its port may stay closed: the copy gets no
 * address by DHCP, and dnsmasq waits for one.
 */
export const judgeCheck = async (
  asking: Asking,
  state: CheckState,
  inside: Inside,
): Promise<Verdict> => {
  const { check, owner, guestAddress } = state
  const named = namedOwner(state)
  const protocol = check.type === 'dns' ? 'udp' : 'tcp'
  const isOpen = inside.ports.some((one) => one.port === check.port && one.protocol === protocol)
  const isActive = owner !== undefined && /^(?:active|running)$/.test(stateOf(owner, inside) ?? '')
  if ((named || !isOpen) && owner && stateOf(owner, inside) === 'failed')
    return { text: `${nameOf(owner.name)} has failed`, isFinal: true }
  if (named && !isActive) return { text: `${nameOf(named.name)} does not run` }
  if (check.type === 'dns' && isActive) return 'passes'
  const vmid = Number(parseRef(check.guest ?? '').name)
  const isDirect = check.host === (asking.site.addressOf(vmid) ?? guestAddress)
  if (named && !isDirect) return askOwnPorts(asking, state, inside, vmid)
  if (!isOpen) return CLOSED
  return check.type === 'http' || check.protocol ? askService(asking, check, check.host) : 'passes'
}
