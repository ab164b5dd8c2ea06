/** Runbooks for nodes: power, services, logs, clocks, certificates, devices. */
import { minutes } from '../../base/clock.ts'
import { parseKey } from '../../base/keys.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import type { Runbook, ToolStep } from '../types.ts'

const nodeOf = ({ object }: PresentProblem): string | undefined => {
  const { kind, ref } = parseKey(object)
  return kind === 'node' ? ref : undefined
}

/** One step on the node of the problem; `more` takes its detail, such as a unit or a card. */
const onNode =
  (tool: string, more: (detail: string) => Record<string, unknown> = () => ({})) =>
  (problem: PresentProblem): ToolStep[] | undefined => {
    const node = nodeOf(problem)
    return node === undefined
      ? undefined
      : [{ tool, args: { node, ...more(problem.detail ?? '') } }]
  }

export const wakeNode: Runbook = {
  name: 'wake-node',
  title: 'Wake it',
  when: 'A node is lost. Its guests are started elsewhere only by HA.',
  kinds: ['node.lost'],
  tools: ['wake_node'],
  steps: (problem, { snapshot, macOf }) => {
    const node = snapshot.nodes.find((n) => n.name === nodeOf(problem))
    return node && (node.mac ?? macOf?.(node.name))
      ? [{ tool: 'wake_node', args: { node: node.name } }]
      : undefined
  },
  overWithinMs: minutes(5),
}

export const restartStatistics: Runbook = {
  name: 'restart-pvestatd',
  title: 'Restart its statistics service',
  when: 'A node is in the cluster, but sends no readings.',
  kinds: ['node.silent'],
  tools: ['service_restart'],
  // A restart, because systemd calls one that hangs active.
  steps: onNode('service_restart', () => ({ service: 'pvestatd' })),
  overWithinMs: minutes(2),
}

export const startApi: Runbook = {
  name: 'start-api',
  title: 'Start its API',
  when: 'The API of a node does not answer, but SSH does.',
  kinds: ['node.api', 'cluster.unreachable'],
  tools: ['service_start'],
  steps: (problem, { snapshot: { cluster, nodes } }) => {
    // If no API answers, one is enough to see and repair the others.
    const any = nodes.find(({ name }) => name === cluster.entry) ?? nodes[0]
    const node = nodeOf(problem) ?? any?.name
    if (node === undefined || problem.cause !== 'unreachable') return undefined
    return ['pvedaemon', 'pveproxy'].map((service) => ({
      tool: 'service_start',
      args: { node, service },
    }))
  },
}

export const startService: Runbook = {
  name: 'start-service',
  title: 'Start the service',
  when: 'systemd reports a service as failed.',
  kinds: ['service.failed'],
  tools: ['service_start'],
  steps: onNode('service_start', (detail) => ({ service: detail.replace(/\.service$/, '') })),
}

export const trimLog: Runbook = {
  name: 'trim-log',
  title: 'Trim its log',
  when: 'The log of a node is too large.',
  kinds: ['node.log'],
  tools: ['journal_trim'],
  steps: onNode('journal_trim'),
}

export const setClock: Runbook = {
  name: 'set-clock',
  title: 'Set its clock',
  when: 'The clock of a node differs from the others by more than 10 s.',
  kinds: ['clock.wrong'],
  tools: ['time_sync'],
  steps: onNode('time_sync'),
}

export const renewCertificate: Runbook = {
  name: 'renew-certificate',
  title: 'Renew its certificate',
  when: 'A certificate ends soon, and was not renewed in time.',
  kinds: ['certificate.expiring'],
  tools: ['certificate_renew', 'certificate_restore'],
  steps: (problem) => {
    const tool = problem.says.startsWith('cannot renew') ? 'certificate_renew' : undefined
    if (tool) return onNode(tool)(problem)
    return problem.detail === 'pve-ssl.pem' ? onNode('certificate_restore')(problem) : undefined
  },
}

export const replaceKey: Runbook = {
  name: 'replace-certificate',
  title: 'Make a new certificate',
  when: 'A node cannot read the key of its certificate.',
  kinds: ['certificate.key'],
  tools: ['certificate_restore'],
  steps: (problem) => {
    const isUploaded = problem.evidence.some(({ value }) => value === 'pveproxy-ssl.key')
    const broken = isUploaded ? 'uploaded' : 'cluster'
    return onNode('certificate_restore', () => ({ broken }))(problem)
  },
}

const CARD_CURES = ['offload_off', 'link_reset']

export const relieveCard: Runbook = {
  name: 'relieve-network-card',
  title: 'Relieve its network card',
  when: 'A network card hangs, and its own counter says so too. Resets its link if it still sends nothing.',
  kinds: ['network.hangs'],
  tools: CARD_CURES,
  steps: (problem) => {
    const args = { node: nodeOf(problem), card: problem.detail }
    return args.node === undefined ? undefined : CARD_CURES.map((tool) => ({ tool, args }))
  },
}

export const openBridge: Runbook = {
  name: 'open-bridge',
  title: 'Let its guests through',
  when: 'Docker on a node blocks the network of its guests.',
  kinds: ['docker.blocks'],
  tools: ['bridge_allow'],
  steps: onNode('bridge_allow'),
}

export const resetUsb: Runbook = {
  name: 'reset-usb',
  title: 'Plug it in again by software',
  when: 'A USB disk has no device.',
  kinds: ['disk.hidden'],
  tools: ['usb_reset'],
  steps: onNode('usb_reset', (port) => ({ port })),
}

export const releaseShare: Runbook = {
  name: 'release-share',
  title: 'Release the share',
  when: 'A node mounts a folder of its own over the network, and it does not answer.',
  kinds: ['share.silent'],
  tools: ['share_release'],
  steps: (problem) =>
    problem.says.startsWith('mounts a folder of its own')
      ? onNode('share_release', (path) => ({ path }))(problem)
      : undefined,
}
