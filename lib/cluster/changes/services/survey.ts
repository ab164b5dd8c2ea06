/** Takes one survey of a machine: finds the files of its services, lists them, and reads those that differ. */

import { createHash } from 'node:crypto'
import { seconds } from '../../../base/clock.ts'
import { isKeyOf, parseKey } from '../../../base/keys.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { MOST_LISTED } from '../../inside/file-script.ts'
import { clockIn } from '../../inside/parse-services.ts'
import type { ServiceOwner } from '../../inside/types.ts'
import type { FileCopies } from '../copies.ts'
import { listNodeFiles } from '../node-files.ts'
import { listUsedPackages } from '../programs/packages.ts'
import { isFileOf } from './compare.ts'
import { joinImages } from './image.ts'
import { type Mention, type NamedFile, parseNamedFiles } from './named-files.ts'
import { type ListedFile, parseListing, parseServiceStates } from './parse.ts'
import { listAbove, MOST_ROOTS } from './roots.ts'
import { FIND_FILES, LARGEST_FILE, LIST_FILES, READ_FILES } from './scripts.ts'
import type { OwnPaths, Root, ServiceState, Survey } from './types.ts'

export const MOST_FILES = 300
const BATCH = { files: 100, bytes: 500_000 }
/** Any service may fail by these files. */
const OF_THE_GUEST = [
  '/etc/hosts',
  '/etc/resolv.conf',
  '/etc/fstab',
  '/etc/nftables.conf',
  '/etc/docker/daemon.json',
]
/** The kernel runs these tunnels, so they have no service. Bare keys lie beside their settings, and are not listed. */
const WIREGUARD: Root = { scope: 'top', path: '/etc/wireguard' }
const listOfMachine = (key: string): string[] =>
  isKeyOf('node', key)
    ? [...listNodeFiles(parseKey(key).ref), '/etc/docker/daemon.json']
    : OF_THE_GUEST
/** A change of these paths only leads to a survey. */
const TRIGGERS = ['/var/log/dpkg.log', '/var/log/apk.log', '/etc/tmpfiles.d']
const NEVER_COPIED = /\/g?shadow-?$|\.(?:key|p12|pfx)$|\/id_\w+$/

/** `run` returns the output of a script, and throws unless the script has run to its end. */
export type Surveying = {
  key: string
  run(script: string, args: readonly string[]): Promise<string>
  now(): number
  copies: FileCopies
  own: OwnPaths
  before: Survey | undefined
  lagMs?: number | undefined
}

/**
 * Returns the output, and when the script read its clock (ms). A busy machine begins a script seconds late, which
 * would put an edit after the start that has loaded it. So the known lag of its clock holds until an answer refutes it.
 */
const runTimed = async (
  script: string,
  args: readonly string[],
  surveying: Surveying,
): Promise<[output: string, at: number]> => {
  const { run, now, before, lagMs = before?.lagMs ?? 0 } = surveying
  const askedAt = now()
  const output = await run(script, args)
  const shown = seconds(Number(/^now (\d{1,11})$/m.exec(output)?.[1] ?? 0))
  const isPossible = shown + lagMs > askedAt - seconds(2) && shown + lagMs < now() + seconds(1)
  surveying.lagMs = isPossible ? lagMs : askedAt - shown
  return [output, shown + surveying.lagMs]
}

export const listRoots = (key: string, services: readonly ServiceState[], own: OwnPaths): Root[] =>
  [...listOfMachine(key), ...TRIGGERS, ...own.added]
    .map((path): Root => ({ scope: 'whole', path }))
    .concat(isKeyOf('node', key) ? [] : WIREGUARD)
    .concat(services.flatMap(({ roots }) => roots))

/** A service must be able to enter each folder above its files. Those of the system are left out. */
const listParents = ({ path }: Root): string[] =>
  listAbove(path).filter(
    (parent) =>
      !/^\/(?:usr|lib|etc\/systemd|var\/lib\/docker)\b|^\/(?:etc|var|run|tmp)$/.test(parent),
  )

/** Returns the arguments with which a look or a listing finds the files and runs of these services. */
export const toArguments = (
  key: string,
  services: readonly ServiceState[],
  own: OwnPaths,
): string[] => [
  ...new Set(listRoots(key, services, own).map(({ scope, path }) => `${scope}:${path}`)),
  ...new Set(
    services.flatMap(({ roots }) => roots.flatMap(listParents)).map((path) => `mode:${path}`),
  ),
  ...services.filter(({ kind }) => kind === 'unit').map(({ name }) => `run:${name}`),
  ...services.flatMap(({ startFile }) => (startFile ? `start:${startFile}` : [])),
]

/** A service that is broken or removed no longer tells where its files were. */
const joinWithKnown = (found: ServiceState, { before }: Surveying): ServiceState => {
  const known = before?.services.find(({ name }) => name === found.name)
  if (!known) return found
  const former = known.roots.filter(({ path }) => !found.roots.some((one) => one.path === path))
  return {
    ...found,
    roots: [...found.roots, ...former].slice(0, MOST_ROOTS),
    packages: [...new Set([...found.packages, ...known.packages])],
    libraries: [...new Set([...found.libraries, ...known.libraries])],
    runs: [...new Set([...(found.runs ?? []), ...(known.runs ?? [])])],
    mapped: [...new Set([...(found.mapped ?? []), ...(known.mapped ?? [])])],
    program: found.program ?? known.program,
    image: joinImages(found.image, known.image),
    startFile: found.startFile ?? known.startFile,
    provedAt: known.provedAt,
    rejection: known.rejection,
  }
}

/** Configuration is kept before folders, and the upper levels before the lower ones. */
const applyLimits = (
  files: Map<string, ListedFile>,
  services: ServiceState[],
  { excluded }: OwnPaths,
): void => {
  const isFull = files.size >= MOST_LISTED * 0.9
  for (const path of files.keys())
    if ([...excluded, ...TRIGGERS].some((one) => isBelow(path, one))) files.delete(path)
  const rank = (path: string): number =>
    (files.get(path)?.file.stamp ? 0 : 3) + path.split('/').length
  for (const service of services) {
    const own = [...files.keys()].filter((path) => isFileOf(service, path)).sort()
    const rest = own.sort((a, b) => rank(a) - rank(b)).slice(MOST_FILES)
    service.isCut = isFull || rest.some((path) => files.get(path)?.file.stamp) || undefined
    for (const path of rest) files.delete(path)
  }
}

const readBatch = async (
  batch: ReadonlyMap<string, ListedFile>,
  wanted: 'copy' | 'hash',
  { run, copies }: Surveying,
): Promise<void> => {
  const output = await run(READ_FILES, [wanted, ...batch.keys()])
  for (const [, sum = '', path = '', encoded = ''] of output.matchAll(
    /^(\w{64}) (.{1,200}) (\S*)$/gm,
  )) {
    const { file } = batch.get(path) ?? {}
    if (!file) continue
    file.id = copies.identify(sum)
    const content = Buffer.from(encoded, 'base64')
    if (createHash('sha256').update(content).digest('hex') === sum) copies.keep(file.id, content)
  }
}

const readAll = async (
  files: readonly [string, ListedFile][],
  wanted: 'copy' | 'hash',
  surveying: Surveying,
): Promise<void> => {
  const batch = new Map<string, ListedFile>()
  let bytes = 0
  for (const [path, listed] of files) {
    batch.set(path, listed)
    bytes += listed.file.size ?? 0
    if (batch.size < BATCH.files && bytes < BATCH.bytes) continue
    await readBatch(batch, wanted, surveying)
    batch.clear()
    bytes = 0
  }
  if (batch.size > 0) await readBatch(batch, wanted, surveying)
}

const readContents = async (
  files: ReadonlyMap<string, ListedFile>,
  surveying: Surveying,
): Promise<void> => {
  const { before, copies } = surveying
  const mayCopy = ([path]: [string, ListedFile]): boolean =>
    copies.isOn() && !NEVER_COPIED.test(path)
  const unread: [string, ListedFile][] = []
  for (const entry of files) {
    const [path, { file }] = entry
    if (!file.stamp || (file.size ?? 0) > LARGEST_FILE) continue
    const known = before?.files[path]
    if (known?.stamp === file.stamp) file.id = known.id
    if (!file.id || (mayCopy(entry) && !copies.has(file.id))) unread.push(entry)
  }
  await readAll(unread.filter(mayCopy), 'copy', surveying)
  await readAll(
    unread.filter((entry) => !mayCopy(entry)),
    'hash',
    surveying,
  )
}

/** Without pve-cluster, /etc/pve is empty, although nobody has deleted its files. */
const keepUnmounted = (files: Map<string, ListedFile>, { before }: Surveying): void => {
  const isOfCluster = (path: string): boolean => path.startsWith('/etc/pve/')
  if ([...files.keys()].some(isOfCluster)) return
  for (const [path, file] of Object.entries(before?.files ?? {}))
    if (isOfCluster(path)) files.set(path, { file, changedAt: undefined, writtenAt: undefined })
}

export type Surveyed = {
  services: ServiceState[]
  listed: Map<string, ListedFile>
  digest: string[]
  named: NamedFile[]
  bootedAt: number | undefined
  /** systemd or Docker has not described a service in time. */
  isPartial?: boolean
}

export const surveyFiles = async (
  services: ServiceState[],
  surveying: Surveying,
): Promise<Surveyed> => {
  const { key, own } = surveying
  const [listing, at] = await runTimed(LIST_FILES, toArguments(key, services, own), surveying)
  // What a slow listing has left out would count as deleted.
  if (/^cut$/m.test(listing)) throw new Error('the files were not listed in time')
  const { files, digest } = parseListing(listing, at)
  applyLimits(files, services, own)
  await readContents(files, surveying)
  keepUnmounted(files, surveying)
  const [, uptime] = /^up (\d{1,10})$/m.exec(listing) ?? []
  const bootedAt = uptime === undefined ? undefined : at - seconds(Number(uptime))
  return { services, listed: files, digest, named: [], bootedAt }
}

export const takeSurvey = async (
  asked: readonly ServiceOwner[],
  mentions: readonly Mention[],
  surveying: Surveying,
): Promise<Surveyed> => {
  const words = [
    ...asked.map(({ kind, name }) => `${kind}:${name}`),
    ...mentions.map(({ path }) => `named:${path}`),
  ]
  const [found, at] = await runTimed(FIND_FILES, words, surveying)
  const services = parseServiceStates(found, asked, at).map((one) => joinWithKnown(one, surveying))
  for (const service of services)
    service.usedPackages = listUsedPackages(service, found, clockIn(found, at))
  const named = parseNamedFiles(found, mentions, services, at).filter(
    ({ path }) => !surveying.before?.files[path],
  )
  for (const { path, service } of named)
    services.find(({ name }) => name === service)?.roots.push({ scope: 'whole', path })
  return { ...(await surveyFiles(services, surveying)), named, isPartial: /^cut$/m.test(found) }
}
