/** The files of a simulated guest, as the scripts of lib/cluster/changes/ list, read and write them. */

import { createHash } from 'node:crypto'
import { isBelow } from '../../lib/base/sanitize.ts'
import { listSurveyRows } from '../home-assistant/guest.ts'
import { locateFolder, setTempFolder, TEMP_FOLDER, writeFile } from '../world/files.ts'
import { DOCKER_IN, insideOf, type LabUnit } from '../world/insides.ts'
import { installedVersion, nameMainPackage } from '../world/packages.ts'
import { type Answer, lines, type Place } from '../world/place.ts'
import type { Guest } from '../world/types.ts'
import type { World } from '../world/world.ts'
import { describeContainer } from './docker-files.ts'

export type GuestScript = (
  args: string[],
  guest: Guest,
  place: Place,
  world: World,
  input: string,
) => Answer

const unix = (ms: number): number => Math.floor(ms / 1000)
const hash = (text: string): string => createHash('sha256').update(text).digest('hex')
const read = ({ data, name }: Guest, path: string): string | undefined => {
  const [, folder, version, original] = /^(.*-job-\d+)\/(files|new)(\/.*)$/.exec(path) ?? []
  if (folder) return data?.keptFiles?.[folder + original]?.[version === 'new' ? 'wanted' : 'found']
  return data?.files?.[path]?.text ?? (path === '/etc/hostname' ? `${name}\n` : undefined)
}
const findStart = (guest: Guest, unit: LabUnit): number =>
  unit.startedAt ?? guest.states.at(-1)!.since

const hasTempFolder = (data: Guest['data']): boolean => (data?.tempFolder ?? 'lost') !== 'lost'

/** Every file is root's, with the mode 640, which `stat` prints as 81a0. */
const listFiles = (words: string[], { data }: Guest): string[] =>
  Object.entries(data?.files ?? {})
    .filter(([path]) => words.some((word) => isBelow(path, word.replace(/^(?:whole|top):/, ''))))
    .map(([path, { text, at }]) => `81a0 0 0 ${text.length} ${unix(at)} ${unix(at)} ${path}`)
    .concat(hasTempFolder(data) ? `41ed 0 0 - - - ${TEMP_FOLDER}` : [])

/** The log of dpkg is among the roots of every look, so it counts for the checksum. */
export const digestFiles = (words: string[], guest: Guest): string[] => {
  const listing = JSON.stringify([listFiles(words, guest), guest.data?.upgrades])
  const starts = insideOf(guest)
    .units.filter(({ name, state }) => state === 'active' && words.includes(`run:${name}`))
    .map((unit) => `${unix(findStart(guest, unit))}`)
  return [`${Number.parseInt(hash(listing).slice(0, 8), 16)} ${listing.length}`, ...starts]
}

const describeTempFolder = ({ data }: Guest): string[] => {
  const isMadeAtBoot = Object.keys(data?.files ?? {}).some((path) =>
    isBelow(path, '/etc/tmpfiles.d'),
  )
  if (!hasTempFolder(data) || isMadeAtBoot) return []
  return [`volatile ${TEMP_FOLDER}`].concat(
    data?.tempFolder === 'remade' ? `remade ${TEMP_FOLDER}` : [],
  )
}

const describeService = (word: string, guest: Guest, { docker }: World): string[] => {
  const { units } = insideOf(guest)
  const unit = units.find(({ name }) => word === `unit:${name}`)
  const rows = [`service ${word}`]
  const container = docker.containers.find(({ name }) => word === `container:${name}`)
  if (container && guest.vmid === DOCKER_IN)
    rows.push(...listSurveyRows(guest, container), ...describeContainer(container, docker))
  if (unit) rows.push(`loaded ${new Date(findStart(guest, unit)).toISOString().slice(0, 19)}Z`)
  if (word.startsWith('unit:')) rows.push(`load ${unit ? 'loaded' : 'not-found'}`)
  if (unit === units[0])
    rows.push(
      `path ${locateFolder(guest)}`,
      `package ${nameMainPackage(guest)}`,
      ...describeTempFolder(guest),
    )
  return rows
}

const describeMainPackage = (guest: Guest): string => {
  const name = nameMainPackage(guest)
  const { at = 0 } = guest.data?.upgrades?.findLast((one) => one.name === name) ?? {}
  return `installed ${name} ${name} ${installedVersion(guest, name)} ${unix(at)}`
}

const describeFile = (guest: Guest, path: string): string => {
  const text = read(guest, path)
  return `is ${path} ${path} ${text === undefined ? 'none' : `file 0 0 640 ${hash(text)}`}`
}

const keep: GuestScript = ([folder], guest, _, __, input) => {
  const [path = '', , , , , content = ''] = input.trim().split('|')
  const kept = { found: read(guest, path) ?? '', wanted: Buffer.from(content, 'base64').toString() }
  guest.data = { ...guest.data, keptFiles: { ...guest.data?.keptFiles, [folder + path]: kept } }
  return lines(describeFile(guest, path), 'end')
}

const put =
  (version: 'found' | 'wanted'): GuestScript =>
  ([folder, ...paths], guest, _, world) => {
    for (const path of paths) {
      const kept = guest.data?.keptFiles?.[folder + path]
      if (!kept) return { ...lines(`refused changed ${folder}`), code: 1 }
      if (path === TEMP_FOLDER) setTempFolder(guest, version === 'wanted' ? 'remade' : 'lost')
      else writeFile(guest, path, kept[version], world.now())
    }
    return lines('end')
  }

export const fileScripts: Record<string, GuestScript> = {
  'survey-services': (words, guest, _, world) =>
    lines(
      `now ${unix(world.now())}`,
      ...listSurveyRows(guest),
      ...words.flatMap((word) => describeService(word, guest, world)),
      describeMainPackage(guest),
      'end',
    ),
  'survey-files': (words, guest, _, { now }) =>
    lines(
      `now ${unix(now())}`,
      ...digestFiles(words, guest).map((row) => `digest ${row}`),
      ...listFiles(words, guest),
      'end',
    ),
  'survey-contents'([wanted, ...paths], guest) {
    const rows = paths.flatMap((path) => {
      const text = read(guest, path)
      if (text === undefined) return []
      return `${hash(text)} ${path} ${wanted === 'copy' ? Buffer.from(text).toString('base64') : ''}`
    })
    return lines(...rows, 'end')
  },
  // A bad value does not end the service. The sentence is that of Home Assistant.
  'survey-log': (words, guest) =>
    lines(
      ...words
        .filter((path) => /^\s*timeout: [a-z]/m.test(read(guest, path) ?? ''))
        .map((path) => `after ERROR Invalid config for 'timeout' at ${path}`),
      'end',
    ),
  'revert-inspect': ([, ...paths], guest) =>
    lines(...paths.map((path) => describeFile(guest, path)), 'end'),
  'revert-from-copy': ([path = ''], guest) =>
    lines(Buffer.from(read(guest, path) ?? '').toString('base64'), 'end'),
  'file-resolve': ([path = ''], guest) =>
    read(guest, path) === undefined
      ? lines(`real ${path}`, 'end')
      : lines(`real ${path}`, 'exists', 'end'),
  'file-read': ([, path = ''], guest) =>
    lines('file 0 0 640', Buffer.from(read(guest, path) ?? '').toString('base64'), 'end'),
  'node-reload': () => lines('end'),
  'revert-mounts'([, ...paths], guest) {
    const { unmounted, hasShareServer } = insideOf(guest)
    if (paths[0] && !hasShareServer) return { ...lines(`refused mount-gone ${paths[0]}`), code: 1 }
    const fstab = read(guest, '/etc/fstab') ?? ''
    for (const path of unmounted)
      if (paths.includes(path) || !fstab.includes(` ${path} `)) unmounted.delete(path)
    return lines('end')
  },
  'guard-inspect': () => lines('end'),
  'guard-arm': () => lines('end'),
  'guard-run': () => lines('end'),
  'guard-confirm': () => lines('confirmed'),
  'revert-created': () => lines('end'),
  'revert-data': () => lines('end'),
  'revert-read-back': () => lines('end'),
  'revert-keep': keep,
  'revert-write': put('wanted'),
  'revert-return': put('found'),
}
