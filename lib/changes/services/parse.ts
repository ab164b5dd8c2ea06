/** Reads what the scripts of a survey print. A guest can write anything there. Pure. */

import { isBelow, isPlainPath } from '../../base/sanitize.ts'
import { clockIn } from '../../cluster/inside/parse-services.ts'
import { LOCAL_TYPES } from '../../cluster/inside/script.ts'
import type { Owner } from '../../cluster/inside/types.ts'
import type { FileVersion } from '../types.ts'
import { parseTraits } from './traits.ts'
import type { KnownFile, Root, ServiceState } from './types.ts'

/** These folders belong to the whole system, or to many services. */
const SHARED =
  /^\/(?:proc|sys|dev|run|var\/run|tmp|etc\/(?:ssh|sudoers[.\w]*|g?shadow|localtime|timezone))(?:\/|$)|\/\.ssh|^\/(?:root|home(?:\/[^/]+)?|usr|opt|srv|var(?:\/lib(?:\/docker)?|\/log)?|etc(?:\/(?:default|init\.d|cron[.\w]*|logrotate\.d|logcheck|pam\.d|apparmor\.d|ufw|systemd|ssl|security|profile\.d|sysctl\.d|insserv\.conf\.d|dhcp|network))?)$/

export const isSharedPath = (path: string): boolean => SHARED.test(path)

const MOST_ROOTS = 25

const listValues = (block: string, word: string): string[] => [
  ...new Set(
    [...block.matchAll(new RegExp(`^${word} (.{1,1000})$`, 'gm'))].map(([, value = '']) => value),
  ),
]
const listQuoted = (text = ''): string[] =>
  [...text.matchAll(/"([^"]*)"/g)].map(([, one = '']) => one)

const toRoot = (path: string): Root => ({ scope: path.startsWith('/etc/') ? 'whole' : 'top', path })

/** Of a disk beside the root disk, only folders of configuration are read, because a disk with media may sleep. */
export const mayRead = ({ path, scope }: Root, mounts: readonly string[][]): boolean => {
  if (!isPlainPath(path) || isSharedPath(path)) return false
  const [, type] = mounts.findLast(([at = '']) => isBelow(path, at)) ?? []
  if (type === undefined) return true
  const isLocal = new RegExp(`^(?:${LOCAL_TYPES}|tmpfs)$`).test(type)
  return (
    isLocal && (scope === 'whole' || /^\/(?:var|opt|usr)\/|conf|appdata|homeassistant/i.test(path))
  )
}

const listRoots = (block: string): Root[] => {
  const [folder, composeFiles = ''] = listQuoted(listValues(block, 'compose')[0])
  const files = [...listValues(block, 'file'), ...composeFiles.split(',')]
  if (folder) files.push(`${folder}/.env`)
  const roots = files.map((path): Root => ({ scope: 'whole', path }))
  for (const [path = '', target = ''] of listValues(block, 'mount').map(listQuoted)) {
    const isConfiguration = target.startsWith('/etc/') || /\w\.\w{2,4}$/.test(target)
    roots.push({ scope: isConfiguration ? 'whole' : 'top', path })
  }
  return [...roots, ...listValues(block, 'path').map((path) => toRoot(path.replace(/\/$/, '')))]
}

const MOST_REFERENCES = 15
/** Many configurations mention these files, which belong to none of them. */
const OF_ALL =
  /^\/etc\/(?:passwd|group|hosts|resolv\.conf|fstab|mime\.types)$|\/ca-certificates\.crt$|\.(?:pid|sock|lock)$/

const addReferences = (roots: Root[], block: string, mounts: readonly string[][]): Root[] => {
  const references = [
    ...listValues(block, 'includes').map((path): Root => ({ scope: 'whole', path })),
    ...listValues(block, 'uses').map((path): Root => ({ scope: 'mode', path })),
  ]
    .filter(({ path }) => !OF_ALL.test(path) && mayRead({ scope: 'top', path }, mounts))
    .filter(({ path }) => !roots.some((one) => one.scope === 'whole' && isBelow(path, one.path)))
    .filter(({ path }) => !roots.some((one) => one.path === path))
  return [...roots, ...references.slice(0, MOST_REFERENCES)]
}

export const listMounts = (output: string): string[][] =>
  listValues(output, 'mounted').map((line) => line.split(' '))

const VERSION = /^([\w.@+-]{1,64}) ([A-Za-z_@-]{0,20}\d+[.-]\d[\w.+-]{0,30}|v?\d{1,8})$/
const IMAGE = /^image (sha256:[0-9a-f]{64}) ([\w./:@-]{1,250}) "(?:([\w.+-]{1,40})"$)?/m
const isPackage = (name: string): boolean => /^\w[\w+.-]{0,79}$/.test(name)

/** `at`: when the script began (ms). */
export const parseServiceStates = (
  output: string,
  asked: readonly Owner[],
  at: number,
): ServiceState[] => {
  const [head = '', ...blocks] = output.split(/^service /m)
  const toOwnTime = clockIn(head, at)
  const mounts = listMounts(head)
  return asked.flatMap(({ kind, name }) => {
    const block = blocks.find((one) => one.startsWith(`${kind}:${name}\n`))
    if (!block) return []
    const [, id, tag = '', version] = IMAGE.exec(block) ?? []
    const versions = listValues(block, 'version').map((line) => VERSION.exec(line)?.slice(1))
    const roots = listRoots(block).filter((root) => mayRead(root, mounts))
    return {
      kind,
      name,
      roots: addReferences(roots.slice(0, MOST_ROOTS), block, mounts),
      packages: listValues(block, 'package').filter(isPackage),
      libraries: listValues(block, 'library').filter(isPackage),
      versions: Object.fromEntries(versions.filter((pair) => pair !== undefined)),
      image: id ? { id, tag, version } : undefined,
      packageVersion: /^release (\d[\w.]{0,30})/m.exec(block)?.[1],
      traits: parseTraits(block),
      isUninstalled: /^load not-found$/m.test(block) || undefined,
      loadedAt: toOwnTime(Math.max(0, ...listValues(block, 'loaded').map(Date.parse))),
    }
  })
}

/** `changedAt` is its ctime, which no program can set, and `writtenAt` its mtime (ms). */
export type ListedFile = {
  file: KnownFile
  changedAt?: number | undefined
  writtenAt?: number | undefined
}

/** man inode: the type is in the highest four bits of the mode. */
const TYPES: Record<number, FileVersion['type']> = { 4: 'folder', 8: 'file', 10: 'link' }
const ROW = /^([0-9a-f]{4}) (\d{1,10}) (\d{1,10}) (- - -|\d{1,15} \d{1,11} \d{1,11}) (\/.*)$/gm

export const parseListing = (
  output: string,
  at: number,
): { digest: string[]; files: Map<string, ListedFile> } => {
  const toOwnTime = clockIn(output, at)
  const files = new Map<string, ListedFile>()
  for (const [, hex = '', uid, gid, stamp = '', path = ''] of output.matchAll(ROW)) {
    const bits = Number.parseInt(hex, 16)
    const type = TYPES[bits >> 12]
    if (!type || !isPlainPath(path) || files.has(path)) continue
    // The mode of a link means nothing.
    if (type === 'link' && stamp === '- - -') continue
    const file: KnownFile = {
      type,
      uid: Number(uid),
      gid: Number(gid),
      mode: (bits & 0o7777).toString(8),
    }
    const [size, written = 0, changed = 0] = stamp.split(' ').map(Number)
    if (changed && type !== 'folder' && !/\.(?:db|sqlite3?|log)$/.test(path)) {
      file.stamp = stamp
      file.size = size
    }
    files.set(path, {
      file,
      changedAt: toOwnTime(changed * 1000),
      writtenAt: toOwnTime(written * 1000),
    })
  }
  return {
    digest: [...output.matchAll(/^digest ([\d ]{1,40})$/gm)].map(([, one = '']) => one),
    files,
  }
}
