/** Plans the job that makes a change in a guest and returns if that has not helped. */

import { createHash } from 'node:crypto'
import { AppError, toAppError } from '../../base/errors.ts'
import { refIn } from '../../base/sites.ts'
import { isLostFolder } from '../../cluster/changes/services/compare.ts'
import type { Change, FaultyFile } from '../../cluster/changes/types.ts'
import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { describePlace, machineKey } from '../../cluster/machine.ts'
import { isReported, listSuspects } from '../../incidents/diagnosis/record.ts'
import { fingerprintOf, seeGuest } from '../../jobs/steps/guest-mark.ts'
import { planStarts } from '../../jobs/trials/expected.ts'
import { planMounts } from '../../jobs/trials/files/mounts.ts'
import { locateKept } from '../../jobs/trials/home-assistant/supervisor.ts'
import { TRIAL_KINDS } from '../../jobs/trials/kinds.ts'
import { planNodeParts } from '../../jobs/trials/node/plan.ts'
import { refuse } from '../../jobs/trials/run.ts'
import { toOwner } from '../../jobs/trials/services.ts'
import { identifyChanges, isContested } from '../../jobs/trials/taken-back.ts'
import type { InGuest, PlannedTrialPart, TrialRequest } from '../../jobs/trials/types.ts'
import { findBackups } from '../backups/find-backups.ts'
import { type OnBehalfOf, type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import type { MachineArgs } from '../inside/machine-input.ts'
import { reachMachine, requireApplication } from '../inside/reach.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import { hasCrashed, isReverted, listOutages, mayEndByItself } from './outages.ts'
import { toPlan } from './plan.ts'
import { planReturn } from './revert-return.ts'

const findChanges = ({ site, guest }: InGuest, ids: readonly number[]): Change[] => {
  const all = site.changes.of(machineKey(guest.ref))
  const unknown = ids.find((id) => !all.some((one) => one.id === id))
  if (unknown) throw refusal('state', 'not-found', `${guest.label} has no change ${unknown}.`)
  const changes = all.filter(({ id }) => ids.includes(id)).reverse()
  const other = changes.find(({ kind }) => kind === 'configuration')
  if (other)
    throw refuse('kind', `Change ${other.id} is not one of files, packages, a program or an image.`)
  return changes
}

const narrowToFile = (changes: Change[], path: string | undefined): Change[] =>
  changes.map((change) => {
    if (path === undefined) return change
    const items = change.kind === 'files' ? change.items.filter((one) => one.path === path) : []
    if (items.length === 0) throw refuse('kind', `Change ${change.id} does not concern ${path}.`)
    return { ...change, kind: 'files', items }
  })

const listFaulty = ({ incidents }: ToolContext, { site, guest }: InGuest): FaultyFile[] => {
  const rejecting = site.changes.surveyOf(machineKey(guest.ref))?.services ?? []
  return [
    ...(incidents?.active() ?? []).flatMap(listSuspects),
    ...rejecting.map((one) => one.rejection),
  ].flatMap((one) => one?.faulty ?? [])
}

/** Only what Jarvis has seen as a service is started, because a unit can also shut the guest down. */
const findService = ({ site, guest }: InGuest, name: string): ServiceOwner => {
  const inside = site.insideOf(machineKey(guest.ref))
  const { servers = [], containers = [], units = [], endedUnits = [] } = inside ?? {}
  const surveyed = site.changes.surveyOf(machineKey(guest.ref))?.services ?? []
  const names = [...surveyed, ...servers, ...containers, ...units, ...endedUnits].map(
    (one) => one.name,
  )
  const found = [name, `${name}.service`].find((one) => names.includes(one))
  if (found) return toOwner(found)
  requireApplication(guest.ref, name)
  throw refusal('service', 'not-found', `Jarvis knows no service ${name} ${describePlace(guest)}.`)
}

const planParts = async (request: TrialRequest): Promise<PlannedTrialPart[]> => {
  const parts: PlannedTrialPart[] = []
  for (const [kind, { plan }] of Object.entries(TRIAL_KINDS)) {
    const planned = await plan?.(request)
    if (planned) parts.push({ ...planned, kind })
  }
  if (parts.length > 0)
    return [...parts, ...planMounts(request, parts), ...(await planNodeParts(request, parts))]
  const text = 'Everything is already as it was before this change.'
  throw new AppError('conflict', text, { code: 'nothing-to-mend', details: { rule: 'state' } })
}

type Arguments = Pick<
  TrialRequest,
  | 'packages'
  | 'lines'
  | 'undo'
  | 'recreate'
  | 'reinstall'
  | 'differences'
  | 'rules'
  | 'lock'
  | 'backup'
  | 'files'
  | 'restart'
  | 'viaDocker'
  | 'script'
> &
  MachineArgs & {
    changes?: number[] | undefined
    path?: string | undefined
    service?: string | undefined
    /** These checks are paused now, and must pass afterwards. */
    resumed?: readonly string[] | undefined
    /** The application of `restart` is stopped. */
    isStart?: boolean
  }

/** `onlyRemakes`: it only creates lost folders or sets aside a lock file from before the boot, and starts only crashed services. */
export type PreparedChange = PreparedAction & { onlyRemakes?: boolean }

const nameWork = (args: Arguments): string => {
  const { restart, viaDocker, files, reinstall, undo, script, isStart } = args
  if (script) return 'Script'
  if (viaDocker) return 'Restart of Docker'
  if (restart) return `${isStart ? 'Start' : 'Restart'} of ${restart.name}`
  if (reinstall) return 'Repair of packages'
  return files ? 'Edit of a file' : `${undo ? 'Undo' : 'Revert'} of a change`
}

/** The revert of one file or passage says nothing about the rest of its change. */
const listReverted = ({ path, changes = [], differences = [] }: Arguments): (number | string)[] =>
  path === undefined ? [...changes, ...differences] : []

const isOfLostFolders = (change: Change): boolean =>
  change.kind === 'files' && change.items.every(isLostFolder)

export const prepareChange = async (
  context: ToolContext,
  args: Arguments,
  onBehalfOf: OnBehalfOf,
): Promise<PreparedChange> => {
  const { label, ref, targets } = await reachMachine(context, args)
  const { clusterJobs: services, site } = clusterJobsOf(context)
  const hasApi = ref.kind !== 'node' && !site.cluster.guest(ref.vmid)?.isSeenBySsh
  const seen = hasApi ? await seeGuest(site, ref) : undefined
  const guest = { label, ref, mark: seen?.mark }
  const place = { services, site, guest }
  const request: TrialRequest = {
    ...args,
    ...place,
    changes: narrowToFile(findChanges(place, args.changes ?? []), args.path),
    jobs: services.jobs,
    faulty: listFaulty(context, place),
    service: args.service === undefined ? undefined : findService(place, args.service),
    findBackups: async () =>
      !hasApi
        ? []
        : findBackups(context, { ...ref, isPinned: true }).catch((thrown) => {
            if (toAppError(thrown).kind !== 'not-found') throw thrown
            return []
          }),
    planReturn: (data) => planReturn(context, ref, data),
  }
  const planned = await planParts(request)
  const outages = listOutages(
    context,
    request,
    planned.flatMap((one) => one.starts),
  )
  const { starts, expected } = await planStarts(
    request,
    planned.flatMap((one) => one.starts),
    outages.flatMap(({ checks }) => checks),
  )
  for (const { kind, name } of starts) if (kind === 'unit') requireApplication(ref, name)
  expected.checks.push(...(args.resumed ?? []))
  const isGuarded = planned.some(({ kind }) => kind === 'guard')
  // Any other change of a node reaches a guest only with its next start.
  if (ref.kind === 'node' && starts.length === 0 && !isGuarded) expected.dependants = []
  expected.dependants.push(...planned.flatMap(({ checks = [] }) => checks))
  const parts = Object.keys(TRIAL_KINDS).flatMap((kind) =>
    planned.filter((one) => one.kind === kind).map(({ part }) => ({ kind, part })),
  )
  const at = context.clock.now()
  const title = `${nameWork(args)} ${describePlace({ ref, label: refIn(site.id, label) })}`
  const removes = planned.flatMap((one) => one.removes ?? [])
  const isRevert = parts.every(({ kind }) => kind === 'files' || kind === 'permissions')
  const isNamed =
    isRevert &&
    outages.some(({ suspects }) =>
      suspects?.some(
        (one) => one.evidence === 'named' && !one.liesBehind && isReverted(one, request.changes),
      ),
    )
  const isOfBoot =
    (isNamed && request.changes.every(isOfLostFolders)) ||
    (planned.length === 1 && planned[0]!.isLeftFromBoot === true)
  const onlyRemakes = isOfBoot && starts.every((one) => hasCrashed(one, outages))
  const isLook = args.script?.onlyLooks === true
  const isPlain =
    planned.every((one) => one.takesBack) && (ref.kind !== 'node' || starts.length > 0)
  const takesBack = identifyChanges(
    place,
    planned.flatMap((one) => one.takesBack ?? []),
  )
  const isPlainUndo = args.undo !== undefined && ref.kind !== 'node' && !planned[0]!.goes
  const input = {
    isNamed,
    takesBack,
    reverted: listReverted(args),
    triesStart:
      isRevert && expected.checks.length > 0 && outages.some((one) => mayEndByItself(one, isNamed)),
    guest,
    title,
    at,
    keptIn: locateKept(place),
    parts,
    starts: isLook ? [] : starts,
    removes,
    going: planned.find((one) => one.going)?.going,
    expected: isLook ? undefined : expected,
    hasIncident: outages.length > 0 || args.script?.mandate !== undefined,
    wasOnlyReported: outages.length > 0 && outages.every((outage) => isReported({ outage })),
  }
  const identities = parts.map(({ kind, part }) => ({
    kind,
    part: planned.find((one) => one.part === part)?.identity ?? part,
  }))
  const shown = JSON.stringify([seen && fingerprintOf(seen), identities, starts])
  return {
    label,
    targets,
    onlyRemakes,
    effect: args.undo ? { phrase: [['undo', `a change ${describePlace(guest)}`]] } : undefined,
    interruptsNothing: onlyRemakes,
    fingerprint: createHash('sha256').update(shown).digest('hex'),
    mayRunUnanswered: isPlain && !isContested(services.jobs, place, takesBack),
    plan: {
      ...toPlan(guest, planned, starts, outages, isLook),
      isUndoable: isPlain || isPlainUndo,
    },
    ...startsJob(context, args.restart ? 'applicationRestart' : 'changeRevert', input, onBehalfOf, {
      goesFirst: !args.restart,
    }),
  }
}
