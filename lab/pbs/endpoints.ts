/** The calls that Jarvis makes, answered as Proxmox Backup Server 4.2.3 does. */
import { randomUUID } from 'node:crypto'
import { tokenUser } from '../../lib/base/token-id.ts'
import { DAY, type Job, type PbsWorld, type Store, type Task } from './world.ts'

export const ROOT = 'root@pam'

export class Refusal extends Error {
  readonly status: number
  constructor(status: number, text: string) {
    super(text)
    this.status = status
  }
}

const ADMIN = ['Audit', 'Modify', 'Read', 'Verify', 'Backup', 'Prune'].map((p) => `Datastore.${p}`)
const ROLES: Record<string, string[]> = {
  Audit: ['Sys.Audit', 'Datastore.Audit'],
  DatastoreAudit: ['Datastore.Audit'],
  DatastoreReader: ['Datastore.Audit', 'Datastore.Verify', 'Datastore.Read'],
  DatastoreAdmin: ADMIN,
  RemoteAudit: ['Remote.Audit'],
  RemoteSyncOperator: ['Remote.Audit', 'Remote.Read'],
}

/** A token has what both it and its user have. */
const privileges = ({ acl }: PbsWorld, who: string, at: string): string[] => {
  const of = (id: string) =>
    acl
      .filter(({ ugid, path }) => ugid === id && `${at}/`.startsWith(`${path}/`))
      .flatMap(({ roleid }) => ROLES[roleid] ?? [])
  return of(who).filter((privilege) => of(tokenUser(who)).includes(privilege))
}

export type Call = { who: string; params: URLSearchParams; parts: string[] }
type Endpoint = [pattern: RegExp, answer: (call: Call) => unknown]

/** `later` runs the end of a task. */
export const endpointsOf = (world: PbsWorld, later: (work: () => void) => void): Endpoint[] => {
  const may = (who: string, path: string, privilege: string): boolean =>
    privileges(world, who, path).includes(privilege)
  const sees = (who: string, store: string) => may(who, `/datastore/${store}`, 'Datastore.Audit')
  const open = (who: string, name = '', privilege = 'Datastore.Audit'): Store => {
    if (!may(who, `/datastore/${name}`, privilege))
      throw new Refusal(403, 'permission check failed')
    const store = world.stores.find((one) => one.name === name)
    if (!store) throw new Refusal(400, `no such datastore '${name}'`)
    if (store.isUnplugged) throw new Refusal(400, `datastore '${name}' is not mounted`)
    return store
  }
  const groupsIn = ({ who, params, parts }: Call, privilege?: string) =>
    open(who, parts[0], privilege).groups.filter(
      ({ ns, type, id }) =>
        ns === (params.get('ns') ?? '') &&
        (params.get('backup-type') ?? type) === type &&
        (params.get('backup-id') ?? id) === id,
    )
  const statusOf = ({ kind, id, store, settings, last, lastGood }: Job) => {
    const isTold = kind !== 'gc' || lastGood
    return {
      ...{ store, schedule: 'daily', ...settings },
      ...(kind === 'gc' ? { upid: lastGood?.upid ?? null } : { id, 'last-run-upid': last?.upid }),
      ...(isTold && { 'last-run-state': last?.status, 'last-run-endtime': last?.end }),
      'next-run': (last?.end ?? world.now()) + DAY,
    }
  }
  const run = (who: string, kind = '', id = ''): string => {
    const job = world.jobs.find((one) => one.kind === kind && one.id === id)
    if (!job) throw new Refusal(400, `no such ${kind} '${id}'`)
    open(who, job.store, kind === 'verify' ? 'Datastore.Verify' : 'Datastore.Modify')
    const { task, finish } = world.startJob(job)
    later(() => task.status ?? finish())
    return task.upid
  }
  const taskNamed = (upid?: string): Task => {
    const task = world.tasks.find((one) => one.upid === upid)
    if (!task) throw new Refusal(400, 'unable to parse UPID')
    return task
  }
  const asRoot =
    (answer: Endpoint[1]): Endpoint[1] =>
    (call) => {
      if (call.who !== ROOT) throw new Refusal(403, 'permission check failed')
      return answer(call) ?? null
    }
  const TOKEN = '/access/users/([^/]+)/token/([^/]+)$'

  return [
    [/^GET \/version$/, () => ({ version: '4.2', release: '3', repoid: '506700f6' })],
    [
      /^GET \/access\/permissions$/,
      ({ who }) =>
        Object.fromEntries(
          world.acl.flatMap(({ path }) => {
            const held = privileges(world, who, path).map((privilege) => [privilege, true])
            return held.length > 0 ? [[path, Object.fromEntries(held)]] : []
          }),
        ),
    ],
    [
      /^GET \/admin\/datastore$/,
      ({ who }) =>
        world.stores
          .filter(({ name }) => sees(who, name))
          .map(({ name, maintenance, isUnplugged }) => ({
            ...{ store: name, comment: null, maintenance, 'backend-type': 'filesystem' },
            'mount-status': isUnplugged ? 'notmounted' : 'nonremovable',
          })),
    ],
    [
      /^GET \/admin\/datastore\/([^/]+)\/status$/,
      ({ who, parts }) => {
        const { total, used } = open(who, parts[0])
        return { total, used, avail: total - used }
      },
    ],
    [
      /^GET \/admin\/datastore\/([^/]+)\/gc$/,
      ({ who, parts }) => {
        const { name } = open(who, parts[0])
        return statusOf(world.jobs.find(({ kind, id }) => kind === 'gc' && id === name)!)
      },
    ],
    [
      /^GET \/admin\/datastore\/([^/]+)\/namespace$/,
      ({ who, parts }) => {
        const { groups, hangs } = open(who, parts[0])
        const names = new Set(['', ...groups.map(({ ns }) => ns)])
        return hangs ? new Promise(() => {}) : [...names].map((ns) => ({ ns }))
      },
    ],
    [
      /^GET \/admin\/datastore\/([^/]+)\/groups$/,
      (call) =>
        groupsIn(call).map(({ type, id, snapshots }) => ({
          ...{ 'backup-type': type, 'backup-id': id, 'backup-count': snapshots.length },
          'last-backup': (snapshots.find((one) => !one.isUnfinished) ?? snapshots[0])?.time ?? 0,
          ...{ owner: 'pve@pbs', files: ['index.json.blob'] },
        })),
    ],
    [
      /^GET \/admin\/datastore\/([^/]+)\/snapshots$/,
      (call) =>
        groupsIn(call).flatMap(({ type, id, snapshots }) =>
          snapshots.map(({ time, state, isUnfinished }) => ({
            ...{ 'backup-type': type, 'backup-id': id, 'backup-time': time },
            ...(state && { verification: { upid: world.tasks[0]?.upid, state } }),
            ...(!isUnfinished && { size: 401_379_292 }),
            files: [{ filename: 'index.json.blob', 'crypt-mode': 'none', size: 533 }],
            ...{ owner: 'pve@pbs', protected: false },
          })),
        ),
    ],
    [
      /^GET \/admin\/(verify|sync|prune)$/,
      ({ who, parts }) =>
        world.jobs.filter(({ kind, store }) => kind === parts[0] && sees(who, store)).map(statusOf),
    ],
    [/^POST \/admin\/(\w+)\/([^/]+)\/run$/, ({ who, parts }) => run(who, parts[0], parts[1])],
    [/^POST \/admin\/datastore\/([^/]+)\/gc$/, ({ who, parts }) => run(who, 'gc', parts[0])],
    [
      /^POST \/admin\/datastore\/([^/]+)\/prune$/,
      (call) => {
        if (call.params.get('dry-run') !== '1') throw new Refusal(400, 'the lab only previews')
        // The lab has one snapshot a day, so it needs no calendar.
        const kept = Number(call.params.get('keep-daily') ?? Number.POSITIVE_INFINITY)
        return groupsIn(call, 'Datastore.Modify').flatMap(({ snapshots }) =>
          snapshots.map(({ time }, n) => ({ 'backup-time': time, keep: n < kept })),
        )
      },
    ],
    [
      /^POST \/admin\/datastore\/([^/]+)\/verify$/,
      (call) => {
        const [group] = groupsIn(call, 'Datastore.Verify')
        const time = Number(call.params.get('backup-time'))
        const snapshot = group?.snapshots.find((one) => one.time === time)
        if (!group || !snapshot) throw new Refusal(400, 'no such snapshot')
        const id = `${call.parts[0]}:ns/${group.ns}/${group.type}/${group.id}/${time.toString(16).toUpperCase()}`
        const task = world.startTask('verify_snapshot', id)
        later(() => Object.assign(task, { end: world.now(), status: world.verify([snapshot]) }))
        return task.upid
      },
    ],
    [
      /^GET \/nodes\/localhost\/tasks$/,
      ({ who, params }) =>
        (may(who, '/system/tasks', 'Sys.Audit') ? world.tasks : [])
          .filter(({ start }) => start >= Number(params.get('since')))
          .filter(({ type }) => type.includes(params.get('typefilter') ?? ''))
          .slice(0, Number(params.get('limit') ?? 50) || undefined)
          .map(({ upid, type, id, start, end, status }) => ({
            ...{ upid, worker_type: type, worker_id: id, user: ROOT },
            ...{ starttime: start, endtime: end, status },
          })),
    ],
    [
      /^GET \/nodes\/localhost\/tasks\/([^/]+)\/status$/,
      ({ parts }) => {
        const { status } = taskNamed(parts[0])
        return { status: status ? 'stopped' : 'running', exitstatus: status }
      },
    ],
    [
      /^DELETE \/nodes\/localhost\/tasks\/([^/]+)$/,
      ({ parts }) => {
        const task = taskNamed(parts[0])
        task.status ??= 'abort requested - aborting task'
        task.end ??= world.now()
        return null
      },
    ],
    [
      /^GET \/access\/users$/,
      asRoot(() =>
        [...world.users].map((userid) => ({
          userid,
          tokens: [...world.tokens.keys()]
            .filter((id) => tokenUser(id) === userid)
            .map((tokenid) => ({ tokenid })),
        })),
      ),
    ],
    [/^POST \/access\/users$/, asRoot(({ params }) => void world.users.add(params.get('userid')!))],
    [
      new RegExp(`^DELETE ${TOKEN}`),
      asRoot(({ parts }) => void world.tokens.delete(parts.join('!'))),
    ],
    [
      new RegExp(`^POST ${TOKEN}`),
      asRoot(({ parts }) => {
        const [tokenid, value] = [parts.join('!'), randomUUID()]
        world.tokens.set(tokenid, value)
        return { tokenid, value }
      }),
    ],
    [/^GET \/access\/acl$/, asRoot(() => world.acl)],
    [
      /^PUT \/access\/acl$/,
      asRoot(({ params }) => {
        const [path, roleid, ugid] = ['path', 'role', 'auth-id'].map((key) => params.get(key)!)
        world.acl = world.acl.filter(
          (a) => a.path !== path || a.roleid !== roleid || a.ugid !== ugid,
        )
        if (!params.has('delete')) world.acl.push({ path: path!, roleid: roleid!, ugid: ugid! })
      }),
    ],
  ]
}
