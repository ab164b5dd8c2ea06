/** Which actions work on a problem. Pure. */
import { isKeyOf, keyOf, parseKey } from '../base/keys.ts'
import { storagesBehind } from './problems/causes/storages.ts'
import { kindInfo, type ProblemKind } from './problems/registry.ts'
import { datastoreOf } from './problems/scene.ts'
import type { Scene } from './problems/types.ts'
import type { Incident } from './store.ts'

/** All keys and ids are in the names of one site. */
type Call = { tool: string; target: string }
type Layout = Pick<Scene, 'snapshot' | 'probes' | 'backupServers' | 'storagesOf'>
type Found = Pick<Incident, 'problem' | 'kind' | 'object'>

/** `pve` of `service/pve/cron` and of `node/pve`; `303` of `backup/303` and of `guest/303`. */
const placeOf = (key: string): string | undefined => key.split('/')[1]?.toLowerCase()

/** The unit, datastore or task with which a key or the id of a problem ends. */
const partOf = (key: string): string => key.toLowerCase().replace(/^.*[/ ]|\.service$/g, '')

const FULL = /[.-](?:disk|filesystem|full|filling|space)$/

const freesRoom = ({ tool, target }: Call, { problem }: Found, scene: Layout): boolean =>
  storagesBehind(problem, scene).some((storage) => {
    if (tool === 'backup_prune') return storage.content.includes('backup')
    if (tool === 'space_free')
      return storage.shared && storage.storage.toLowerCase() === partOf(target)
    if (tool === 'guest_delete')
      return scene.storagesOf?.(Number(parseKey(target).ref))?.includes(storage.storage)
    const datastore = datastoreOf(storage, scene)
    return (
      datastore && target === keyOf('backup-server', datastore.server, 'gc', partOf(datastore.key))
    )
  })

export const isRelated = (call: Call, found: Found, scene: Layout): boolean => {
  const { tool, target } = call
  const isSamePart = partOf(target) === partOf(found.problem)
  const isRepair = kindInfo(found.kind).repair?.tools.some((one) => one === tool) === true
  const isNear = placeOf(target) === placeOf(found.object)
  if (found.kind === 'quorum.lost') return isRepair
  if (tool === 'space_free' && !FULL.test(found.kind)) return false
  if (isKeyOf('task', target)) return isSamePart
  if (isNear && isKeyOf('service', target)) return isSamePart || isRepair
  // One tool runs all jobs of a backup server, so the datastore decides.
  if (isNear && isSamePart && isRepair) return true
  return freesRoom(call, found, scene)
}

/** Tools that bring back an earlier state of a guest. Its backups and their jobs lie outside it. */
const RETURNS = ['change_revert', 'guest_rollback', 'guest_update_revert', 'guest_restore_over']
/** Tools that can change anything on their target. */
const FAR_REACHING = [
  'run_command',
  'guest_command',
  'guest_configure',
  ...RETURNS,
  'guest_file_edit',
  'guest_script',
  'guest_migrate',
  'guest_delete',
  'cancel_task',
]
/** Tools that start or end what runs on their target. */
const POWER = /_(?:start|restart|stop|shutdown|reboot|reset|resume)$|^(?:wake_node|compose_up)$/
/** Problems of stored data and of hardware, which outlast a restart. */
const LASTING =
  /^(?:backups?|restore|updates|disk|raid|storage|pool)[.-]|[.-](?:disk|filesystem|backup)$/

/** Whether an action on the object of a problem can be what ends it. A backup starts no guest. */
export const canEnd = (tool: string, kind: ProblemKind): boolean => {
  const { repair, sequence = [] } = kindInfo(kind)
  if ([repair, ...sequence].some((one) => one?.tools.some((name) => name === tool))) return true
  if (tool === 'space_free') return FULL.test(kind)
  if (tool.includes('backup')) return kind.includes('backup')
  if (kind.includes('backup') && RETURNS.includes(tool)) return false
  if (tool.endsWith('_update')) return kind.startsWith('updates.')
  return FAR_REACHING.includes(tool) || (POWER.test(tool) && !LASTING.test(kind))
}
