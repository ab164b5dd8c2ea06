/** Docker containers in guests that have worked and no longer do. A job that has ended cleanly stays quiet. */

import { minutes } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { type ContainerFault, faultOf, isMissed } from '../../../cluster/inside/faults.ts'
import { hasSupervisor, isPlumbing } from '../../../cluster/inside/home-assistant.ts'
import type { GuestContainer } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { MachineState } from '../../../cluster/state/machines.ts'
import { listDependents } from '../../diagnosis/evidence/collect.ts'
import { recordUnchecked } from '../../diagnosis/outages.ts'
import { meaningOf } from '../../diagnosis/reasons.ts'
import type { Outage } from '../../diagnosis/record.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import { nameKind } from '../../diagnosis/service-kinds.ts'
import { explainSilence } from '../../diagnosis/supervisor.ts'
import { rebootGuest } from '../../repairs/guest.ts'
import { listSteps } from '../../repairs/sequences.ts'
import { startContainer } from '../../repairs/service.ts'
import { restartSupervisor } from '../../repairs/supervisor.ts'
import { failure, lasting, subject } from '../define.ts'
import { explainUnchecked, nameUnchecked, wordUnchecked } from '../explain-outage.ts'
import {
  allowRepair,
  CONFIRMED,
  enter,
  insideRule,
  type Judge,
  limitedRule,
  type Repeated,
} from '../inside-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import type { Assessment, Scene } from '../types.ts'
import { exitCodeLine, pageLine } from '../words.ts'

const KIND = 'guest.docker-down'

const WORDS: Record<ContainerFault, { says: string; advice: string }> = {
  crashed: { says: 'has crashed', advice: 'Read its log, then start it or remove it.' },
  'out-of-memory': {
    says: 'was killed for lack of memory',
    advice: 'Raise its memory limit or that of its guest, then start it.',
  },
  'not-startable': {
    says: 'Docker cannot start',
    advice: "Read Docker's error at the end of its log, remove the cause, then start it.",
  },
  'not-back': {
    says: 'has not come back after a restart',
    advice: 'Start it. With the restart policy unless-stopped, Docker does that itself.',
  },
}

const ended = (container: GuestContainer, fault: ContainerFault, outage: Outage): Assessment => ({
  says: `has a Docker container that ${WORDS[fault].says} (${nameOf(container.name)})`,
  evidence: [
    fault === 'not-back' && !container.end?.hasPolicy
      ? {
          label: 'Restart policy',
          value: 'it does not start the container after a boot',
          sentence: 'Its restart policy does not start it after a boot.',
        }
      : exitCodeLine(String(container.exitCode)),
  ],
  words: wordUnchecked(
    outage,
    `${nameUnchecked(outage)} ${fault === 'not-startable' ? 'does not start' : WORDS[fault].says}`,
  ),
  nextStep: WORDS[fault].advice,
  detail: container.name,
  cause: fault,
})

/** A migration of its database makes it unhealthy too, so only a person restarts it. */
const unhealthy = ({ name }: GuestContainer, outage: Outage): Assessment => ({
  says: `has a Docker container that fails its health check (${nameOf(name)})`,
  evidence: [pageLine('Health', 'unhealthy')],
  words: { headline: `${nameUnchecked(outage)} fails its health check` },
  nextStep: meaningOf('unhealthy').advice,
  detail: name,
  cause: 'unhealthy',
  mayRepair: false,
})

/** `container.unhealthy` reports those. */
const isOnHost = ({ id }: GuestContainer, { probes }: Scene): boolean => {
  const hosts = probes.cluster('hostContainers')
  return hosts.isKnown && Object.values(hosts.value).some((all) => all.some((one) => one.id === id))
}

/** A loop that has ended in a crash is not resolved. */
export const isToldAsLoop = (
  container: GuestContainer,
  guest: MachineState,
  scene: Scene,
): boolean =>
  container.isLooping === true ||
  (faultOf(container) !== undefined &&
    isOpen(scene, nameKind('loop', guest), machineKey(guest), container.name))

const judgeEach: Judge = (inside, guest, scene) =>
  (inside.containers ?? []).flatMap((container): Assessment | [] => {
    const { name, state, isLooping } = container
    const outage = recordUnchecked({ kind: 'container', name }, inside, guest, scene)
    if (!outage) return []
    const fault = faultOf(container)
    // After its own restart, Jarvis no longer knows that the container has run.
    if (
      fault &&
      (isMissed(container) || isOpen(scene, nameKind('container', guest), machineKey(guest), name))
    ) {
      return { ...ended(container, fault, outage), outage, mayRepair: allowRepair(outage, scene) }
    }
    const { reason, service } = outage.diagnoses[0]!
    const isMissedServer = reason === 'ended' && Boolean(container.end?.ports.length)
    const isWanted = isMissedServer || listDependents(service!, guest, scene).length > 0
    // A crash that has become a loop is not resolved.
    if (isLooping && !isOpen(scene, nameKind('container', guest), machineKey(guest), name))
      return []
    if (!isLooping && state !== 'running' && !isWanted) return []
    // With this cause, the problem also counts while the check of its container passes.
    if (reason === 'recovery-mode' || reason === 'safe-mode')
      return {
        ...explainUnchecked(outage, scene),
        cause: 'unhealthy',
        severity: reason === 'safe-mode' ? 'warn' : 'crit',
      }
    if (reason !== 'unhealthy') return explainUnchecked(outage, scene)
    return isOnHost(container, scene) ? [] : { ...unhealthy(container, outage), outage }
  })

/** The Supervisor of Home Assistant decides what runs after a boot, and only it may change a container. */
const judge: Judge = (inside, guest, scene) => {
  const found = judgeEach(inside, guest, scene)
  if (!hasSupervisor(inside.containers)) return found
  return found
    .filter(({ cause }) => cause !== 'not-back')
    .filter(({ detail = '' }) => !isPlumbing({ kind: 'container', name: detail }, inside))
}

const judgeSupervisor: Judge = (inside) =>
  inside.supervisor?.isSilent
    ? [
        {
          says: 'has a Supervisor that does not answer',
          words: {
            headline: 'The Supervisor of Home Assistant in {name} does not answer',
            why: ['Without it, Jarvis cannot restart Home Assistant or its add-ons.'],
          },
          evidence: [],
          cause: explainSilence(inside),
          nextStep: 'Read its log, and reboot the guest if it does not come back.',
        },
      ]
    : []

const supervisorCommands: Reasoned = (target) => ({
  why: 'The Supervisor may be in the middle of an update or a restore.',
  commands: [['Read its log', `${enter(target)} docker logs --tail 100 hassio_supervisor`]],
  tab: 'guest/console',
})

export const DOWN_CONTAINERS: Repeated = {
  kind: KIND,
  parts: ['containers'],
  plural: 'Docker containers that do not work',
  judge,
}

const containerCommands: ManualFor = (target) => ({
  commands: [
    ['Read its log', `${enter(target)} ${sh`docker logs --tail 100 ${target.detail}`}`],
    ['Start it anew', `${enter(target)} ${sh`docker restart ${target.detail}`}`],
  ],
  tab: 'guest/console',
})

export const containerProblems = subject({
  [KIND]: failure('Docker container in a guest down', limitedRule(DOWN_CONTAINERS), CONFIRMED, {
    recovery: (detail) => `${detail} in {name} no longer fails`,
    repair: startContainer,
    sequence: listSteps('container'),
    manual: containerCommands,
  }),
  'guest.supervisor-silent': failure(
    'Supervisor of Home Assistant not answering',
    insideRule(['containers'], judgeSupervisor),
    lasting(minutes(15), minutes(2)),
    {
      recovery: () => 'The Supervisor in {name} answers again',
      repair: restartSupervisor,
      sequence: [restartSupervisor, rebootGuest],
      manual: supervisorCommands,
    },
  ),
})
