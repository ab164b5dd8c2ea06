/**
 * Download, notes, protection and deletion of volumes. Deleting a protected volume is accepted and fails in the
 * task; deleting one that is gone succeeds (recorded on PVE 9.2.11).
 */

import { groupOf, whyNotProtected } from '../../world/retention.ts'
import type { Storage, Volume } from '../../world/types.ts'
import { occupy, storageOn } from '../../world/volumes.ts'
import { boolean, integer, needed, text } from '../parameters.ts'
import { died, forbidden } from '../response.ts'
import { type Call, type Kit, type Route, route } from '../routing.ts'
import { templates } from './hardware.ts'

export const contentRoutes = (kit: Kit): Route[] => {
  const { world, access, tasks } = kit

  type Found = { storage: Storage; volid: string; volume: Volume | undefined }

  const find = ({ values, node }: Call): Found => {
    const storage = storageOn(world, values.storage!, node)
    const given = values.volume!
    const volid = given.includes(':') ? given : `${storage.name}:${given}`
    const volume = storage.volumes.find(
      (v) => v.volid === volid && (v.node === undefined || v.node === node.name),
    )
    return { storage, volid, volume }
  }

  /** Backups may be changed and deleted by callers who may create them. */
  const mayChange = ({ caller, values }: Call, volid: string) => {
    const at = `/storage/${values.storage}`
    const backupOf = /:backup\/(?:vzdump-\w+-|ct\/|vm\/)(\d+)[-/]/.exec(volid)?.[1]
    const asBackup =
      backupOf !== undefined &&
      access.can(caller, at, ['Datastore.AllocateSpace']) &&
      access.can(caller, `/vms/${backupOf}`, ['VM.Backup'])
    if (!asBackup && !access.can(caller, at, ['Datastore.Allocate']))
      throw forbidden(at, ['Datastore.Allocate'])
  }

  const remove = (call: Call) => {
    const { storage, volid, volume } = find(call)
    mayChange(call, volid)
    const { node, caller } = call
    return tasks.start({
      node: node.name,
      type: 'imgdel',
      id: volume?.vmid ? `${volume.vmid}@${storage.name}` : storage.name,
      authid: caller.authid,
      run: async ({ take, log }) => {
        await take(300)
        const name = volid.slice(volid.indexOf(':') + 1)
        if (volume?.protected)
          throw new Error(`cannot remove protected volume '${name}' on '${storage.name}'`)
        if (volume && storage.volumes.includes(volume)) {
          storage.volumes.splice(storage.volumes.indexOf(volume), 1)
          occupy(storage, node, -volume.size)
          storage.full = false
        } else log(`disk image '${storage.options.path}/template/${name}' does not exist`)
        log(`Removed volume '${volid}'`)
      },
    })
  }

  const describe = (call: Call) => {
    const { storage, volid, volume } = find(call)
    mayChange(call, volid)
    if (!volume) throw died(`volume '${volid}' does not exist`)
    const { notes, protected: kept } = call.values
    if (notes !== undefined) volume.notes = notes
    if (kept === '1' && !volume.protected && volume.subtype) {
      const group = groupOf(storage, call.node, volume.subtype, volume.vmid!)
      const isAdmin = access.can(call.caller, `/storage/${storage.name}`, ['Datastore.Allocate'])
      const refusal = whyNotProtected(storage, group, isAdmin)
      if (refusal) throw died(refusal)
    }
    if (kept !== undefined) volume.protected = kept === '1'
    return null
  }

  /** `apl_download` of PVE/API2/Nodes.pm. */
  const download = ({ values, node, caller }: Call) => {
    const storage = storageOn(world, values.storage!, node)
    const offer = templates.find(({ template }) => template === values.template)
    if (!offer) throw died('no such template')
    const volid = `${storage.name}:vztmpl/${offer.template}`
    return tasks.start({
      node: node.name,
      type: 'download',
      id: offer.template,
      authid: caller.authid,
      run: async ({ take, log }) => {
        log(`downloading ${offer.location}`)
        await take(4000)
        log('calculating checksum...OK, checksum verified')
        const size = 129_000_000
        const place = storage.shared ? {} : { node: node.name }
        storage.volumes.push({
          volid,
          content: 'vztmpl',
          format: 'tzst',
          size,
          at: world.now(),
          ...place,
        })
        occupy(storage, node, size)
      },
    })
  }

  const at = '/nodes/{node}/storage/{storage}/content/{volume}'
  const far = { remote: true, privileged: true }
  return [
    route(
      'POST',
      '/nodes/{node}/aplinfo',
      ['/storage/{storage}', ['Datastore.AllocateTemplate']],
      download,
      {
        ...far,
        rules: { storage: needed(text(255)), template: needed(text(255)) },
      },
    ),
    route('DELETE', at, 'all', remove, { ...far, rules: { delay: integer(1, 30) } }),
    route('PUT', at, 'all', describe, {
      ...far,
      rules: { notes: text(65_536), protected: boolean },
    }),
  ]
}
