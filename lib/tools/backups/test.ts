/** Tools that try backups in a copy: one of them, or all until one works. */
import * as z from 'zod'
import { toAppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { RESTORE_POOL } from '../../cluster/backups/restore-pool.ts'
import { insideChecks } from '../../jobs/backups/copies/try-out.ts'
import { restoreCall } from '../../jobs/backups/plan.ts'
import { planTest } from '../../jobs/backups/test-job.ts'
import {
  defineActionTool,
  type OnBehalfOf,
  type PreparedAction,
  type ToolContext,
} from '../define-tool.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import {
  backupInput,
  describeBackup,
  findBackups,
  placeInput,
  requireChecks,
  skipInput,
  withoutForeign,
} from './find-backups.ts'

const MOST_TRIED = 10

type Args = { [name in 'backup' | 'node' | 'storage']?: string | undefined } & {
  vmid: number
  skip?: string[] | undefined
}

export const prepareTest = async (
  context: ToolContext,
  { vmid, backup: volid, node: wanted, storage, skip = [] }: Args,
  onBehalfOf: OnBehalfOf,
  isSearch = false,
): Promise<PreparedAction> => {
  requireOperateRole(context)
  const { site } = clusterJobsOf(context)
  const { ref: original, label } = await guestTarget(context, vmid)
  const first = wanted ?? original.node
  const rows = await site.proxmox.nodes.storages(first)
  const where = { node: first, vmid, storages: rows, isPinned: wanted !== undefined }
  const all = await findBackups(context, where, volid)
  const most = isSearch ? MOST_TRIED : 1
  const tried = await withoutForeign(context, original, all, { node: first, most })
  const backup = tried[0]!
  const node = backup.node ?? first
  const storages = node === first ? rows : undefined
  const input = { label, original, node, storage, skip }
  // That a backup is unreadable is the result of its test, and no reason to refuse that.
  const plan = await planTest(site, input, backup, storages).catch((thrown) => {
    if (toAppError(thrown).code !== 'bad-backup') throw thrown
    return undefined
  })
  const checks = site.ssh ? insideChecks(site, vmid, skip) : []
  const job = isSearch
    ? startsJob(context, 'backupSearch', { ...input, backups: tried }, onBehalfOf)
    : startsJob(context, 'restoreTest', { ...input, backup }, onBehalfOf)
  const names = checks.map(({ check }) => harmless(check.name)).join(', ')
  return {
    label,
    // It touches no guest that exists.
    targets: [],
    fingerprint: `${label}|${node}|${backup.volid}`,
    plan: {
      before: `The backup of ${label} is ${describeBackup(context, backup)}.`,
      calls: [
        plan ? restoreCall(plan, `pool=${RESTORE_POOL}`) : 'read the backup, which seems damaged',
        'disconnect every card, remove host mounts and devices, read that back',
        `start the copy${names && `, and check inside: ${names}`}`,
        'delete the copy',
        ...(tried.length > 1
          ? [`repeat with up to ${count(tried.length - 1, 'older backup')}`]
          : []),
      ],
      expected: `Jarvis tests ${isSearch ? 'the backups' : 'this backup'} in a temporary guest, and then deletes that guest.`,
      isHarmless: true,
      undo: 'nothing to undo',
      goes: 'Nothing',
      stays: `${label} and its backups`,
      checked: plan && [
        `${plan.storages.join(', ')} has room, and ${node} has memory`,
        ...(plan.leftOut.length > 0 ? [`the copy lacks ${plan.leftOut.join(', ')}`] : []),
      ],
    },
    ...job,
    whyNot:
      isSearch && checks.length === 0
        ? `Jarvis cannot tell which backup of ${label} works, because it can run none of its checks inside a copy. ${site.ssh ? 'Add a check for one of its ports' : 'Connect SSH at /settings/ssh'}.`
        : job.whyNot,
  }
}

/** A schedule may name checks that were deleted since; a request may not. */
const prepareAsked =
  (isSearch: boolean) => async (context: ToolContext, args: Args, by: OnBehalfOf) => {
    const prepared = await prepareTest(context, args, by, isSearch)
    const checks = clusterJobsOf(context).site.checksOf(args.vmid)
    requireChecks(
      args.skip ?? [],
      checks.map(({ check }) => check.name),
    )
    return prepared
  }

export const onCopy = {
  topic: 'storage',
  proof: 'the job runs; it starts the copy only after reading back that no card is connected',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'only a copy without a network is started',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  tasks: [] as string[],
  key: ({ vmid }: { vmid: number }) => keyOf('backup', vmid),
} as const

export const testWords = {
  action: 'Test the backup of {label}',
  button: 'Test',
  event: 'restore test of',
  noun: 'Start of the restore test',
  doing: 'being tested',
  afterFailure: 'See its job.',
}

export const backupTest = defineActionTool({
  ...onCopy,
  name: 'backup_test',
  title: 'Test a backup',
  description:
    'Restores a backup into a copy without network, boots it, runs the checks of the guest in it and deletes it. Returns a job.',
  words: testWords,
  input: () =>
    z.strictObject({ vmid: vmidInput, backup: backupInput, ...placeInput, skip: skipInput }),
  prepare: prepareAsked(false),
})

export const backupFindWorking = defineActionTool({
  ...onCopy,
  name: 'backup_find_working',
  rules: { ...onCopy.rules, exemptions: ['asking at level 3'] },
  title: 'Find the newest backup that works',
  description:
    'Tests the backups of a guest, newest first, until its checks pass in one. Restores nothing over the guest. Returns a job.',
  joinsRepair: true,
  words: {
    action: 'Find the newest working backup of {label}',
    button: 'Search',
    event: 'search for a working backup of',
    noun: 'Start of the search',
    doing: 'being tested',
    afterFailure: 'See its job.',
  },
  input: () => z.strictObject({ vmid: vmidInput, ...placeInput, skip: skipInput }),
  prepare: prepareAsked(true),
})
