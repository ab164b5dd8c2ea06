/** Guesses what a failing service needs, because owners rarely write `dependsOn`. A guess only delays a restart. Pure. */

import { minutes, seconds } from '../../../base/clock.ts'
import { harmless } from '../../../base/sanitize.ts'
import { machineOf } from '../../../cluster/checks/define.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { type MachineState, nameMachine } from '../../../cluster/state/machines.ts'
import { type Diagnosis, listDiagnoses } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { guestOf, ownObjectOf } from './failing-checks.ts'
import { proxySiteOf } from './need-states.ts'
import { listUsedPorts } from './needed.ts'
import { isSameService, parentIn, serviceOf } from './target.ts'
import type { OutageEvidence } from './types.ts'

/** Checks that run once a minute see one outage within this time. */
const TOGETHER_MS = minutes(2)
/** A client may go on for this long after its server has gone, until it needs that server again. */
const UNAWARE_MS = minutes(10)

/** Something that the service may need. `since`: when it went down, or else when it came back (ms). */
type Candidate = { name: string; isDown: boolean; since: number }

/** A guest to whose `ports` the guest of the service has been connected. */
type Server = { guest: MachineState; ports: number[] }

const listServers = (client: MachineState, scene: OutageScene): Server[] =>
  scene.snapshot.guests
    .filter((guest) => guest !== client)
    .map((guest) => ({ guest, ports: listUsedPorts(machineKey(client), machineKey(guest), scene) }))
    .filter(({ ports }) => ports.length > 0)

/** The connections of a proxy lead to the applications of all its sites, so a site goes by its upstream. */
const listServersOf = (state: CheckState, scene: OutageScene): Server[] => {
  const guest = guestOf(state, scene)
  const { machine, upstream, isShared } = proxySiteOf(state, scene) ?? {}
  const own =
    machine && upstream && machine !== guest ? [{ guest: machine, ports: [upstream.port] }] : []
  return guest && !isShared ? [...own, ...listServers(guest, scene)] : own
}

/** Judges a server by its guest, which also works if it has no check. */
const judgeServer = (
  { guest, ports }: Server,
  state: CheckState,
  scene: OutageScene,
): Candidate[] => {
  const name = nameMachine(guest)
  if (guest.condition !== 'running')
    return guest.since > state.since - UNAWARE_MS
      ? [{ name, isDown: true, since: guest.since }]
      : []
  const inside = scene.inside?.(machineKey(guest))
  const isClosed = (port: number): boolean => !inside?.ports.some((one) => one.port === port)
  if (inside && !inside.isFromAgent && inside.at > state.since && ports.every(isClosed))
    return [{ name, isDown: true, since: state.since }]
  const bootedAt = scene.now - seconds(guest.uptime ?? Number.POSITIVE_INFINITY)
  return bootedAt > state.since ? [{ name, isDown: false, since: guest.since }] : []
}

/** An application rarely needs another one, but it may need a database, a resolver or a host outside. */
const isBackEnd = ({ check }: CheckState): boolean =>
  check.type !== 'http' || machineOf(check) === undefined

const judgeCheck = (
  other: CheckState,
  state: CheckState,
  { isParent, isConnected }: { isParent: boolean; isConnected: boolean },
): Candidate[] => {
  const { check, status, since, passedAt } = other
  const isOwn =
    machineOf(check) === machineOf(state.check) && isSameService(serviceOf(other), serviceOf(state))
  if (other === state || isOwn || check.type === 'push' || !other.hasPassed) return []
  if (!isParent && !isConnected && !isBackEnd(other)) return []
  const failedAt = status === 'down' ? since : (passedAt ?? 0)
  const earliest =
    state.since - (isConnected ? UNAWARE_MS : TOGETHER_MS + seconds(check.everySeconds))
  const hasFailedWithIt =
    isParent || (failedAt >= earliest && failedAt <= state.since + TOGETHER_MS)
  const isBack = status === 'up' && passedAt !== undefined && since > state.since
  // A database that failed later has not caused the outage, but it may have kept a restart from ending it.
  const wasDownMeanwhile = isBack && machineOf(check) !== undefined && failedAt > state.since
  if (!(hasFailedWithIt || wasDownMeanwhile) || !(status === 'down' || isBack)) return []
  return [{ name: harmless(check.name), isDown: status === 'down', since }]
}

const findLastDiagnosis = (state: CheckState, scene: OutageScene): Diagnosis | undefined =>
  (scene.openOn?.('check.down', ownObjectOf(state)) ?? [])
    .flatMap(listDiagnoses)
    .find(({ service }) => isSameService(service, serviceOf(state)))

export const guessNeeds = (
  state: CheckState,
  scene: OutageScene,
): Pick<OutageEvidence, 'suspectedNeed' | 'needBackAt'> => {
  const { checks = [] } = scene
  const servers = listServersOf(state, scene)
  const parent = parentIn(checks, state)
  const isConnected = ({ check }: CheckState): boolean =>
    servers.some(
      (one) => machineKey(one.guest) === machineOf(check) && one.ports.includes(check.port ?? 0),
    )
  const candidates = [
    ...checks.flatMap((other) =>
      judgeCheck(other, state, { isParent: other === parent, isConnected: isConnected(other) }),
    ),
    ...servers.flatMap((server) => judgeServer(server, state, scene)),
  ]
  const returns = candidates.filter(({ isDown }) => !isDown).map(({ since }) => since)
  const relief = scene.examinationOf?.(state.check.name)?.relief
  const suspectedNeed = candidates.find(({ isDown }) => isDown)?.name
  const before = findLastDiagnosis(state, scene)
  // The times of a check do not always show its return, as after a power cut.
  if (before?.suspectedNeed && !suspectedNeed) returns.push(scene.now)
  if (before?.needBackAt && before.needBackAt > state.since) returns.push(before.needBackAt)
  return { suspectedNeed, needBackAt: Math.max(relief?.at ?? 0, ...returns) || undefined }
}
