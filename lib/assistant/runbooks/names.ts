/** Names in `jarvis.yaml` and in the owner's runbooks that refer to nothing. */

import type { Config } from '../../base/config/config.ts'
import { DEFAULT_SITE, splitKey } from '../../base/sites.ts'
import { didYouMean, nearest } from '../../base/suggest.ts'
import { lookUp, unknownNames } from '../../cluster/config-names.ts'
import type { Site, Sites } from '../../cluster/sites/types.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import type { OwnRunbook } from './own-runbooks.ts'
import { runbooks } from './registry.ts'

type ReadSites = Sites<Pick<Site, 'id' | 'cluster'>>

const namesWith = (own: readonly OwnRunbook[]) => [
  'all',
  ...[...runbooks, ...own].map(({ name }) => name),
]

/** A mistyped name switches off all that resemble it: the owner did not want one of them to run. */
const meantBy = (typed: string, names: string[]): string[] =>
  names.includes(typed) ? [typed] : names.filter((name) => nearest(typed, [name]))

/** The names of the runbooks that never start by themselves, or `all`. */
export const switchedOff = (off: readonly string[], own: readonly OwnRunbook[]): string[] =>
  off.flatMap((typed) => meantBy(typed, namesWith(own)))

const unknownInOff = (off: readonly string[], own: readonly OwnRunbook[]): string[] => {
  const names = namesWith(own)
  return off
    .filter((typed) => !names.includes(typed))
    .map((typed) => {
      const meant = meantBy(typed, names)
      const effect =
        meant.length > 0
          ? ` Until it is corrected, these are off: ${meant.join(', ')}`
          : '. It switches nothing off'
      return `repairs.off: there is no runbook ${typed}${didYouMean(typed, names)}${effect}.`
    })
}

/** Why the object of a runbook is nothing; undefined also while the cluster has not been read. */
export const whyNoObject = ({ object }: OwnRunbook, sites: ReadSites): string | undefined => {
  if (!object) return undefined
  const { site, key } = splitKey(object)
  const snapshot = sites.find(site)?.cluster.snapshot()
  if (!snapshot) return `there is no site ${site ?? DEFAULT_SITE}`
  return isRead(snapshot) ? lookUp(key, snapshot).why : undefined
}

const isRead = ({ parts }: ClusterSnapshot): boolean => parts.resources.at !== undefined

/** Names in the owner's files that refer to nothing. Those in a site are known after its first reading. */
export const nameWarnings = (
  config: Config,
  own: readonly OwnRunbook[],
  sites?: ReadSites,
): string[] => [
  ...unknownInOff(config.repairs.off, own),
  ...(sites?.all ?? []).flatMap(({ id, cluster }) =>
    isRead(cluster.snapshot()) ? unknownNames(config, cluster.snapshot(), id) : [],
  ),
  ...own.flatMap((one) => {
    const why = sites && whyNoObject(one, sites)
    return why ? `runbook ${one.name}: object: ${why}` : []
  }),
]
