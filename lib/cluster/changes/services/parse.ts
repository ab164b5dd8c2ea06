/** Reads what the scripts of a survey print. A guest can write anything there. Pure. */

import { isPlainPath } from '../../../base/sanitize.ts'
import { clockIn } from '../../inside/parse-services.ts'
import type { ServiceOwner } from '../../inside/types.ts'
import { parseProgram } from '../programs/program.ts'
import type { FileVersion } from '../types.ts'
import { parseImage } from './image.ts'
import {
  chooseRoots,
  listMounts,
  listShares,
  listValues,
  listVolatile,
  listVolumes,
} from './roots.ts'
import { parseSupervised } from './supervised.ts'
import { parseTraits } from './traits.ts'
import type { KnownFile, ServiceState } from './types.ts'

const VERSION = /^([\w.@+-]{1,64}) ([A-Za-z_@-]{0,20}\d+[.-]\d[\w.+-]{0,30}|v?\d{1,8})$/
const isPackage = (name: string): boolean => /^\w[\w+.-]{0,79}$/.test(name)

/** `at`: when the script began (ms). */
export const parseServiceStates = (
  output: string,
  asked: readonly ServiceOwner[],
  at: number,
): ServiceState[] => {
  const [head = '', ...blocks] = output.split(/^service /m)
  const toOwnTime = clockIn(head, at)
  const mounts = listMounts(head)
  const shares = listShares(mounts)
  return asked.flatMap(({ kind, name }) => {
    const block = blocks.find((one) => one.startsWith(`${kind}:${name}\n`))
    if (!block) return []
    const image = parseImage(block)
    const versions = listValues(block, 'version').map((line) => VERSION.exec(line)?.slice(1))
    return {
      kind,
      name,
      roots: chooseRoots(block, image?.tag ?? name, mounts),
      uid: Number(/^uid (\d{1,10})$/m.exec(block)?.[1]) || undefined,
      volumes: image && listVolumes(block),
      shares: shares.length > 0 ? shares : undefined,
      remade: listVolatile(block, 'remade'),
      startFile: listValues(block, 'start').find(isPlainPath),
      packages: listValues(block, 'package').filter(isPackage),
      libraries: listValues(block, 'library').filter(isPackage),
      runs: listValues(block, 'runs').filter(isPackage),
      mapped: listValues(block, 'mapped').filter(isPackage),
      program: parseProgram(block, toOwnTime),
      versions: Object.fromEntries(versions.filter((pair) => pair !== undefined)),
      image,
      packageVersion: /^release (\d[\w.]{0,30})/m.exec(block)?.[1],
      traits: parseTraits(block),
      supervised: parseSupervised(head, name, at),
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
