/** Asks a machine for the files in which a service may keep its data, and for their checksums. */
import { basename } from 'node:path'
import { seconds } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { hasEnded, type Machine, runOn } from '../../machine.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import type { ServiceState } from '../services/types.ts'
import { listLasting, listShrunk } from './compare.ts'
import { SYSTEM_FOLDER } from './missing.ts'
import { CHECK_RUN, FIND_LAST_CHANGES, LIST_DATA, SUM_DATA, SUMMED_BYTES } from './scripts.ts'
import type { ContentChecksums, DataListing, DataRecord } from './types.ts'

export type MachineAccess = { ssh: Pick<Ssh, 'exec'> | undefined; machine: Machine }

const MOST_FILES = 1000
/** BusyBox prints a letter or a question mark for the birth time. */
const ENTRY =
  /^entry ([48])[0-9a-f]{3} (\d{1,20}) (\d{1,16}) (\S{1,24}) ([\d.]{1,24}) ([\d.]{1,24}) (\/.{0,400})$/gm
const CONTENT =
  /^content (\d{1,10}) (\d{1,10}) (\d{1,10}) (\d{1,10}) ([a-z]{1,8})(?: (\d{1,10}) (\d{1,10}))? (\/.{0,400})$/gm

const run = async (
  { ssh, machine }: MachineAccess,
  script: string,
  args: string[],
  lines: readonly string[],
): Promise<string> => {
  const input = lines.map((line) => `${line}\n`).join('') || '\n'
  const { stdout } = await runOn(ssh, machine, { script, args, input, timeoutMs: seconds(60) })
  const isCut = /^cut$/m.test(stdout)
  if (hasEnded(stdout) && !isCut) return stdout
  throw new AppError('unreachable', 'The data of the application was not listed in time.', {
    details: { rule: isCut ? 'cut' : 'unanswered' },
  })
}

const parseRuns = (output: string): Pick<DataListing, 'stoppingAt' | 'endedAt' | 'restartedAt'> => {
  const events = [...output.matchAll(/^event ([1-9][\d.]{0,23}) (start|stopping|end)$/gm)]
  const find = (wanted: string, since = 0): number | undefined =>
    events.flatMap(([, at, event]) =>
      event === wanted && Number(at) >= since ? Number(at) : [],
    )[0]
  const endedAt = find('end')
  const stoppingAt = find('stopping')
  return {
    stoppingAt: stoppingAt && stoppingAt <= (endedAt ?? 0) ? stoppingAt : undefined,
    endedAt,
    restartedAt: find('start', endedAt),
  }
}

export const parseDataListing = (output: string): DataListing => {
  const listing: DataListing = {
    now: Number(/^now (\d{1,11}(?:\.\d{1,9})?)/m.exec(output)?.[1] ?? 0),
    places: [...output.matchAll(/^place (\/.{1,400})$/gm)].slice(0, 20).map(([, path]) => path!),
    shares: [...output.matchAll(/^share (\/.{1,400})$/gm)].slice(0, 20).map(([, path]) => path!),
    files: {},
    folders: {},
    births: {},
    container: /^container ([0-9a-f]{64})$/m.exec(output)?.[1],
    mounted: [...output.matchAll(/^mounted (\/.{0,400})$/gm)].map(([, path]) => path!),
    hasServer: /^server \w/m.test(output) || undefined,
    hasLargeDisk: /^large$/m.test(output) || undefined,
    ...parseRuns(output),
  }
  const named = new Set([...output.matchAll(/^named (.{1,255})$/gm)].map(([, name]) => name))
  const shipped = new Set([...output.matchAll(/^shipped (\/.{1,400})$/gm)].map(([, path]) => path))
  const entries = [...output.matchAll(ENTRY)].slice(0, 3 * MOST_FILES)
  for (const [, type, inode, bytes, born, written, changed, path = ''] of entries) {
    const [bornAt, writtenAt] = [Number(born) || 0, Number(written)]
    if (type === '4') {
      listing.folders[path] = writtenAt
      listing.births[path] = bornAt
    } else
      listing.files[path] = {
        identity: `${inode}.${bornAt}`,
        bytes: Number(bytes),
        bornAt,
        writtenAt,
        changedAt: Number(changed),
        isShipped: shipped.has(path) || undefined,
        isNamed: named.has(basename(path)) || undefined,
      }
  }
  return listing
}

/** Leaves out the files below `places`. */
export const dropBelow = <Some extends Pick<DataListing, 'files'>>(
  some: Some,
  places: readonly string[] = [],
): Some => ({
  ...some,
  files: Object.fromEntries(
    Object.entries(some.files).filter(([path]) => !places.some((one) => isBelow(path, one))),
  ),
})

/** Fills a listing that lacks its shares with what the record knows of them, which may be incomplete by now. */
export const fillShares = <Some extends Pick<DataListing, 'files' | 'shares' | 'lacksShares'>>(
  listing: Some,
  record: Pick<DataListing, 'files' | 'shares'> | undefined,
): Some => {
  if (!listing.lacksShares || !record?.shares?.length) return listing
  const local = dropBelow(record, record.shares).files
  const onShares = Object.entries(record.files).filter(([path]) => !local[path])
  const files = { ...listing.files, ...Object.fromEntries(onShares) }
  return { ...listing, files, shares: record.shares }
}

/** With a record, the listing also has each of its files that still exists, and the runs since. */
export const listData = async (
  reach: MachineAccess,
  { kind, name, roots, program, packages = [] }: ServiceState,
  record?: Pick<DataRecord, 'now' | 'places' | 'shares' | 'files' | 'container'>,
): Promise<DataListing> => {
  const named = kind === 'unit' ? roots.filter(({ scope }) => scope !== 'whole') : []
  const places = [...named.map(({ path }) => path), ...(record?.places ?? [])]
  const args = [`${kind}:${name}`, `${record?.now ?? '-'}`, record?.container ?? '']
  const list = async (known: Pick<DataListing, 'files'> | undefined, ...flags: string[]) => {
    const lines = [
      ...flags,
      ...places.map((path) => `place ${path}`),
      ...packages.map((one) => `package ${one}`),
      ...(known ? [`known ${SYSTEM_FOLDER}`] : []),
      ...Object.keys(known?.files ?? {}).flatMap((path) => [`known ${path}`, `known ${path}-wal`]),
    ]
    const all = [...args, ...Object.keys(program?.places ?? {})]
    return parseDataListing(await run(reach, LIST_DATA, all, lines))
  }
  try {
    return await list(record)
  } catch (thrown) {
    if (toAppError(thrown).details?.rule !== 'cut') throw thrown
    // A share that is slow or dead must not hide the data on the disks.
    const local = await list(record && dropBelow(record, record.shares), 'local')
    return { ...local, lacksShares: true }
  }
}

/** `wanted` has the number of bytes for the `sum` of each path. A file that was not read in time is left out. */
export const readContents = async (
  reach: MachineAccess,
  wanted: readonly (readonly [path: string, bytes: number])[],
): Promise<Map<string, ContentChecksums>> => {
  if (wanted.length === 0) return new Map()
  const lines = wanted.map(([path, bytes]) => `${Math.min(bytes, SUMMED_BYTES)} ${path}`)
  const output = await run(reach, SUM_DATA, [], lines)
  return new Map(
    [...output.matchAll(CONTENT)].map(
      ([, sum = '', shape = '', first = '', last = '', form = '', cookie, version, path = '']) => {
        const content: ContentChecksums = { sum, shape, ends: [first, last], form }
        if (cookie) content.schema = [Number(cookie), Number(version)]
        return [path, content]
      },
    ),
  )
}

export const addContents = async (
  reach: MachineAccess,
  { files }: Pick<DataListing, 'files'>,
  wanted: Parameters<typeof readContents>[1],
): Promise<void> => {
  for (const [path, content] of await readContents(reach, wanted))
    if (files[path]) files[path].content = content
}

/** Lists the data of a record again, with the checksums that tell a compaction from an empty start. */
export const listAgain = async (
  reach: MachineAccess,
  service: ServiceState,
  before: NonNullable<Parameters<typeof listData>[2]>,
): Promise<DataListing> => {
  const present = await listData(reach, service, before)
  await addContents(
    reach,
    present,
    listShrunk(before, present).map((path) => [path, 0]),
  )
  return present
}

/**
 * Tells whether all data is as the run of `record` has left it at its end. A share has a clock of its own, so it proves
 * nothing. Throws `unreachable` if not every entry can be read.
 */
export const isUntouchedSince = async (
  reach: MachineAccess,
  service: ServiceState,
  record: DataRecord,
): Promise<boolean> => {
  if (listLasting(record.files).length === 0 || record.losses?.length || record.unlisted)
    return false
  const present = await listData(reach, service, record)
  const { endedAt, now, places, mounted = [] } = present
  if (endedAt === undefined || now < endedAt) return false
  if ([record, present].some(({ shares, lacksShares }) => lacksShares || shares?.length))
    return false
  // A newer image may declare another volume, in which it has made only empty folders.
  const added = new Set([...places, ...mounted].filter((one) => !record.places.includes(one)))
  const lines = [
    ...record.places.map((place) => `all ${place}`),
    ...[...added].map((place) => `files ${place}`),
  ]
  const output = await run(reach, FIND_LAST_CHANGES, [], lines)
  const times = [...output.matchAll(/^changed ([\d.]{1,24})$/gm)].map(([, at]) => Number(at))
  return times.length === lines.length && times.every((at) => at <= endedAt)
}

/** `since` is in seconds by the clock of the machine. */
export const hasRunSince = async (
  reach: MachineAccess,
  { kind, name }: ServiceState,
  since: number,
): Promise<boolean> =>
  !/^interrupted$/m.test(
    await run(reach, CHECK_RUN, [`${kind}:${name}`, `${Math.ceil(since)}`], []),
  )
