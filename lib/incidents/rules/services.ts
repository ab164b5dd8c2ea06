/** What runs on the nodes beside guests: services, Docker, clocks. */

import { duration } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { about, isKnownOn, nodeFactRule } from '../fact-rules.ts'
import { onlineNodes, realGuestsOn, seesNode } from '../scene.ts'
import type { Rule, Scene } from '../types.ts'

/** Commands tell of every unit; without SSH the API tells at least of those that Proxmox needs. */
const failedOn = ({ probes }: Scene, node: string): string[] => {
  const units = probes.node('failedUnits', node)
  if (units.isKnown) return units.value
  const services = probes.node('failedServices', node)
  return services.isKnown ? services.value : []
}

const failed: Rule = {
  kind: 'service.failed',
  find: (scene) =>
    onlineNodes(scene).flatMap((node) =>
      failedOn(scene, node.name).map((unit) =>
        about(node, {
          says: `has a service that failed (${nameOf(unit)})`,
          evidence: [{ label: 'Service', value: nameOf(unit) }],
          nextStep: `See why, then start it again: systemctl status ${nameOf(unit)}`,
          detail: nameOf(unit),
        }),
      ),
    ),
  sees: (scene, object) =>
    seesNode(scene, object) &&
    (isKnownOn(scene, 'failedUnits', object) || isKnownOn(scene, 'failedServices', object)),
}

const sambaErrors = nodeFactRule('samba.errors', 'samba', ({ errors }) =>
  errors === 0
    ? []
    : [
        {
          says: 'has errors of Samba in its log',
          severity: 'info',
          evidence: [{ label: 'Today', value: String(errors) }],
          nextStep: 'Read /var/log/samba/log.smbd on it.',
        },
      ],
)

const dockerBridges = nodeFactRule('docker.blocks', 'dockerBlocksGuests', (blocks, node, scene) =>
  blocks
    ? [
        {
          says: 'runs Docker, which blocks the network of its guests',
          severity: realGuestsOn(scene, node.name).length > 0 ? 'crit' : 'warn',
          evidence: [{ label: 'Policy for forwarded packets', value: 'DROP' }],
          nextStep:
            'Let them through: iptables -I DOCKER-USER -i vmbr0 -o vmbr0 -j ACCEPT. Better: run Docker in a virtual machine.',
        },
      ]
    : [],
)

const unhealthyContainers = ({ probes }: Scene) => {
  const read = probes.cluster('unhealthyContainers')
  return read.isKnown ? Object.entries(read.value) : []
}

const unhealthy: Rule = {
  kind: 'container.unhealthy',
  find: (scene) =>
    unhealthyContainers(scene).flatMap(([host, names]) =>
      names.map((name) => ({
        object: keyOf('container', host.toLowerCase(), name),
        name: `${nameOf(name)} on ${nameOf(host)}`,
        says: 'fails its health check',
        severity: 'warn',
        evidence: [{ label: 'Health', value: 'unhealthy' }],
        nextStep: `See why, then restart it: docker logs ${nameOf(name)}`,
      })),
    ),
  sees: (scene, object) =>
    unhealthyContainers(scene).some(([host]) =>
      object.startsWith(keyOf('container', host.toLowerCase(), '')),
    ),
}

const stuck = nodeFactRule('process.stuck', 'stuckProcesses', (counts) =>
  Object.entries(counts).map(([name, count]) => ({
    says:
      name === 'nfsd'
        ? 'has an NFS server that is stuck: its clients wait'
        : 'has processes that are stuck, because a disk or a share does not answer',
    severity: name === 'nfsd' ? 'crit' : 'warn',
    evidence: [{ label: name === 'other' ? 'Processes' : name, value: String(count) }],
    nextStep: 'Check its disks and shares. If they are well, only a restart of the node ends this.',
    detail: name,
  })),
)

/** Tokens, certificates and HA work with clocks that differ by a few seconds (ms). */
const SKEW_WARN = 10_000
const SKEW_CRIT = 300_000

/** If all nodes agree on another time, the clock of this machine is wrong. */
const clocks: Rule = {
  kind: 'clock.wrong',
  find(scene) {
    const read = onlineNodes(scene).flatMap((node) => {
      const clock = scene.probes.node('clockAhead', node.name)
      return clock.isKnown ? [{ node, ahead: clock.value }] : []
    })
    const wrong = read.filter(({ ahead }) => Math.abs(ahead) >= SKEW_WARN)
    const [first] = wrong
    const isOurs = wrong.length > 1 && wrong.length === read.length
    if (first && isOurs && wrong.every(({ ahead }) => isNear(ahead, first.ahead)))
      return [{ ...describeClock(-first.ahead), object: 'jarvis', name: 'The machine of Jarvis' }]
    return wrong.map(({ node, ahead }) => about(node, describeClock(ahead)))
  },
  sees: (scene, object) =>
    object === 'jarvis'
      ? onlineNodes(scene).some(({ name }) => scene.probes.node('clockAhead', name).isKnown)
      : seesNode(scene, object) && isKnownOn(scene, 'clockAhead', object),
}

const isNear = (a: number, b: number) => Math.abs(a - b) < SKEW_WARN

const describeClock = (ahead: number) => ({
  says: `has a clock that is ${duration(Math.abs(ahead) / 1000)} ${ahead > 0 ? 'ahead' : 'behind'}`,
  severity: Math.abs(ahead) >= SKEW_CRIT ? ('crit' as const) : ('warn' as const),
  evidence: [],
  nextStep: 'Let it follow a time server: timedatectl set-ntp true',
})

export const serviceRules: readonly Rule[] = [
  dockerBridges,
  stuck,
  failed,
  unhealthy,
  clocks,
  sambaErrors,
]
