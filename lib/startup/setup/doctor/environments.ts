/** Checks that the token for environments finds a storage and a template. */

import { type ClusterConfig, tokenFor } from '../../../base/config/cluster.ts'
import { clean } from '../../../base/log.ts'
import { allowDownloads, DOWNLOAD_PRIVILEGE } from '../../../cluster/proxmox/grants.ts'
import { path } from '../../../cluster/proxmox/path.ts'
import { holds } from '../../../cluster/proxmox/rights.ts'
import { contentRows, storageRows } from '../../../cluster/proxmox/storage.ts'
import { loginByToken, type SessionOptions, type SetupSession } from '../first-connection.ts'
import { flagsOf } from '../verify-token.ts'
import { type DoctorFinding, ok, warn } from './finding.ts'

const NAME = 'environments'
const ADD = 'jarvis setup --add environments'
const DOWNLOAD =
  'On a node: pveam update && pveam available | grep debian-13, then pveam download local FILE'

export const checkEnvironments = async (
  cluster: ClusterConfig,
  reachable: SessionOptions,
): Promise<DoctorFinding> => {
  const token = tokenFor(cluster, 'environments')
  if (!token) return ok(NAME, `Not set up. To let Jarvis create containers: ${ADD}`)
  const session = loginByToken(reachable, token)
  try {
    const rights = flagsOf(await session.call('GET', '/access/permissions'))
    const read = await Promise.allSettled(cluster.nodes.map(({ name }) => readNode(session, name)))
    // Nodes that do not answer have findings of their own.
    if (read.every(({ status }) => status === 'rejected'))
      return warn(NAME, 'Could not read the storages of any node.')
    const nodes = read
      .flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
      .filter(({ disks }) =>
        disks.some((s) => holds(rights, `/storage/${s}`, 'Datastore.AllocateSpace')),
      )
    if (nodes.length === 0) return warn(NAME, 'Its token may use no storage for containers.', ADD)
    const ready = nodes.filter((node) => node.hasTemplate).map((node) => clean(node.name))
    const holders = nodes.flatMap((node) => node.holders)
    const target = holders.find((s) => holds(rights, `/storage/${s}`, DOWNLOAD_PRIVILEGE))
    const downloads = target
      ? `Missing templates are downloaded to ${clean(target)}.`
      : allowDownloads(token.id, holders[0] ?? 'local')
    if (ready.length > 0)
      return ok(NAME, `Storage and a template are on ${ready.join(', ')}. ${downloads}`)
    if (target) return ok(NAME, downloads)
    return warn(
      NAME,
      'Its token finds no Debian or Ubuntu template.',
      `${DOWNLOAD}. If there is one: ${ADD}. ${downloads}`,
    )
  } finally {
    session.close()
  }
}

const readNode = async (session: SetupSession, name: string) => {
  const storages = storageRows(await session.call('GET', path`/nodes/${name}/storage`))
  const holding = (content: string) =>
    storages.filter((s) => s.active && s.content.includes(content)).map((s) => s.storage)
  const lists = await Promise.all(
    holding('vztmpl').map((storage) =>
      session.call('GET', path`/nodes/${name}/storage/${storage}/content`, { content: 'vztmpl' }),
    ),
  )
  const hasTemplate = lists
    .flatMap(contentRows)
    .some(({ volid }) => /\/(debian|ubuntu)-/.test(volid))
  return { name, disks: holding('rootdir'), holders: holding('vztmpl'), hasTemplate }
}
