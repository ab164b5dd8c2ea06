/**
 * What Jarvis uses of the API. The lab refuses every call, parameter and value that is not in its table,
 * so that table has all that a test lets Jarvis send. Only names that occur in Jarvis' code count.
 */
import { startLab } from '../../lab/lab.ts'
import { allRoutes } from '../../lab/proxmox/endpoints/index.ts'
import { pairs, type Rule, UNKNOWN } from '../../lab/proxmox/parameters.ts'
import type { Kit } from '../../lab/proxmox/routing.ts'
import { seeded } from '../../lab/world/random.ts'
import { ask, leapingClock } from '../lab/request.ts'
import { findAll, readJarvis } from './texts.ts'

/** A name is `mode`, `mode=stop` or `net[n].bridge`. Without `keys`, the lab gave no answer. */
export type Use = {
  call: string
  parameters: { name: string; type?: string; isRequired?: boolean }[]
  keys?: string[]
}

const numbered = (key: string) => key.replace(/^(?!smbios|inet|method)([a-z]+)\d+$/, '$1[n]')
export const leafOf = (name: string) => numbered(name.split(/[.=]/).at(-1)!)

/** A rule is a function, which tells its type, values and options only in its complaints. */
const describeRule = (key: string, { check, required }: Rule, words: string[]) => {
  const name = numbered(key)
  const takes = (option: string) => !check(`${option}=1`)?.includes(`.${option}: ${UNKNOWN}`)
  const values = /enumeration '(.*)'/.exec(check('?') ?? '')?.[1]?.split(', ') ?? []
  return [
    { name, type: /check \('(\w+)'/.exec(check([]) ?? '')?.[1], isRequired: required === true },
    ...values.map((value) => ({ name: `${name}=${value}` })),
    ...(takes('?') ? [] : words.filter(takes)).map((option) => ({ name: `${name}.${option}` })),
  ]
}

const keysIn = (value: unknown, isConfig: boolean): string[] => {
  if (Array.isArray(value)) return value.flatMap((row) => keysIn(row, isConfig))
  if (isConfig && /^\S+=\S+$/.test(String(value))) return Object.keys(pairs(String(value)))
  return Object.entries(typeof value === 'object' ? (value ?? {}) : {}).flatMap(([key, inner]) => {
    const name = isConfig ? numbered(key) : key
    return [name, ...keysIn(inner, isConfig).map((below) => `${name}.${below}`)]
  })
}

export const findApiUses = async (): Promise<Use[]> => {
  const code = ['lib', 'routes', 'views'].flatMap((folder) => readJarvis(folder)).join('\n')
  const words = new Set(findAll(code, /\w[\w-]*/g))
  const isUsed = (name: string) =>
    name.split(/[.=]/).every((part) => words.has(part.replace('[n]', '')))
  const lab = await startLab({ clock: leapingClock(), random: seeded(12) })
  const post = async (path: string, form = {}) => (await ask(lab, 'POST', path, { form })).data
  try {
    lab.scenarios.on('node-ails', 'pve/ceph-empty')
    const { pid } = (await post('/nodes/pve/qemu/103/agent/exec', { command: 'hostname' })) as never
    await post('/nodes/pve/qemu/103/snapshot', { snapname: 'before' })
    const upid = await post('/nodes/pve/lxc/302/snapshot', { snapname: 'before' })
    const { volid } = lab.world.storage('cluster-backup')!.volumes[0]!
    const examples: Record<string, unknown> = {
      ...{ node: 'pve', storage: 'cluster-backup', volume: volid, id: 'backup-nightly', upid, pid },
      ...{ service: 'pveproxy', poolid: 'environments', userid: 'watcher@pve', tokenid: 'audit' },
      ...{ roleid: 'PVEAuditor', snapname: 'before', timeframe: 'hour', feature: 'snapshot' },
      ...{ name: 'nvme1', disk: '/dev/nvme0n1' },
    }
    // Some answers have the names of nodes, snapshots, tokens or privileges as their keys.
    const data = [...lab.nodes.map(({ name }) => name), 'before', 'audit', 'Audit']
    const isKey = (name: string) => isUsed(name) && !name.split('.').some((p) => data.includes(p))
    const uses: Use[] = []
    for (const { verb, path, rules = {} } of allRoutes({
      world: {},
      access: {},
      tasks: {},
    } as Kit)) {
      const all = Object.entries(rules).flatMap(([key, rule]) =>
        describeRule(key, rule, [...words]),
      )
      const use: Use = { call: `${verb} ${path}`, parameters: all.filter((p) => isUsed(p.name)) }
      uses.push(use)
      examples.vmid = path.includes('/qemu') ? 103 : 302
      examples.node = path.includes('/zfs') ? 'agent1' : 'pve'
      const query = Object.keys(rules).flatMap((key) =>
        rules[key]!.required ? `${key}={${key}}` : [],
      )
      const url = `${path}?${query.join('&')}`.replace(/\{(\w+)\}/g, (_, name) =>
        encodeURIComponent(String(examples[name])),
      )
      const answer = verb === 'GET' ? await ask(lab, verb, url) : { status: 200, data: {} }
      if (answer.status === 200)
        use.keys = [...new Set(keysIn(answer.data, /vmid.*config$/.test(path)))].filter(isKey)
    }
    return uses
  } finally {
    await lab.stop()
  }
}
