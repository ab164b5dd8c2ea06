/** Has a node download a template from the list of Proxmox, which also holds its checksum. */
import { AppError } from '../../../base/errors.ts'
import type { Proxmox } from '../../../cluster/proxmox/client.ts'
import { sentence } from '../../../cluster/proxmox/grants.ts'
import { path } from '../../../cluster/proxmox/path.ts'
import { finishOrCancel } from '../../../cluster/proxmox/tasks/own-tasks.ts'
import type { Upid } from '../../../cluster/proxmox/types.ts'
import type { StepContext } from '../../../jobs/types.ts'
import type { Placement } from './placement.ts'
import type { BuildServices } from './services.ts'

/** `file`: `debian-13-standard_13.1-2_amd64.tar.zst` */
export type Download = { storage: string; file: string }

const fileOf = (volid: string) => volid.split('/').at(-1)!

/** Of volumes or file names, the newest whose file name begins with `start`. */
export const newestOf = (names: string[], start: string): string | undefined =>
  names
    .filter((name) => fileOf(name).startsWith(start))
    .sort((a, b) => fileOf(b).localeCompare(fileOf(a), 'en', { numeric: true }))[0]

/** The file to download. Only plain systems: appliances of TurnKey also begin with `debian-12`. */
export const findOffer = async (
  { nodes, get }: Pick<Proxmox, 'nodes' | 'get'>,
  node: string,
  start: string,
): Promise<string | undefined> => {
  const [offers, status] = await Promise.all([
    nodes.aplinfo(node),
    get<{ 'current-kernel'?: { machine?: string } }>(path`/nodes/${node}/status`),
  ])
  const architecture = status['current-kernel']?.machine === 'aarch64' ? 'arm64' : 'amd64'
  const files = offers
    .filter(({ section }) => section === 'system')
    .map(({ template }) => template)
    .filter((file) => /^[\w.+~-]+$/.test(file) && file.includes(`_${architecture}.`))
  return newestOf(files, start)
}

/** Returns what happened, in words. After a restart it waits for the task of the earlier attempt. */
export const getTemplate = async (
  { proxmox }: Pick<BuildServices, 'proxmox'>,
  { node, template, download, source }: Placement,
  { saved, save, log, signal }: StepContext<unknown>,
): Promise<string> => {
  if (!download) return source ? 'a clone needs none' : fileOf(template)
  const { storage, file } = download
  if (saved) await proxmox.tasks.follow(saved as Upid, { role: 'environments', signal })
  // Proxmox renames the file only after its checksum has matched.
  const present = await proxmox.nodes.templates(node, storage)
  if (!present.some(({ volid }) => volid === template)) {
    signal.throwIfAborted()
    const write = await proxmox.nodes.downloadTemplate(node, storage, file, {
      onLine: ({ t }) => log(t),
    })
    save(write.upid)
    const outcome = await finishOrCancel(proxmox.tasks, write, signal, 'environments')
    if (outcome.result === 'failed')
      throw new AppError(
        'failed',
        `${node} could not download ${file}: ${sentence(outcome.text)}`,
        {
          next: 'Check that the node reaches the internet. If its list is outdated, run pveam update there, and retry from the step Plan.',
        },
      )
  }
  return `${file}, downloaded to ${storage}`
}
