/** The smallest ways back: one change after the other, and a stale lock file. */

import { basename } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { conjugate, type Phrase } from '../../base/action-names.ts'
import { minutes } from '../../base/clock.ts'
import { capitalised } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isLineOfMount } from '../../cluster/changes/baseline/comparisons.ts'
import { isInside, listDiagnoses, type Suspect } from '../diagnosis/record.ts'
import { listParts } from '../diagnosis/suspects/together.ts'
import { describePastCause, nameSmallestRevert, nameWayBack } from '../diagnosis/suspects/words.ts'
import type { Finding } from '../problems/types.ts'
import { type Repair, type RepairScene, toMachineArgs } from './repair.ts'

type WayBack = { args: Record<string, unknown>; phrase: Phrase; suspect?: Suspect }

/** With more equally likely files, one try for each would prolong the outage too much. */
const MOST_GUESSES = 2

const nameRemoval = (lines: readonly string[]): Phrase => {
  const [kind, name] = lines[0]!.split(' ')
  if (isLineOfMount(lines[0]!)) return [['remove', 'the new mount']]
  if (kind === 'unit') return [['stop', nameOf(name)]]
  if (kind === 'joined') return [['reconnect', `${nameOf(name)} to its network`]]
  return [['remove', lines.length > 1 ? 'the new rules' : 'the new rule']]
}

const listWaysBack = (problem: Finding, scene: RepairScene): WayBack[] => {
  const [{ flaw, service, reason } = {}] = listDiagnoses(problem)
  const own = toMachineArgs(problem.object)
  const toArgs = (
    chosen: readonly Suspect[],
    along: Suspect['liesBehind'] = [],
  ): WayBack['args'] => {
    const { machine, packages, canRevert, failedService } = chosen[0]!
    const args: WayBack['args'] = { ...toMachineArgs(machine) }
    const ofChosen = chosen.flatMap((one) => [...one.changes, ...(one.difference?.paths ?? [])])
    const parts = [...new Set([...along, ...ofChosen])]
    const paths = parts.filter((one) => typeof one === 'string')
    if (paths.length > 0) args.differences = paths
    if (paths.length < parts.length) args.changes = parts.filter((one) => typeof one === 'number')
    if (packages) args.packages = packages
    // A look does not list the unit of a Docker that is still starting.
    if (service && machine === problem.object && reason !== 'no-docker') args.service = service.name
    if (failedService) args.service = failedService
    if (!canRevert) args.backup = scene.guest?.workingBackup()?.volid
    return args
  }
  const isInBackup = ({ kind, machine }: Suspect): boolean =>
    kind === 'files' && machine === problem.object && scene.guest?.workingBackup() !== undefined
  const suspects = (scene.toRevert ?? [])
    .filter(isInside)
    .filter((one) => one.canRevert || isInBackup(one))
  const ways: WayBack[] = []
  for (const suspect of suspects) {
    const [{ smallest, movedData, runtime, migrated = [] }, args] = [suspect, toArgs([suspect])]
    if (smallest)
      ways.push({ args: { ...args, ...smallest }, phrase: nameSmallestRevert(smallest), suspect })
    const phrase = nameWayBack(suspect)
    if (runtime) {
      const changes = [...suspect.changes, ...runtime.changes]
      ways.push({ args: { ...args, changes, packages: runtime.packages }, phrase, suspect })
    }
    if (!movedData) ways.push({ args, phrase, suspect })
    if (migrated.length > 0)
      ways.push({
        args: { ...args, changes: [...suspect.changes, ...migrated] },
        phrase: [...phrase, ['revert', 'its settings']],
        suspect,
      })
  }
  const files = suspects
    .filter(({ kind, machine }) => kind === 'files' && machine === problem.object)
    .filter(({ canRevert, movedData }) => canRevert && !movedData)
  const revertTogether = (chosen: readonly Suspect[]): WayBack => ({
    args: toArgs(chosen),
    phrase: [['revert', `${chosen.length} changes together`]],
  })
  if (files.length > 1) ways.push(revertTogether(files))
  // A file that has been deleted comes back with its last edits.
  const loaded = files
    .filter(({ evidence }) => evidence === 'first-start')
    .map((one) =>
      one.how === 'deleted' ? { ...one, changes: (one.smallest ?? one).changes } : one,
    )
  if (loaded.length > MOST_GUESSES && suspects[0]?.evidence === 'first-start')
    ways.unshift(revertTogether(loaded))
  // Without the revert that has brought its error to light, the revert of a second fault would meet the first one.
  // That revert may also have caused the error, so only the likeliest pair comes first, and only if no version is likelier.
  const pairs = suspects
    .filter(({ liesBehind }) => liesBehind)
    .map(
      (one): WayBack => ({
        args: toArgs([one], one.liesBehind),
        phrase: [...nameWayBack({ ...one, smallest: undefined }), ['repeat', 'the earlier revert']],
      }),
    )
  const rival = suspects.find((one) => one.liesBehind || listParts(one).length === 0)
  if (rival?.liesBehind) ways.unshift(pairs.shift()!)
  ways.push(...pairs)
  const rules = problem.outage?.blockedBy ?? []
  if (rules.length > 0)
    ways.unshift({
      args: service ? { ...own, rules, service: service.name } : { ...own, rules },
      phrase: nameRemoval(rules),
    })
  const deleted = problem.outage?.deleted
  if (deleted)
    ways.push({
      args: { ...own, service: deleted, recreate: true },
      phrase: [['create', `${deleted} again`]],
    })
  if (flaw?.kind === 'stale-lock' && flaw.subject && service)
    ways.unshift({
      args: { ...own, lock: flaw.subject, service: service.name },
      phrase: [['set', `the lock file ${basename(flaw.subject)} aside`]],
    })
  return ways
}

/** The service that an outage names may change between two tries of the same revert. */
export const isSpent = (
  args: WayBack['args'],
  { spentSteps = [] }: Pick<RepairScene, 'spentSteps'>,
): boolean =>
  spentSteps.some(
    (step) =>
      step.tool === 'change_revert' &&
      (!args.recreate || step.args.service === args.service) &&
      ['changes', 'differences', 'rules', 'path', 'lines', 'backup', 'lock', 'recreate'].every(
        (name) => isDeepStrictEqual(step.args[name], args[name]),
      ),
  )

export const findWayBack = (problem: Finding, scene: RepairScene): WayBack | undefined =>
  listWaysBack(problem, scene).find(({ args }) => !isSpent(args, scene))

export const takeBackChange: Repair = {
  name: 'take-back-change',
  title: 'Revert a change',
  when: 'A service fails after a change of its files, packages or image, or a stale lock file keeps it from starting, or a mount of a guest is missing since an edit of its line. If that has not helped, the next suspect is offered.',
  tools: ['change_revert'],
  tier: 'RED',
  steps(problem, scene) {
    const way = findWayBack(problem, scene)
    return way && [{ tool: 'change_revert', args: way.args }]
  },
  words(problem, scene) {
    const { phrase, suspect } = findWayBack(problem, scene)!
    const past = suspect && describePastCause(suspect, problem.words?.isPlural)
    return { action: capitalised(conjugate(phrase, 'plain')), phrase, past }
  },
  needsClick: true,
  isProved(problem, scene) {
    const { suspect, args } = findWayBack(problem, scene)!
    if (!suspect) return args.lock !== undefined
    // The baseline does not know who has changed a file, or whether he has meant it.
    if (suspect.difference) return false
    // What an application has saved may be the work of its users.
    if (suspect.mayBeData) return false
    // A new start may yet succeed, so the failure of an earlier start does not interrupt it.
    if (suspect.evidence === 'first-start' && listDiagnoses(problem)[0]?.cause === 'starting')
      return false
    // The failure proves only one mistake, and the owner may have meant each other file of that save.
    if (suspect.hasSeveralFiles && args.path === undefined) return false
    return suspect.isCause === true && suspect.effect === 'fails'
  },
  leads: true,
  isTriedOnce: true,
  overWithinMs: minutes(3),
  onRealNode: 'in part: with real applications, without Proxmox',
}
