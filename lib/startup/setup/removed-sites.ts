/** Schedules, checks and history outlive their site under its id, so another cluster must not get that id. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { SiteConfig } from '../../base/config/cluster.ts'
import type { Config } from '../../base/config/config.ts'
import type { Identifiable } from '../../base/config/sites.ts'
import { AppError } from '../../base/errors.ts'
import { writePrivateFile } from '../../base/private-file.ts'
import { DEFAULT_SITE, type SiteId } from '../../base/sites.ts'
import type { FoundCluster } from './nodes.ts'
import { isSameCluster } from './same-cluster.ts'

const fileIn = (data: string, id: SiteId): string =>
  join(data, `removed-site-${id ?? DEFAULT_SITE}.json`)

export const rememberRemoved = (data: string, { id, ca, nodes }: SiteConfig): void => {
  mkdirSync(data, { recursive: true, mode: 0o700 })
  writePrivateFile(fileIn(data, id), JSON.stringify({ ca, nodes }))
}

/** Throws `conflict` if `id` is free now, but was last used by another cluster than `found`. */
export const demandNotInherited = (
  { data, clusters }: Config,
  id: SiteId,
  found: FoundCluster,
): void => {
  const [file, name] = [fileIn(data, id), id ?? DEFAULT_SITE]
  if (clusters.some((site) => site.id === id) || !existsSync(file)) return
  const former: Identifiable = JSON.parse(readFileSync(file, 'utf8'))
  if (isSameCluster(former, found)) return
  throw new AppError(
    'conflict',
    `The id ${name} belonged to another cluster, whose schedules, checks and history Jarvis still has.`,
    {
      next: `Choose another id. To hand them to this cluster, run: jarvis setup --site ${name} --overwrite`,
    },
  )
}
