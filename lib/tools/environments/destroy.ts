/** Returns an environment to its clean state, deletes it, or forgets it. */

import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import type { SavingInput } from '../../jobs/backups/rollback-job.ts'
import type { BackupVolume } from '../../workspaces/environments/build/destroy-steps.ts'
import {
  CLEAN_STATE,
  type FoundContainer,
} from '../../workspaces/environments/build/find-container.ts'
import type { Environment } from '../../workspaces/environments/build/store.ts'
import type { Environments } from '../../workspaces/environments/environments.ts'
import { findPortSteps } from '../../workspaces/environments/files/applying.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import {
  type Backups,
  backupsOf,
  describeOthers,
  describeRestore,
  describeVolumes,
  disksOf,
} from '../guests/impact.ts'
import {
  backUpInput,
  offerBackUp,
  planSave,
  type SavePlan,
  withBackup,
  withoutBackup,
} from '../guests/rollback-backup.ts'
import { guestTarget } from '../guests/target.ts'
import { DESTROYS_GUEST, PROPOSABLE_CHANGE } from '../presets.ts'
import {
  environmentsOf,
  fingerprintOf,
  followJob,
  jobRequester,
  keyOfEnvironment,
  labelOf,
  nameInput,
  targetsOf,
} from './target.ts'

const warnOfWork = ({
  work,
  now = [],
  whyUnknown,
}: Awaited<ReturnType<Environments['findWork']>>): string[] => {
  if (whyUnknown)
    return [`Jarvis cannot look for uncommitted or unpushed work in it, because ${whyUnknown}`]
  const warnings = work.map((repository) => `This work exists nowhere else: ${repository}`)
  if (now.length > 0) warnings.push(`It is in use now, by ${now.join(', ')}`)
  return warnings
}

const planSaving = async (
  context: ToolContext,
  vmid: number,
): Promise<(SavePlan & { saving: SavingInput }) | { whyNot: string }> => {
  if (!context.hasRole('operate'))
    return { whyNot: 'A backup needs an API token with the role operate.' }
  const target = await guestTarget(context, vmid)
  const save = await planSave(context, target)
  if ('whyNot' in save) return save
  const { label, ref, state } = target
  const wasRunning = state === 'running'
  return { ...save, saving: { ...save.input, label, ref, snapshot: CLEAN_STATE, wasRunning } }
}

export const environmentReset = defineActionTool({
  name: 'environment_reset',
  title: 'Reset an environment',
  description:
    'Rolls an environment back to the snapshot taken after its build. Later writes stay only in a backup. Needs approval.',
  topic: 'environments',
  // Pages offer it; models have enough tools.
  proof: 'a command runs in it over SSH after the rollback',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'everything written since its build is lost' },
    taint: 'if suspicious',
    ...DESTROYS_GUEST,
    proposable: true,
  },
  words: {
    action: 'Reset {label}',
    button: 'Reset',
    event: 'reset of',
    noun: 'Reset',
    doing: 'being reset',
  },
  tasks: [],
  input: () => z.strictObject({ name: nameInput, backUp: backUpInput() }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name, backUp = true }, onBehalfOf): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    const { ref } = await environments.find(environment)
    const unsaved = await environments.findWork(environment)
    const save = backUp && environment.hasSnapshot ? await planSaving(context, ref.vmid) : undefined
    const saving = save && 'saving' in save ? save.saving : undefined
    const { built, settings } = environment
    const portSteps = built ? findPortSteps(built, settings) : []
    const prepared: PreparedAction = {
      label,
      targets: targetsOf(environment),
      fingerprint: [fingerprintOf(environments, environment), ...unsaved.work].join('|'),
      plan: {
        before: `${label} exists.`,
        warnings: warnOfWork(unsaved),
        calls: [
          `POST /nodes/${ref.node}/lxc/${ref.vmid}/snapshot/jarvis-provisioned/rollback`,
          `POST /nodes/${ref.node}/lxc/${ref.vmid}/status/start`,
          ...portSteps.map(({ title }) => `in the container: ${title}`),
        ],
        expected: `${label} is as it was after its build.`,
        summary: `It ${saving ? 'then ' : ''}goes back to how it was after its build.`,
        option: offerBackUp(backUp),
        undo: 'none',
        goes: `Everything written in it since its build ${saving ? 'stays only in the new backup' : 'is lost'}${environment.built ? ', also what you have applied from its file' : ''}`,
        stays: 'What its build installed',
      },
      whyNot: environment.hasSnapshot
        ? undefined
        : `${label} has no snapshot, because its storage takes none. Delete it and create it again.`,
      ...followJob(context, name, () =>
        environments.reset(environment, jobRequester(onBehalfOf), saving),
      ),
    }
    if (!save) return prepared
    return 'whyNot' in save ? withoutBackup(prepared, save.whyNot) : withBackup(prepared, save)
  },
})

export const environmentDestroy = defineActionTool({
  name: 'environment_destroy',
  title: 'Delete an environment',
  description:
    'Cancels its build, deletes its container with disk and snapshots, and forgets it. Needs approval.',
  topic: 'environments',
  proof: 'the cluster lists neither the container nor its disks',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'the environment and its disk are deleted permanently',
    },
    taint: 'if suspicious',
    ...DESTROYS_GUEST,
    approver: 'operate',
    proposable: true,
  },
  words: {
    action: 'Delete {label}',
    button: 'Delete permanently',
    event: 'deletion of',
    noun: 'Deletion',
    doing: 'being deleted',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      name: nameInput,
      backups: z.enum(['keep', 'delete']).optional().meta({ description: 'Default: keep.' }),
    }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name, backups: choice }, onBehalfOf): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const { vmid } = environment
    const label = labelOf(environment)
    const found = await findOrGone(() => environments.find(environment))
    const unsaved = found ? await environments.findWork(environment) : { work: [] }
    const all = found ? await backupsSince(context, environment, found) : NO_BACKUPS
    const backups = all.found.filter((backup) => choice !== 'delete' || backup.protected)
    const deleted = all.found
      .filter((backup) => !backups.includes(backup))
      .map(({ node, storage, volid }): BackupVolume => ({ node, storage, volid }))
    const staying = backups.length > 0 ? [`its backups (${backups.length})`] : []
    const volumes = found ? disksOf(found.config).volumes : []
    const destroy = () => environments.destroy(environment, jobRequester(onBehalfOf), deleted)
    const follow = followJob(context, name, destroy, minutes(1))
    return {
      label,
      targets: targetsOf(environment),
      typed: vmid === undefined ? undefined : String(vmid),
      // Not its job: a build that goes on must not end the approval.
      fingerprint: [
        environment.id,
        vmid,
        found?.ref.node,
        volumes.map((v) => v.volid),
        deleted.map((b) => b.volid),
        backups.map((b) => b.volid),
        ...unsaved.work,
      ].join('|'),
      plan: {
        warnings: warnOfWork(unsaved),
        before: found ? `${label} exists.` : `${label} has no container.`,
        calls: found
          ? [
              `DELETE /nodes/${found.ref.node}/lxc/${vmid} purge=1 force=1`,
              ...deleted.map(deletionCall),
            ]
          : [],
        expected: `${label} no longer exists.`,
        undo: describeRestore({ ...all, found: backups }),
        goes: found
          ? `It loses its data on ${describeVolumes(volumes)}, its snapshots and its configuration${deleted.length > 0 ? `, and ${count(deleted.length, 'backup')}` : ''}`
          : 'Only its record in Jarvis is deleted',
        stays: [...staying, ...describeOthers(all)].join('; ') || 'nothing',
      },
      whyNot: found?.config.protection
        ? `${label} has the protection flag set in its configuration.`
        : undefined,
      ...follow,
      async readBack(since, retry) {
        if (environments.list().some((e) => e.id === environment.id))
          return follow.readBack(since, retry)
        return {
          asExpected: true,
          text: `${label} and its disk are gone.`,
          data: { vmid, gone: true },
        }
      },
    }
  },
})

const NO_BACKUPS: Backups = { found: [], foreign: [], unknown: [], unread: [] }

/** Backups from before an adoption are not those of the environment. */
const backupsSince = async (
  context: ToolContext,
  { createdAt }: Environment,
  { ref }: FoundContainer,
): Promise<Backups> => {
  const all = await backupsOf(context, ref)
  return {
    ...all,
    found: all.found.filter(({ ctime = 0 }) => ctime >= Math.floor(createdAt / 1000)),
  }
}

const deletionCall = ({ node, storage, volid }: BackupVolume) =>
  `DELETE /nodes/${node}/storage/${storage}/content/${volid}`

/** Undefined if there is no container, so that only the record is deleted. */
const findOrGone = async (
  find: () => Promise<FoundContainer>,
): Promise<FoundContainer | undefined> => {
  try {
    return await find()
  } catch (thrown) {
    if (toAppError(thrown).kind === 'not-found') return undefined
    throw thrown
  }
}

export const environmentForget = defineActionTool({
  name: 'environment_forget',
  title: 'Forget an environment',
  description:
    'Removes an environment from the list. Its container, if there is one, stays in Proxmox and is no longer managed.',
  topic: 'environments',
  // Pages offer it; models have enough tools.
  proof: 'it is no longer listed',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'its container stays without its lease, and Jarvis no longer manages it',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['quorum'],
  },
  words: {
    action: 'Forget {label}',
    button: 'Forget',
    event: 'forgetting of',
    noun: 'Removal from the list',
    doing: 'being forgotten',
  },
  tasks: [],
  input: () => z.strictObject({ name: nameInput }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { name }): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const environment = environments.named(name)
    const label = labelOf(environment)
    return {
      label,
      targets: targetsOf(environment),
      fingerprint: fingerprintOf(environments, environment),
      plan: {
        before: `${label} is listed.`,
        calls: [],
        expected: `${name} is no longer listed.`,
        undo: 'environment_adopt',
        goes: 'Jarvis forgets its lease, its address and its host key',
        isHarmless: true,
        stays: 'Its container',
      },
      whyNot: undefined,
      async run() {
        environments.forget(environment)
        return { outcome: Promise.resolve({ result: 'ok' }) }
      },
      resume: async () => ({ result: 'ok' }),
      readBack: async () => {
        const left = environments.list().some((e) => e.id === environment.id)
        return { asExpected: !left, text: `${name} is ${left ? 'still' : 'no longer'} listed.` }
      },
    }
  },
})
