/** What a look inside guests finds: failed units and Docker restart loops. */

import { count } from '../../../base/format.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import {
  downUnitsOf,
  failedUnits,
  findFailedNeed,
  hasNoSandbox,
} from '../../../cluster/inside/faults.ts'
import type { GuestContainer, GuestUnit } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { listDependents } from '../../diagnosis/evidence/collect.ts'
import { examinedIn } from '../../diagnosis/evidence/target.ts'
import { recordUnchecked } from '../../diagnosis/outages.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import { nameKind } from '../../diagnosis/service-kinds.ts'
import { lacksNesting } from '../../diagnosis/unchecked.ts'
import { listSteps } from '../../repairs/sequences.ts'
import { restartUnit } from '../../repairs/service.ts'
import { FACT, failure, subject } from '../define.ts'
import { explainUnchecked, nameUnchecked, wordUnchecked } from '../explain-outage.ts'
import {
  allowRepair,
  CONFIRMED,
  enter,
  inOrder,
  insideRule,
  type Judge,
  limitedRule,
  MAX_PER_GUEST,
  type Repeated,
} from '../inside-rules.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import type { Assessment } from '../types.ts'
import { exitCodeLine, pageLine } from '../words.ts'
import { DOWN_CONTAINERS, isToldAsLoop } from './inside-containers.ts'
import { FILE_SYSTEMS } from './inside-file-systems.ts'
import { MOUNTS } from './inside-mounts.ts'
import { READ_ONLY } from './inside-read-only.ts'

const MOST_NAMED = 20

export const namesOf = (names: readonly string[]): string => {
  const shown = names.slice(0, MOST_NAMED).map((name) => harmless(name))
  return (
    shown.join(', ') + (names.length > MOST_NAMED ? ` and ${names.length - MOST_NAMED} more` : '')
  )
}

const isOfSystemd = ({ name }: GuestUnit): boolean => name.startsWith('systemd-')

const ENABLE_NESTING =
  'Enable nesting under Options, Features in Proxmox, then reboot the container.'

const noNesting = insideRule(['units'], (inside, guest, scene) => {
  const units = failedUnits(inside, guest.kind).filter(
    (unit) => isOfSystemd(unit) && hasNoSandbox(unit),
  )
  if (units.length === 0 || !lacksNesting(guest, scene)) return []
  const codes = new Set(units.map(({ end }) => end?.status))
  return [
    {
      says: `needs the feature "nesting": ${count(units.length, 'service')} of systemd cannot start without it`,
      evidence: [
        { label: 'Services', value: namesOf(units.map(({ name }) => name)) },
        exitCodeLine([...codes].join(', ')),
      ],
      nextStep: ENABLE_NESTING,
    },
  ]
})

const endEvidence = ({ end }: GuestUnit) => {
  if (!end || end.result === 'loop' || end.result === 'ended') return []
  if (end.result === 'exit-code') return [exitCodeLine(String(end.status))]
  const isSignal = end.result === 'signal' || end.result === 'core-dump'
  return [
    isSignal
      ? {
          label: 'Signal',
          value: String(end.status),
          sentence: `It was ended by signal ${end.status}.`,
        }
      : { label: 'Result', value: end.result, sentence: `systemd reports "${end.result}".` },
  ]
}

const describeUnit = ({ state, end }: GuestUnit): { noun: string; state: string } => {
  if (state === 'activating') return { noun: 'service in a restart loop', state: 'keeps crashing' }
  if (end?.result === 'ended')
    return { noun: 'service that has ended by itself', state: 'has ended by itself' }
  if (end?.result === 'stopped')
    return { noun: 'service that should run, but is stopped', state: 'should run, but is stopped' }
  return {
    noun: 'failed service',
    state: end?.result === 'oom-kill' ? 'ran out of memory' : 'has failed',
  }
}

const judgeFailedUnits: Judge = (inside, guest, scene) =>
  failedUnits(inside, guest.kind).flatMap((unit): Assessment | [] => {
    const { name } = unit
    const needsNesting = hasNoSandbox(unit) && lacksNesting(guest, scene)
    const isListed = needsNesting && isOfSystemd(unit)
    if (isListed && !isOpen(scene, 'guest.unit-failed', machineKey(guest), name)) return []
    const outage = recordUnchecked({ kind: 'unit', name }, inside, guest, scene)!
    const { noun, state } = describeUnit(unit)
    return {
      says: `has a ${noun} (${nameOf(name)})`,
      words: wordUnchecked(outage, `${nameUnchecked(outage)} ${state}`),
      evidence: [pageLine('Service', nameOf(name)), ...endEvidence(unit)],
      nextStep: needsNesting
        ? `It could not set up its sandbox. ${ENABLE_NESTING}`
        : 'Read its log in the guest, then restart it.',
      detail: name,
      cause: inside.hasOpenRc ? 'openrc' : undefined,
      outage,
      mayRepair: allowRepair(outage, scene),
    }
  })

const judgeUnits: Judge = (inside, guest, scene) => {
  const failed = judgeFailedUnits(inside, guest, scene)
  if (!inside.examined) return failed
  const needed = (inside.servers ?? []).filter(
    (one) => one.kind === 'unit' && listDependents(one, guest, scene).length > 0,
  )
  const others = [...new Set([...(inside.units ?? []), ...needed].map(({ name }) => name))]
    .filter((name) => !downUnitsOf(inside).some((one) => one.name === name))
    .flatMap((name) => recordUnchecked({ kind: 'unit', name }, inside, guest, scene) ?? [])
  return [...failed, ...others.map((outage) => explainUnchecked(outage, scene))]
}

export const loopOf = ({ exitCode }: GuestContainer) => ({
  // Docker tells the code only while the container waits for its next start.
  evidence: exitCode === undefined ? [] : [exitCodeLine(String(exitCode))],
  nextStep: 'Read its log and remove the cause. A restart helps only after that.',
})

/** Containers that loop together are one problem: that of the container which the others need. */
const judgeContainers: Judge = (inside, guest, scene) => {
  const looping = (inside.containers ?? []).filter((one) => isToldAsLoop(one, guest, scene))
  const findCause = (container: GuestContainer): GuestContainer | undefined => {
    const need = findFailedNeed(container, inside)
    const hasOwnIncident = isOpen(scene, nameKind('loop', guest), machineKey(guest), container.name)
    return need?.isLooping && !findFailedNeed(need, inside) && !hasOwnIncident ? need : undefined
  }
  return looping
    .filter((container) => !findCause(container))
    .map((container) => {
      const { evidence, nextStep } = loopOf(container)
      const victims = looping.filter((one) => findCause(one) === container).map(({ name }) => name)
      if (victims.length > 0) evidence.push({ label: 'Fails with it', value: namesOf(victims) })
      const says = `has a Docker container in a restart loop (${nameOf(container.name)})`
      const outage = recordUnchecked(
        { kind: 'container', name: container.name },
        inside,
        guest,
        scene,
      )
      const words = wordUnchecked(outage!, `${nameUnchecked(outage!)} keeps crashing`)
      return { says, words, detail: container.name, evidence, nextStep, outage }
    })
}

/** A boot forgets that the job of a timer has failed, so only its next run can tell whether it works. */
const hasRunSinceBoot: NonNullable<Repeated['seesPart']> = (scene, object, name) => {
  const unit = examinedIn(scene.inside?.(object), { kind: 'unit', name })
  return !unit?.startsOnDemand || unit.startedAt !== undefined
}

const UNITS: Repeated = {
  seesPart: hasRunSinceBoot,
  kind: 'guest.unit-failed',
  parts: ['units'],
  plural: 'failed services',
  judge: judgeUnits,
}
const LOOPS: Repeated = {
  kind: 'guest.docker-loop',
  parts: ['containers'],
  plural: 'Docker containers in a restart loop',
  judge: judgeContainers,
}

export const failedUnitRule = limitedRule(UNITS)

const manyProblems = insideRule(['units', 'mounts', 'containers', 'fileSystems'], (...look) =>
  [UNITS, MOUNTS, LOOPS, DOWN_CONTAINERS, FILE_SYSTEMS, READ_ONLY].flatMap(
    (repeated): Assessment | [] => {
      const rest = inOrder(repeated)(...look).slice(MAX_PER_GUEST)
      if (rest.length === 0) return []
      return {
        says: `has more than ${MAX_PER_GUEST} ${repeated.plural}`,
        severity: rest.some(({ severity }) => severity === 'crit') ? 'crit' : 'warn',
        evidence: [
          { label: 'Also affected', value: namesOf(rest.map(({ detail = '' }) => detail)) },
        ],
        nextStep: 'Look for a common cause, such as a full disk or too little memory.',
        detail: repeated === DOWN_CONTAINERS ? 'down' : repeated.parts[0],
      }
    },
  ),
)

const unitCommands: ManualFor = (target) => {
  const inGuest = (line: string) => `${enter(target)} ${line}`
  if (target.problem.cause === 'openrc') {
    const name = target.detail.replace(/\.service$/, '')
    return {
      commands: [
        ['See why it failed', inGuest('tail -n 50 /var/log/messages')],
        ['Start it', inGuest(sh`rc-service ${name} restart`)],
        ['Or take it out of the runlevel', inGuest(sh`rc-update del ${name} default`)],
      ],
      tab: 'guest/console',
    }
  }
  return {
    commands: [
      ['See why it failed', inGuest(sh`journalctl --no-pager -n 50 -u ${target.detail}`)],
      ['Start it', inGuest(sh`systemctl restart ${target.detail}`)],
      ['Or clear its failed state', inGuest(sh`systemctl reset-failed ${target.detail}`)],
    ],
    tab: 'guest/console',
  }
}

export const loopCommands = (name: string, prefix = '') => ({
  why: 'Docker restarts it already, and it crashes again. Its log tells what to change.',
  commands: [
    ['Read its log', prefix + sh`docker logs --tail 100 ${name}`],
    ['Stop it until the cause is removed', prefix + sh`docker stop ${name}`],
  ] as const,
})

const loopInGuest: Reasoned = (target) => ({
  ...loopCommands(target.detail, `${enter(target)} `),
  tab: 'guest/console',
})

const enableNesting: Reasoned = ({ vmid }) => ({
  why: 'Nesting shows a container more of its node, and takes a reboot, so it is your choice.',
  commands: [
    ['See its features', sh`pct config ${vmid}`],
    ['Enable nesting; add the features that it has now', sh`pct set ${vmid} --features nesting=1`],
    ['Reboot it', sh`pct reboot ${vmid}`],
  ],
  tab: 'guest/options',
})

const findCommonCause: Reasoned = (target) => ({
  why: 'So many failures usually have one cause, which restarts do not remove.',
  commands: [
    ['List the failed services', `${enter(target)} systemctl --failed`],
    ['See the free space', `${enter(target)} df -h`],
    ['See the free memory', `${enter(target)} free -m`],
  ],
  tab: 'guest/console',
})

export const insideProblems = subject({
  'guest.no-nesting': failure('Container needs nesting', noNesting, FACT, {
    recovery: '{name} no longer lacks nesting',
    manual: enableNesting,
  }),
  'guest.unit-failed': failure('Service in a guest failed', failedUnitRule, FACT, {
    recovery: (detail) => `${detail} in {name} no longer fails`,
    repair: restartUnit,
    sequence: listSteps('unit'),
    manual: unitCommands,
  }),
  'guest.docker-loop': failure('Docker restart loop in a guest', limitedRule(LOOPS), CONFIRMED, {
    recovery: (detail) => `${detail} in {name} no longer crashes`,
    sequence: listSteps('loop'),
    manual: loopInGuest,
  }),
  'guest.many-problems': failure('Many problems in a guest', manyProblems, CONFIRMED, {
    manual: findCommonCause,
  }),
})
