/** Backups and copies of guests: missing, old, failed. Templates are not counted. */
import { days, isFresh } from '../../base/clock.ts'
import { age } from '../../base/format.ts'
import { isKeyOf, keyOf, parseKey } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import type { BackupState, NodeState } from '../../cluster/state/types.ts'
import type { BackupRun } from '../../proxmox/health.ts'
import type { Vmid } from '../../proxmox/types.ts'
import { about, isKnownOn } from '../fact-rules.ts'
import { guestKey, guestName, onlineNodes, realGuests, seesGuest, seesNode } from '../scene.ts'
import type { Finding, Rule, Scene } from '../types.ts'

/** Only a complete list proves that a backup is missing. */
const seesBackups: Rule['sees'] = ({ snapshot: { parts }, now }) =>
  isFresh(parts.backups, now) && !parts.backups.failure

/** A new guest has this long until its first backup. */
const GRACE_MS = days(2)

const find = (
  scene: Scene,
  judge: (backup: BackupState) => Omit<Finding, 'object' | 'name'> | undefined,
) => {
  if (!seesBackups(scene, '')) return []
  const backups = new Map(scene.snapshot.backups.map((b) => [b.vmid, b]))
  return realGuests(scene).flatMap((guest) => {
    const backup = backups.get(guest.vmid)
    const found = backup && judge(backup)
    return found ? [{ object: guestKey(guest), name: guestName(guest), ...found }] : []
  })
}

const missing: Rule = {
  kind: 'guest.no-backup',
  find: (scene) =>
    find(scene, ({ last, uncovered }) =>
      last
        ? undefined
        : {
            says: 'has never been backed up',
            severity: 'info',
            evidence: uncovered ? [{ label: 'Backup jobs', value: 'none includes it' }] : [],
            nextStep: uncovered ? 'Add it to a backup job.' : 'Back it up now.',
          },
    ),
  sees: seesBackups,
}

const old: Rule = {
  kind: 'guest.old-backup',
  find: (scene) =>
    find(scene, ({ vmid, last, uncovered }) => {
      const limit = days(scene.thresholds(keyOf('guest', vmid)).backupDays)
      // Without a job nobody expects new backups.
      if (!last || uncovered || scene.now - last.at < Math.max(limit, GRACE_MS)) return undefined
      return {
        says: 'has no recent backup',
        severity: 'warn',
        evidence: [{ label: 'Newest', value: `${age(last.at, scene.now)} old` }],
        nextStep: 'Look at its backup job, or back it up now.',
      }
    }),
  sees: seesBackups,
}

const nameIn = ({ snapshot }: Scene, vmid: Vmid): string => {
  const guest = findGuest(snapshot, vmid)
  return guest ? guestName(guest) : String(vmid)
}

/** Whether the fact is known on the node of the object: a guest or a node. */
const seesOnNodeOf =
  (topic: 'backups' | 'replication'): Rule['sees'] =>
  (scene, object) => {
    if (isKeyOf('node', object)) return seesNode(scene, object) && isKnownOn(scene, topic, object)
    const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
    return seesGuest(scene, object) && (!guest || scene.probes.node(topic, guest.node).isKnown)
  }

type Backup = BackupRun & { node: NodeState; message?: string | undefined }

/** Backup tasks that a node remembers, and those that the poll has seen since. */
const backupsOn = ({ probes, snapshot }: Scene, node: NodeState): Backup[] => {
  const read = probes.node('backups', node.name)
  const seen = snapshot.tasks.flatMap((t) =>
    t.type === 'vzdump' && t.node === node.name && t.end && t.outcome !== 'stopped'
      ? {
          guest: t.object === '' ? undefined : Number(t.object),
          endedAt: t.end,
          hasFailed: t.outcome === 'failed',
          message: t.text,
        }
      : [],
  )
  return [...seen, ...(read.isKnown ? read.value : [])].map((run) => ({ ...run, node }))
}

/** The last one of each guest, which may have moved, and of the job on each node. */
const lastBackups = (scene: Scene): Backup[] => {
  const last = new Map<Vmid | string, Backup>()
  for (const run of onlineNodes(scene).flatMap((node) => backupsOn(scene, node))) {
    const key = run.guest ?? run.node.name
    if (run.endedAt > (last.get(key)?.endedAt ?? 0)) last.set(key, run)
  }
  return [...last.values()]
}

/** A later backup that works ends the problem. */
const backupFailed: Rule = {
  kind: 'backup.failed',
  find: (scene) =>
    lastBackups(scene)
      .filter(({ hasFailed }) => hasFailed)
      .map(({ node, guest, endedAt, message }): Finding => {
        const found = about(node, {
          says: 'failed',
          since: endedAt,
          evidence: message ? [{ label: 'Message', value: harmless(message) }] : [],
          nextStep: 'Read the log of the task; most often the storage is full or gone.',
        })
        return guest === undefined
          ? { ...found, name: `The backup job on ${found.name}` }
          : { ...found, object: keyOf('guest', guest), name: `Backup of ${nameIn(scene, guest)}` }
      }),
  sees: seesOnNodeOf('backups'),
}

const replicationFailed: Rule = {
  kind: 'replication.failed',
  find: (scene) =>
    onlineNodes(scene).flatMap((node) => {
      const jobs = scene.probes.node('replication', node.name)
      return (jobs.isKnown ? jobs.value : [])
        .filter(({ failures }) => failures > 0)
        .map(({ id, guest, failures }) =>
          Object.assign(
            about(node, {
              says: 'fails, so its copy gets old',
              evidence: [{ label: 'Failed tries', value: String(failures) }],
              nextStep: `Read the log of job ${nameOf(id)} under Replication.`,
              detail: nameOf(id),
            }),
            { object: keyOf('guest', guest), name: `Replication of ${nameIn(scene, guest)}` },
          ),
        )
    }),
  sees: seesOnNodeOf('replication'),
}

export const backupRules: readonly Rule[] = [backupFailed, replicationFailed, old, missing]
