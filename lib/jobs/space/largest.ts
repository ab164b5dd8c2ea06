/** Finds the one thing that takes most of a full disk, for its incident. */
import { posix } from 'node:path'
import { harmless } from '../../base/sanitize.ts'
import type { Consumer, ConsumerQuery } from '../../incidents/problems/types.ts'
import { diskInGuest, diskOnNode, readUse, runAt, type SpaceSite } from './disk.ts'
import { type LogDisk, listGrowingLogs } from './growing-logs.ts'
import { readParts } from './parts.ts'
import { MOST_FILES } from './scripts.ts'

const findLog = async (site: SpaceSite, disk: LogDisk): Promise<Consumer | undefined> => {
  const [log] = await listGrowingLogs(site, disk)
  return log && { name: log.path, amount: log.size, log: { item: log.id, unit: log.unit } }
}

export const findLargest = async (
  site: SpaceSite,
  query: ConsumerQuery,
): Promise<Consumer | undefined> => {
  if (query.of === 'parts') {
    const disk = await diskOnNode(site, query.node, query)
    const { parts, isCutOff } = await readParts(site, disk, await readUse(site, disk))
    return parts[0] && !isCutOff ? { name: parts[0].name, amount: parts[0].size } : undefined
  }
  if (query.of === 'node-logs') return findLog(site, { node: query.node })
  const { guest, mount } = query
  const disk = diskInGuest(guest, `${guest.vmid}`, mount)
  if (query.of === 'logs') return findLog(site, disk)
  const output = await runAt(site, disk, MOST_FILES, [mount])
  const [, files, path] = /^(\d{1,13}) (\..*)$/m.exec(output) ?? []
  return path ? { name: harmless(posix.join(mount, path), 120), amount: Number(files) } : undefined
}
