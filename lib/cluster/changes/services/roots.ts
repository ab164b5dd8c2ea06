/** Chooses the paths that Jarvis follows for a service, from what its survey has printed. Pure. */

import { dirname, normalize } from 'node:path'
import { isBelow, isPlainPath } from '../../../base/sanitize.ts'
import { LOCAL_TYPES } from '../../inside/script.ts'
import type { Root } from './types.ts'

/** These folders belong to the whole system, or to many services. */
const SHARED =
  /^\/(?:proc|sys|dev|run|var\/run|tmp|etc\/(?:ssh|sudoers[.\w]*|g?shadow|localtime|timezone))(?:\/|$)|\/\.ssh|^\/(?:root|home(?:\/[^/]+)?|usr|opt|srv|var(?:\/lib(?:\/docker)?|\/log)?|etc(?:\/(?:default|init\.d|cron[.\w]*|logrotate\.d|logcheck|pam\.d|apparmor\.d|ufw|systemd|ssl|security|profile\.d|sysctl\.d|insserv\.conf\.d|dhcp|network))?)$/

export const isSharedPath = (path: string): boolean => SHARED.test(path)

/** A boot empties /run, and on most systems /tmp. The folders that the system keeps there do not count. */
export const isVolatile = (path: string): boolean =>
  /^\/(?:tmp|run)\/(?!(?:systemd|user|udev|dbus|credentials|docker|containerd)\b|lock$)/.test(path)

const MOST = { own: 40, included: 80, used: 15, volatile: 10 }
export const MOST_ROOTS = 160

/** Lists the folders above a path, from the top down. */
export const listAbove = (path: string): string[] =>
  [...path.matchAll(/(?!^)\//g)].map(({ index }) => path.slice(0, index))

export const listMounts = (output: string): string[][] =>
  listValues(output, 'mounted').map((line) => line.split(' '))

export const listValues = (block: string, word: string): string[] => [
  ...new Set(
    [...block.matchAll(new RegExp(`^${word} (.{1,1000})$`, 'gm'))].map(([, value = '']) => value),
  ),
]
const listQuoted = (text = ''): string[] =>
  [...text.matchAll(/"([^"]*)"/g)].map(([, one = '']) => one)

export const listVolumes = (block: string): string[] =>
  listValues(block, 'mount')
    .map((line) => listQuoted(line)[0] ?? '')
    .filter(isPlainPath)
    .slice(0, MOST.own)

export const listShares = (mounts: readonly string[][]): string[] =>
  mounts
    .filter(([, type = '']) =>
      /^(?:nfs4?|cifs|smb3|ceph|9p|virtiofs|fuse\.(?:rclone|sshfs))$/.test(type),
    )
    .map(([path = '']) => path.replaceAll('\\040', ' '))
    .filter(isPlainPath)
    .slice(0, MOST.used)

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

const toWhole = (path: string): Root => ({ scope: 'whole', path })
const toMode = (path: string): Root => ({ scope: 'mode', path })

const PLEX = 'Library/Application Support/Plex Media Server/Preferences.xml'

/** Only the code of these applications knows these paths. `of` matches the name of a unit or an image. */
export const BUILT_IN: readonly (Root & { of: RegExp })[] = [
  { of: /^frigate\.service$/, scope: 'top', path: '/config' },
  { of: /nginx-proxy-manager|npmplus/, scope: 'top', path: '/data/nginx' },
  { of: /^plexmediaserver\./, scope: 'whole', path: `/var/lib/plexmediaserver/${PLEX}` },
  { of: /\/(?:plex|pms-docker)\b/, scope: 'whole', path: `/config/${PLEX}` },
]

const listBuiltIn = (program: string, volumes: readonly string[][]): Root[] =>
  BUILT_IN.filter(({ of }) => of.test(program)).flatMap(({ scope, path }) => {
    if (program.endsWith('.service')) return { scope, path }
    const [source, target = ''] = volumes.findLast(([, at = '']) => isBelow(path, at)) ?? []
    return source ? { scope, path: source + path.slice(target.length) } : []
  })

const listOwn = (block: string, program: string, mounts: readonly string[][]): Root[] => {
  const [folder, composeFiles = ''] = listQuoted(listValues(block, 'compose')[0])
  const volumes = listValues(block, 'mount').map(listQuoted)
  const roots = listValues(block, 'file').map(toWhole)
  if (folder) {
    const further = listValues(block, 'composes').map(normalize)
    for (const path of new Set([...composeFiles.split(','), `${folder}/.env`, ...further]))
      roots.push({ scope: 'whole', path, isOfCompose: true })
  }
  for (const [path = '', target = ''] of volumes) {
    const isConfiguration = target.startsWith('/etc/') || /\w\.\w{2,4}$/.test(target)
    roots.push({ scope: isConfiguration ? 'whole' : 'top', path })
  }
  roots.push(...listBuiltIn(program, volumes))
  roots.push(...listValues(block, 'path').map((path) => toRoot(path.replace(/\/$/, ''))))
  const findDisk = (path: string) => mounts.findLast(([at = '']) => isBelow(path, at))
  // A folder beside the Compose file, or one that a container calls its configuration, is no library of media.
  const holdsSettings = ({ path }: Root): boolean =>
    (!!folder && isBelow(path, folder) && findDisk(path) === findDisk(folder)) ||
    volumes.some(([source, target]) => source === path && target?.endsWith('/config'))
  return roots.filter((root) => mayRead(holdsSettings(root) ? toWhole(root.path) : root, mounts))
}

/** Many configurations mention these files, which belong to none of them. */
const OF_ALL =
  /^\/etc\/(?:passwd|group|hosts|resolv\.conf|fstab|mime\.types)$|\/ca-certificates\.crt$|\.(?:pid|sock|lock)$/

const USUAL_ENDING = /\.(?:conf|cnf|ya?ml|toml|ini)$/

/** The folder of an included pattern is followed, so that a new file in it is seen. */
const listIncluded = (block: string, mounts: readonly string[][]): Root[] => {
  const folders = listValues(block, 'pattern')
    .map((one): Root => ({ scope: USUAL_ENDING.test(one) ? 'top' : 'whole', path: dirname(one) }))
    .filter(({ path }) => mayRead(toWhole(path), mounts))
  const isListed = (path: string): boolean =>
    folders.some(
      (one) => one.path === dirname(path) && (one.scope === 'whole' || USUAL_ENDING.test(path)),
    )
  const files = listValues(block, 'includes').filter((path) => !isListed(path))
  return [...folders, ...files.map(toWhole).filter((root) => mayRead(root, mounts))]
}

/** Each folder comes after those above it, which a boot loses too. */
export const listVolatile = (block: string, word: 'volatile' | 'remade'): string[] => {
  const folders = listValues(block, word)
    .filter(isPlainPath)
    .flatMap((path) => [...listAbove(path), path])
  return [...new Set(folders)].filter(isVolatile).slice(0, MOST.volatile)
}

/** `program` is the image of a container, or the name of a unit. */
export const chooseRoots = (
  block: string,
  program: string,
  mounts: readonly string[][],
): Root[] => {
  const own = listOwn(block, program, mounts).slice(0, MOST.own)
  const isNew = ({ path }: Root): boolean =>
    !OF_ALL.test(path) &&
    !own.some((one) => (one.scope === 'whole' ? isBelow(path, one.path) : one.path === path))
  const used = listValues(block, 'uses')
    .map(toMode)
    .filter((root) => mayRead(root, mounts))
  return [
    ...own,
    ...listIncluded(block, mounts).filter(isNew).slice(0, MOST.included),
    ...used.filter(isNew).slice(0, MOST.used),
    ...listVolatile(block, 'volatile').map(toMode),
  ]
}
