/**
 * Backups. For guests on another node the answer is "OK" and nothing happens. Failed guests end the
 * task with "job errors"; the reason is in the log. Follows pve-manager's API2/VZDump.pm and
 * VZDump.pm.
 */
import { messageOf } from '../../../../lib/base/errors.ts'
import { nameBackup } from '../../../containers/containers.ts'
import { recordsForBackup } from '../../../world/records.ts'
import { groupOf, limitOf, prunedBy, ruleOf, whyNotProtected } from '../../../world/retention.ts'
import { type Guest, inBrief, isRunning, type Node, type Storage } from '../../../world/types.ts'
import {
  backupVolume,
  copying,
  hasRoom,
  lasted,
  occupy,
  pbsVolume,
  stamp,
  storageOn,
  unmountedText,
} from '../../../world/volumes.ts'
import { boolean, integer, items, oneOf, storageId, text } from '../../parameters.ts'
import { forbidden, wrongParameters } from '../../response.ts'
import { type Call, type Kit, type Route, remote, route } from '../../routing.ts'
import type { Work } from '../../tasks.ts'

type Job = {
  storage: Storage
  node: Node
  values: Call['values']
  command: string
  /** The retention of the call, or else that of the storage. */
  rule: string
  /** The caller has Datastore.Allocate on the storage. */
  isAdmin: boolean
}

export const vzdumpRoutes = (kit: Kit): Route[] => {
  const { world, access, tasks } = kit
  /** Nodes with a running backup; only one runs at a time. */
  const busy = new Set<string>()

  const begin = (call: Call) => {
    const { values, node, caller } = call
    if (values.all === '1' && values.vmid)
      throw wrongParameters({ all: "option conflicts with option 'vmid'" })
    if (values.all !== '1' && !values.vmid) throw wrongParameters({ vmid: 'property is missing' })
    const ids = values.vmid
      ? items(values.vmid)
      : world.guestsOn(node.name).map((g) => String(g.vmid))
    // Guests of other nodes are silently left out; deleted ones fail.
    const mine = ids.filter((id) => (world.guest(id)?.node ?? node.name) === node.name)
    if (mine.length === 0 && values.all !== '1') return 'OK'
    const name = values.storage ?? 'local'
    const isAdmin = access.can(caller, `/storage/${name}`, ['Datastore.Allocate'])
    if (values['prune-backups'] !== undefined && !isAdmin)
      throw forbidden(`/storage/${name}`, ['Datastore.Allocate'])
    const mistake = mistakeIn(values['notes-template'] ?? '')
    if (mistake) throw wrongParameters({ 'notes-template': mistake })
    if (!access.can(caller, `/storage/${name}`, ['Datastore.AllocateSpace']))
      throw forbidden(`/storage/${name}`, ['Datastore.AllocateSpace'])
    return tasks.start({
      node: node.name,
      type: 'vzdump',
      id: mine.length === 1 ? mine[0]! : '',
      authid: caller.authid,
      run: async (work) => {
        const storage = backupStorage(name, node)
        if (!storage.content.includes('backup'))
          throw new Error(
            `could not get storage information for '${name}': can't use storage '${name}' for backups - wrong content type`,
          )
        const rule = values['prune-backups'] ?? ruleOf(storage)
        const job = { storage, node, values, command: commandOf(mine, values), rule, isAdmin }
        await alone(node, work, () => all(mine, call, job, work))
      },
    })
  }

  /** Throws with the texts of PVE 9.2.11, which repeats the reason. */
  const backupStorage = (name: string, node: Node): Storage => {
    const failed = `could not activate storage '${name}'`
    try {
      const storage = storageOn(world, name, node)
      if (storage.unpluggedAt === undefined) return storage
      throw new Error(`${failed}: ${unmountedText(storage)}`)
    } catch (thrown) {
      const why = messageOf(thrown).trimEnd()
      if (why.startsWith(failed)) throw thrown
      throw new Error(`${failed}: ${why} could not get storage information for '${name}': ${why}`)
    }
  }

  const alone = async (node: Node, work: Work, body: () => Promise<void>) => {
    if (busy.has(node.name)) work.log('INFO: trying to get global lock - waiting...')
    while (busy.has(node.name)) await work.take(1000)
    busy.add(node.name)
    try {
      await body()
    } finally {
      busy.delete(node.name)
    }
  }

  const all = async (ids: string[], { caller, values }: Call, job: Job, work: Work) => {
    work.log(`INFO: starting new backup job: ${job.command}`)
    const allowed = ids.filter((id) => {
      const may = access.can(caller, `/vms/${id}`, ['VM.Backup'])
      if (!may && values.all !== '1')
        throw new Error(`403 ${forbidden(`/vms/${id}`, ['VM.Backup']).message}`)
      return may
    })
    let errors = 0
    for (const id of allowed) if (!(await one(id, job, work))) errors += 1
    work.log(`INFO: Backup job finished ${errors ? 'with errors' : 'successfully'}`)
    if (errors) throw new Error('job errors')
  }

  /** Returns whether it succeeded; an interruption is thrown. */
  const one = async (id: string, job: Job, work: Work): Promise<boolean> => {
    const began = world.now()
    const guest = world.guest(id)
    try {
      if (!guest) throw new Error(`unable to find VM '${id}'`)
      await dump(guest, job, work)
    } catch (thrown) {
      if (work.task.status !== undefined) throw thrown
      work.log(`ERROR: Backup of VM ${id} failed - ${messageOf(thrown).trimEnd()}`)
      work.log(`INFO: Failed at ${stamp(world.now())}`)
      return false
    }
    work.log(`INFO: Finished Backup of VM ${id} (${lasted(world.now() - began)})`)
    work.log(`INFO: Backup finished at ${stamp(world.now())}`)
    return true
  }

  const dump = async (guest: Guest, job: Job, work: Work) => {
    const running = isRunning(guest)
    const mode = running ? (job.values.mode ?? 'snapshot') : 'stop'
    work.log(`INFO: Starting Backup of VM ${guest.vmid} (${guest.kind})`)
    work.log(`INFO: Backup started at ${stamp(world.now())}`)
    work.log(`INFO: status = ${running ? 'running' : 'stopped'}`)
    const refusal = whyOverLimit(guest, job)
    if (refusal) throw new Error(refusal)
    if (guest.lock) throw new Error(`${inBrief(guest.kind)} is locked (${guest.lock})`)
    if (!world.isQuorate()) throw new Error('cluster not ready - no quorum?')
    await work.marked(guest, 'backup', async () => {
      for (const line of about(guest, mode)) work.log(`INFO: ${line}`)
      const halts = running && mode === 'stop'
      if (halts) {
        work.log('INFO: stopping virtual guest')
        world.become(guest, 'stopped')
      }
      try {
        await archive(guest, job, work)
      } finally {
        if (halts) {
          work.log('INFO: restarting vm')
          world.become(guest, 'running')
        }
      }
    })
  }

  const archive = async (guest: Guest, job: Job, work: Work) => {
    const { storage, node, values } = job
    const isPbs = storage.type === 'pbs'
    const made = (isPbs ? pbsVolume : backupVolume)(storage.name, guest, world.now())
    const folder = `${storage.options.path ?? '/mnt'}/dump`
    const name = made.volid.split(':backup/')[1]
    work.log(
      isPbs
        ? `INFO: creating Proxmox Backup Server archive '${name}'`
        : `INFO: creating vzdump archive '${folder}/${name}'`,
    )
    if (guest.disk.destroyed && !guest.isEmpty)
      throw new Error(`volume '${guest.disk.volid}' does not exist`)
    // What the guest writes from now on is not in the backup.
    const records = recordsForBackup(guest, node.excludePaths)
    made.saved = structuredClone({ ...guest, records, snapshots: [], readHostKey: undefined })
    await Promise.all([
      work.take(copying(guest.disk.used)),
      kit.disks().copy(guest, nameBackup(guest.vmid, made.at)),
    ])
    if (storage.full || !hasRoom(world, storage, node, made.size))
      throw new Error(
        `command 'zstd --rsyncable --threads=1' failed: exit code 1: No space left on device`,
      )
    work.log(`INFO: archive file size: ${inUnits(made.size)}`)
    if (values['notes-template'] !== undefined) {
      work.log('INFO: adding notes to backup')
      made.notes = notesOf(values['notes-template'], guest)
    }
    if (values.protected === '1') {
      work.log('INFO: marking backup as protected')
      made.protected = true
    }
    if (!storage.shared) made.node = node.name
    storage.volumes.push(made)
    occupy(storage, node, made.size)
    if (values.remove !== '0' && limitOf(job.rule) > 0) prune(guest, job, work)
  }

  const prune = ({ kind, vmid }: Guest, { storage, node, rule }: Job, work: Work) => {
    work.log(`INFO: prune older backups with retention: ${rule.replaceAll(',', ', ')}`)
    const going = prunedBy(rule, groupOf(storage, node, kind, vmid))
    for (const old of going) {
      work.log(`INFO: removing backup '${old.volid}'`)
      storage.volumes.splice(storage.volumes.indexOf(old), 1)
      occupy(storage, node, -old.size)
    }
    const gone = going.length
    work.log(`INFO: pruned ${gone} backup(s)${gone ? ' not covered by keep-retention policy' : ''}`)
  }

  const defaults = ({ values, node, caller }: Call) => {
    const name = values.storage ?? 'local'
    const needs = ['Datastore.Audit', 'Datastore.AllocateSpace']
    if (!access.can(caller, `/storage/${name}`, needs, 'any'))
      throw forbidden(`/storage/${name}`, needs)
    return {
      storage: name,
      mode: 'snapshot',
      remove: 1,
      stdexcludes: 1,
      'prune-backups': ruleOf(storageOn(world, name, node)),
      ...(node.excludePaths && { 'exclude-path': node.excludePaths.join(',') }),
    }
  }

  return [
    remote('vzdump/defaults', 'all', defaults, { rules: { storage: storageId } }),
    route('POST', '/nodes/{node}/vzdump', 'all', begin, {
      remote: true,
      privileged: true,
      rules: {
        all: boolean,
        bwlimit: integer(0),
        compress: oneOf('0', '1', 'gzip', 'lzo', 'zstd'),
        mode: oneOf('snapshot', 'suspend', 'stop'),
        'notes-template': text(1024),
        protected: boolean,
        'prune-backups': text(),
        quiet: boolean,
        remove: boolean,
        storage: storageId,
        vmid: text(),
        zstd: integer(),
      },
    }),
  ]
}

/** A protected backup counts against the limit of protected ones instead of the retention. */
const whyOverLimit = ({ kind, vmid }: Guest, job: Job): string | undefined => {
  const group = groupOf(job.storage, job.node, kind, vmid)
  if (job.values.protected === '1') return whyNotProtected(job.storage, group, job.isAdmin)
  const limit = limitOf(job.rule)
  const isReached = limit > 0 && group.filter((one) => !one.protected).length >= limit
  return job.values.remove === '0' && isReached
    ? `There is a max backup limit of ${limit} enforced by the target storage or the vzdump parameters. Either increase the limit or delete old backups.`
    : undefined
}

const mistakeIn = (template: string): string | undefined => {
  if (template.includes('\n')) return 'contains a line feed'
  const unknown = /\{\{(?!(?:cluster|guestname|node|vmid)\}\})[^\s{}]+\}\}/.exec(template)
  return unknown ? `found unknown: variable '${unknown[0]}'` : undefined
}

const about = (guest: Guest, mode: string): string[] => {
  const { volid, size } = guest.disk
  const disk =
    guest.kind === 'qemu'
      ? [`include disk 'scsi0' '${volid}' ${Math.round(size / 1024 ** 3)}G`]
      : ["including mount point rootfs ('/') in backup"]
  return [
    `${inBrief(guest.kind)} Name: ${guest.name}`,
    ...disk,
    `backup mode: ${mode}`,
    'ionice priority: 7',
    ...(guest.kind === 'lxc' && mode === 'snapshot' ? ["create storage snapshot 'vzdump'"] : []),
  ]
}

const commandOf = (ids: string[], values: Call['values']): string => {
  const flags = ['compress', 'mode', 'notes-template', 'protected', 'remove', 'storage'].flatMap(
    (name) => (values[name] === undefined ? [] : [`--${name} ${quoted(values[name])}`]),
  )
  return ['vzdump', ...(values.vmid ? ids : ['--all 1']), ...flags].join(' ')
}
const quoted = (word: string) =>
  /^[\w.@%+=:,/-]+$/.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`

const notesOf = (template: string, guest: Guest): string =>
  template
    .replaceAll('{{guestname}}', guest.name)
    .replaceAll('{{vmid}}', String(guest.vmid))
    .replaceAll('{{node}}', guest.node)
    .replaceAll('{{cluster}}', 'HomeCluster')
    .replaceAll('\\n', '\n')

const inUnits = (bytes: number) => {
  const gib = bytes / 1024 ** 3
  return gib >= 1 ? `${gib.toFixed(2)}GB` : `${Math.max(1, Math.round(gib * 1024))}MB`
}
