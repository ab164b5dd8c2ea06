/** The Proxmox VE version of each node, read in the background when a page shows it. */
import { hours, isWithin, minutes } from '../../lib/base/clock.ts'
import type { AppContext } from '../context.ts'

type Reading = { at: number; version?: string | undefined }

const readings = new WeakMap<object, Map<string, Reading>>()

/** `9.2.11`; undefined until it has been read. */
export const versionOf = ({ sites }: Pick<AppContext, 'sites'>, node: string) =>
  readings.get(sites)?.get(node)?.version

/** Asks each online node once an hour at most, or after a minute while its version is unknown. */
export const readVersions = ({ sites, cluster, proxmox, clock }: AppContext): void => {
  const known = readings.get(sites) ?? new Map<string, Reading>()
  readings.set(sites, known)
  const at = clock.now()
  for (const { name, reach, permitted } of cluster.snapshot().nodes) {
    const last = known.get(name)
    if (reach !== 'online' || !permitted) continue
    if (last && isWithin(last.at, last.version ? hours(1) : minutes(1), at)) continue
    known.set(name, { ...last, at })
    proxmox.nodes.status(name).then(
      // `pve-manager/9.2.11/<commit>`
      ({ pveversion }) => known.set(name, { at, version: pveversion.split('/')[1] }),
      () => known.set(name, { at }),
    )
  }
}
