/** Whether Ceph can do without a node. */
import { count } from '../base/format.ts'
import { NO_CEPH } from './ceph-health.ts'
import type { Proxmox } from './client.ts'
import { flag, number, type Row, row, rows, text } from './decode.ts'
import { unlessMissing } from './decode-strictly.ts'
import { path } from './path.ts'

type Daemon = { service: 'osd' | 'mon'; id: string }

/** `/cluster/ceph/metadata` has a list of OSDs, and the monitors by `name@node`. */
const daemonsIn = ({ osd, mon }: Row, node: string): Daemon[] => {
  const isHere = (host: unknown) => text(host)?.split('.')[0]?.toLowerCase() === node.toLowerCase()
  const osds = rows(osd).filter(({ hostname }) => isHere(hostname))
  const monitors = Object.keys(row(mon)).map((key) => key.split('@'))
  return [
    ...osds.map(({ id }): Daemon => ({ service: 'osd', id: String(id) })),
    ...monitors
      .filter(([, host]) => isHere(host))
      .map(([id = '']): Daemon => ({ service: 'mon', id })),
  ]
}

/** `active+clean+scrubbing` is clean too. The states lag behind an OSD that has just gone down. */
const whyUnclean = ({ pgmap, osdmap }: Row): string | undefined => {
  const down = (number(row(osdmap).num_in_osds) ?? 0) - (number(row(osdmap).num_up_osds) ?? 0)
  if (down > 0) return `Ceph has ${count(down, 'OSD that is', 'OSDs that are')} down`
  const total = number(row(pgmap).num_pgs)
  if (total === undefined) return 'Ceph does not tell the state of its placement groups'
  const clean = rows(row(pgmap).pgs_by_state)
    .filter(({ state_name }) => /^active\+clean\b/.test(text(state_name) ?? ''))
    .reduce((sum, state) => sum + (number(state.count) ?? 0), 0)
  return clean < total ? `only ${clean} of ${total} placement groups of Ceph are clean` : undefined
}

/** Continues a sentence. Undefined if the node has no part in Ceph, or may go down. */
export const whyCephNeeds = async (
  { get }: Pick<Proxmox, 'get'>,
  node: string,
): Promise<string | undefined> => {
  // A node without Ceph answers with an error, also if other nodes have it.
  const metadata = await unlessMissing(NO_CEPH, {}, () =>
    get('/cluster/ceph/metadata', {}, { node }),
  )
  const daemons = daemonsIn(row(metadata), node)
  if (daemons.some(({ service }) => service === 'osd')) {
    const why = whyUnclean(row(await get('/cluster/ceph/status', {}, { node })))
    if (why) return why
  }
  for (const { service, id } of daemons) {
    const answer = await get(path`/nodes/${node}/ceph/cmd-safety`, { service, id, action: 'stop' })
    if (!flag(row(answer).safe)) return `Ceph cannot do without ${service}.${id}`
  }
  return undefined
}
