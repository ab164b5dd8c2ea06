/** Whether Ceph can do without a node. */
import { count } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import type { Proxmox } from '../client.ts'
import { flag, number, type ProxmoxRow, row, rows, text } from '../decode.ts'
import { unlessMissing } from '../decode-strictly.ts'
import { path } from '../path.ts'
import { ceph, NO_CEPH } from './health.ts'

const SERVICES = ['osd', 'mon', 'mds'] as const
export type CephService = (typeof SERVICES)[number]

/** The ids of the daemons of a node. */
export type CephDaemons = Record<CephService, string[]>

type Api = Pick<Proxmox, 'get'>

/** `/cluster/ceph/metadata` has a list of OSDs, and the other daemons by `name@node`. */
export const cephDaemonsOn = async ({ get }: Api, node: string): Promise<CephDaemons> => {
  // A node without Ceph answers with an error, also if other nodes have it.
  const { osd, mon, mds } = row(
    await unlessMissing(NO_CEPH, {}, () => get('/cluster/ceph/metadata', {}, { node })),
  )
  const isHere = (host: unknown) => text(host)?.split('.')[0]?.toLowerCase() === node.toLowerCase()
  const named = (daemons: unknown): string[] =>
    Object.keys(row(daemons))
      .map((key) => key.split('@'))
      .filter(([, host]) => isHere(host))
      .map(([id = '']) => id)
  const osds = rows(osd).filter(({ hostname }) => isHere(hostname))
  return { osd: osds.map(({ id }) => String(id)), mon: named(mon), mds: named(mds) }
}

/** `osd.0, osd.1` */
export const nameDaemons = (service: CephService, ids: readonly string[]): string =>
  ids.map((id) => `${service}.${harmless(id, 64)}`).join(', ')

/** `active+clean+scrubbing` is clean too. The states lag behind an OSD that has just gone down. */
const whyUnclean = ({ pgmap, osdmap }: ProxmoxRow): string | undefined => {
  const down = (number(row(osdmap).num_in_osds) ?? 0) - (number(row(osdmap).num_up_osds) ?? 0)
  if (down > 0) return `Ceph has ${count(down, 'OSD that is', 'OSDs that are')} down`
  const total = number(row(pgmap).num_pgs)
  if (total === undefined) return 'Ceph does not tell the state of its placement groups'
  const clean = rows(row(pgmap).pgs_by_state)
    .filter(({ state_name }) => /^active\+clean\b/.test(text(state_name) ?? ''))
    .reduce((sum, state) => sum + (number(state.count) ?? 0), 0)
  return clean < total ? `only ${clean} of ${total} placement groups of Ceph are clean` : undefined
}

/**
 * Continues a sentence. Undefined if the node has no part in Ceph, or may go down. Ceph answers for the
 * set that it is given, and the API passes only one id, so `canStopTogether` asks about several.
 */
export const whyCephNeeds = async (
  api: Api,
  node: string,
  canStopTogether: (service: CephService, ids: string[]) => Promise<boolean>,
): Promise<string | undefined> => {
  const daemons = await cephDaemonsOn(api, node)
  const services = SERVICES.filter((service) => daemons[service].length > 0)
  if (services.length === 0) return undefined
  const status = row(await api.get('/cluster/ceph/status', {}, { node }))
  if (ceph(status).state === 'error') return 'Ceph reports HEALTH_ERR'
  const unclean = daemons.osd.length > 0 ? whyUnclean(status) : undefined
  if (unclean) return unclean

  const canStop = async (service: CephService, ids: string[]): Promise<boolean> => {
    if (ids.length > 1) return canStopTogether(service, ids)
    const question = { service, id: ids[0], action: 'stop' }
    return flag(row(await api.get(path`/nodes/${node}/ceph/cmd-safety`, question)).safe)
  }
  for (const service of services)
    if (!(await canStop(service, daemons[service])))
      return `Ceph cannot do without ${nameDaemons(service, daemons[service])}`
  return undefined
}
