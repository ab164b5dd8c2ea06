/** The steps that delete an environment and prove that nothing of it is left. */
import { minutes, sleep } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import type { GuestConfig } from '../../../cluster/proxmox/guest-decode.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { requireSuccess } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { Upid } from '../../../cluster/proxmox/types.ts'
import type { JobStep, StepContext } from '../../../jobs/types.ts'
import { findContainer, isOthers, lookUp, lookUpUnlocked } from './find-container.ts'
import { idInNotes, OWN_TAG } from './ownership.ts'
import type { BuildServices } from './services.ts'
import type { BuildInput } from './steps.ts'

type Step = JobStep<BuildInput>
type Context = StepContext<BuildInput>

export type BackupVolume = { node: string; storage: string; volid: string }
/** `backups`: those that the approval named for deletion. */
export type DestroyInput = BuildInput & { backups?: readonly BackupVolume[] }

/** What the second step needs after a restart. */
type Deletion = { ref: GuestRef; volumes: string[]; upid?: Upid | undefined }

const DELETE = 'Delete the container'
/** The list of the cluster follows a deletion within 10 s. */
const PROOF_MS = 20_000
const EVERY_MS = 1000

export const destroySteps = (services: BuildServices, { backups = [] }: DestroyInput): Step[] => [
  deleteStep(services),
  proofStep(services),
  ...(backups.length > 0 ? [backupsStep(services, backups)] : []),
  forgetStep(services),
]

const deleteStep = (services: BuildServices): Step => ({
  name: DELETE,
  timeoutMs: minutes(5),
  async isDone({ input, saved, signal }) {
    const upid = (saved as Deletion | undefined)?.upid
    if (upid) await services.proxmox.tasks.follow(upid, { role: 'environments', signal })
    return !(await isStillThere(services, input.id, signal))
  },
  async run({ input, save, signal }: Context) {
    const { proxmox, store } = services
    if (!(await isStillThere(services, input.id, signal))) return 'it does not exist'
    const { ref, config } = await findContainer(services, store.find(input.id))
    // Only if its build ended between the two marks.
    if (!config.tags.includes(OWN_TAG))
      await proxmox.guests.configure(ref, { tags: OWN_TAG, digest: config.digest })
    const deletion = { ref, volumes: volumesOf(config) }
    save(deletion)
    const { upid, outcome } = await onceWritable(services, signal, () =>
      proxmox.guests.destroy(ref, { purge: true, force: true }, { role: 'environments', signal }),
    )
    save({ ...deletion, upid })
    requireSuccess(await outcome)
    return `container ${ref.vmid} with its disk and snapshots`
  },
})

/** A busy node may answer too late to prove that the cluster accepts writes. */
const QUORUM_TRIES = 4
const QUORUM_WAIT_MS = 10_000

const onceWritable = async <T>(
  { clock }: BuildServices,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> => {
  for (let n = 1; ; n++)
    try {
      return await work()
    } catch (thrown) {
      if (toAppError(thrown).details?.rule !== 'quorum' || n === QUORUM_TRIES) throw thrown
      await sleep(clock, QUORUM_WAIT_MS, signal)
    }
}

const isStillThere = async (services: BuildServices, id: string, signal: AbortSignal) => {
  const found = await lookUpUnlocked(services, id, signal)
  const environment = services.store.find(id)
  return found !== undefined && environment !== undefined && !isOthers(found, environment)
}

const volumesOf = ({ all }: GuestConfig): string[] =>
  Object.entries(all).flatMap(([key, value]) => {
    const [volume = ''] = /^(?:rootfs|mp\d+|unused\d+)$/.test(key) ? value.split(',') : []
    // Folders of the node, which stay, begin with a slash.
    return volume === '' || volume.startsWith('/') ? [] : [volume]
  })

const proofStep = (services: BuildServices): Step => ({
  name: 'Check that nothing is left',
  title: 'Verify the deletion',
  isDone: () => false,
  async run({ input, savedBy, signal }) {
    const deletion = savedBy(DELETE) as Deletion | undefined
    if (!deletion) return undefined
    const { clock } = services
    const until = clock.monotonic() + PROOF_MS
    for (;;) {
      const left = await findRest(services, deletion)
      if (left.length === 0) return 'no guest, no disk'
      const next = await lookUp(services, deletion.ref)
      if (next && idInNotes(next.config) !== input.id) return 'a new guest has its VMID already'
      if (clock.monotonic() >= until)
        throw new AppError('failed', `Still there: ${left.join(', ')}.`, {
          next: 'See the log of the task in Proxmox, then try this step again.',
        })
      await sleep(clock, EVERY_MS, signal)
    }
  },
})

/** Proxmox lists only the disks that the token may use, so the guest itself is looked up as well. */
const findRest = async (
  { proxmox }: BuildServices,
  { ref: { vmid, node }, volumes }: Deletion,
): Promise<string[]> => {
  const { guests } = await proxmox.cluster.resources()
  const storages = new Set(volumes.map((volume) => volume.split(':')[0]!))
  const lists = await Promise.all(
    [...storages].map((storage) =>
      proxmox.nodes.storageContent(node, storage, undefined, { role: 'environments' }),
    ),
  )
  const present = lists.flat().map((row) => row.volid)
  return [
    ...(guests.some((g) => g.vmid === vmid) ? [`guest ${vmid}`] : []),
    ...volumes.filter((volume) => present.includes(volume)),
  ]
}

const backupsStep = (
  { proxmox: { nodes } }: BuildServices,
  backups: readonly BackupVolume[],
): Step => {
  const exists = async ({ node, storage, volid }: BackupVolume) => {
    const rows = await nodes.storageContent(node, storage, 'backup', { role: 'operate' })
    return rows.some((row) => row.volid === volid)
  }
  return {
    name: 'Delete its backups',
    title: 'Delete the backups',
    isDone: () => false,
    async run({ signal, log }) {
      for (const backup of backups) {
        if (!(await exists(backup))) continue
        const { node, storage, volid } = backup
        requireSuccess(await (await nodes.deleteVolume(node, storage, volid, { signal })).outcome)
        if (await exists(backup)) throw new AppError('failed', `Still there: ${volid}.`)
        log(`deleted ${volid}`)
      }
    },
  }
}

const forgetStep = ({ forget }: BuildServices): Step => ({
  name: 'Forget its host key and its record',
  title: 'Remove the host key and record',
  isDone: () => false,
  run: async ({ input }) => forget(input.id),
})
