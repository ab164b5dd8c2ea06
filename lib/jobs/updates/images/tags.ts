/** Which tag follows a version tag. When in doubt, none does. Pure. */

/** Tags of one `shape` differ only in their `numbers`. */
type Version = { shape: string; numbers: number[]; isPrerelease: boolean }

const VERSION = /^(|v|ls|[a-z][a-z\d-]*-v?)(\d{1,10}(?:\.\d{1,10}){0,4})((?:[^\d.]|\.[a-z]).*)?$/
const PRERELEASE =
  /^[.-]?(?:(?:rc|alpha|beta|dev|pre|preview|canary|nightly|next)\.?\d*|[ab]\d+)(?=-|$)/i
/** Other numbers behind the version choose a variant, such as `pg16` or `alpine3.20`, and must stay. */
const BUILD = /(?<=-(?:ls|r)|^-)\d{1,4}(?=-|$)/g
/** Such a number is no version. */
const OF_A_BRANCH = /^(?:pr|sha|commit|git|build)-/
/** Behind a larger gap lies another scheme, such as a date or the release of Ubuntu. */
const LARGEST_GAP = 3
const FIRST_YEAR = 2000

const versionOf = (tag: string): Version | undefined => {
  const [, prefix, version, suffix = ''] = VERSION.exec(tag) ?? []
  if (!version || OF_A_BRANCH.test(tag)) return undefined
  const parts = version.split('.')
  const variant = suffix.replace(PRERELEASE, '')
  return {
    shape: `${prefix} ${parts.length} ${variant.replace(BUILD, '#')}`,
    numbers: [...parts, ...(variant.match(BUILD) ?? [])].map(Number),
    isPrerelease: variant !== suffix,
  }
}

export const isVersionTag = (tag: string): boolean => versionOf(tag) !== undefined

const compare = (a: Version, b: Version): number =>
  a.numbers.map((number, i) => number - b.numbers[i]!).find(Boolean) ??
  Number(b.isPrerelease) - Number(a.isPrerelease)

/** By semantic versioning. A new year or build number is none. */
export const isMajorStep = (from: string, to: string): boolean => {
  const [major = 0, minor] = versionOf(from)?.numbers ?? []
  const [nextMajor = 0, nextMinor] = versionOf(to)?.numbers ?? []
  if (major >= FIRST_YEAR || /^ls\d/.test(from)) return false
  return major !== nextMajor || (major === 0 && minor !== nextMinor)
}

const DATABASE =
  /postg|pgvect|timescale|influx|elasticsearch|opensearch|meilisearch|couchdb|clickhouse|neo4j|cassandra/
/** These also change the format of their data with their second number. */
const BY_SERIES = /mariadb|mysql|percona|mongo/

export const isDatabase = (name: string): boolean => DATABASE.test(name) || BY_SERIES.test(name)

/** A database does not start on the data of another major version, or converts it for good. */
export const isDatabaseStep = (image: string, to: string): boolean => {
  const [, name = '', from = ''] = /([^/]*):([^:/]*)$/.exec(image) ?? []
  const seriesOf = (tag: string): string => `${versionOf(tag)?.numbers.slice(0, 2)}`
  if (BY_SERIES.test(name)) return seriesOf(from) !== seriesOf(to)
  return DATABASE.test(name) && isMajorStep(from, to)
}

/** `minorTag`: the newest without a major step, if `tag` has one. */
export type NewerTag = { tag: string; isMajor: boolean; minorTag?: string | undefined }

/** Never a pre-release. */
export const newerTag = (current: string, tags: readonly string[]): NewerTag | undefined => {
  const own = versionOf(current)
  if (!own) return undefined
  const newer = tags
    .flatMap((tag) => {
      const version = versionOf(tag)
      return version?.shape === own.shape && !version.isPrerelease && compare(version, own) > 0
        ? { tag, version }
        : []
    })
    .sort((a, b) => compare(a.version, b.version))
  let reached = own.numbers[0]!
  // Build numbers leap.
  const largestGap = Math.max(LARGEST_GAP, own.numbers.length === 1 ? reached / 4 : 0)
  let newest: string | undefined
  let minorTag: string | undefined
  for (const { tag, version } of newer) {
    if (version.numbers[0]! - reached > largestGap) break
    reached = version.numbers[0]!
    newest = tag
    if (!isMajorStep(current, tag)) minorTag = tag
  }
  if (!newest) return undefined
  return newest === minorTag
    ? { tag: newest, isMajor: false }
    : { tag: newest, isMajor: true, minorTag }
}
