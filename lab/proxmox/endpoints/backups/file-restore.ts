/** Single files of a container's backup on a backup server, in the shapes of PVE 9.2.11. */
import { gzipSync } from 'node:zlib'
import { days } from '../../../../lib/base/clock.ts'
import type { Guest } from '../../../world/types.ts'
import { needed, text } from '../../parameters.ts'
import { died, wrongParameters } from '../../response.ts'
import { type Call, type Kit, type Route, remote } from '../../routing.ts'
import { archiveOf } from './restore.ts'

const ARCHIVE = 'root.pxar.didx'

/** A text is a file, and null a symbolic link. */
type Entry = string | null | Folder
type Folder = { [name: string]: Entry }

const isFolder = (entry: Entry | undefined): entry is Folder =>
  typeof entry === 'object' && entry !== null

const filesOf = ({ name, net }: Pick<Guest, 'name' | 'net'>): Folder => ({
  bin: null,
  etc: {
    hostname: `${name}\n`,
    hosts: `127.0.0.1 localhost\n${net.ip} ${name}\n`,
    network: { interfaces: `auto eth0\niface eth0 inet static\n\taddress ${net.ip}/24\n` },
  },
  home: {},
  opt: { [name]: { 'config.yaml': `name: ${name}\nlog_level: info\n` } },
  root: { '.profile': 'mesg n 2> /dev/null || true\n', 'notes.txt': 'A file of the demo.\n' },
})

const flattened = (entry: Entry, path: string): [path: string, content: string][] => {
  if (!isFolder(entry)) return entry === null ? [] : [[path, entry]]
  const inside = Object.entries(entry).flatMap(([name, one]) => flattened(one, `${path}/${name}`))
  return [[`${path}/`, ''], ...inside]
}

/** Little-endian fields of 16 bits; one of 32 bits below 65,536 is the number and a 0. */
const words = (...values: number[]): Buffer =>
  Buffer.from(values.flatMap((value) => [value & 255, value >> 8]))

/** Below 64 KiB. gzip supplies the deflated data and its CRC-32. */
const zipOf = (files: [path: string, content: string][]): Buffer => {
  const [DEFLATE, JANUARY_2026] = [8, (46 << 9) | (1 << 5) | 1]
  let [entries, index] = [Buffer.alloc(0), Buffer.alloc(0)]
  for (const [path, content] of files) {
    const [name, gzip] = [Buffer.from(path), gzipSync(content)]
    const data = gzip.subarray(10, -8)
    const head = Buffer.concat([
      words(20, 0, DEFLATE, 0, JANUARY_2026),
      gzip.subarray(-8, -4),
      words(data.length, 0, Buffer.byteLength(content), 0, name.length, 0),
    ])
    const place = words(0, 0, 0, 0, 0, entries.length, 0)
    index = Buffer.concat([index, words(0x4b50, 0x0201, 20), head, place, name])
    entries = Buffer.concat([entries, words(0x4b50, 0x0403), head, name, data])
  }
  const sizes = [files.length, files.length, index.length, 0, entries.length, 0]
  return Buffer.concat([entries, index, words(0x4b50, 0x0605, 0, 0, ...sizes, 0)])
}

const coded = (path: string): string => Buffer.from(path).toString('base64')

export const fileRestoreRoutes = (kit: Kit): Route[] => {
  const find = ({ caller, node, values }: Call) => {
    const backup = archiveOf(kit, caller, node, values.volume!)
    if (kit.world.storage(values.storage!)?.type !== 'pbs')
      throw wrongParameters({ storage: 'Only PBS storages supported for file-restore.' })
    if (backup.subtype !== 'lxc') throw died('the simulation has no files of virtual machines')
    const given = values.filepath === '/' ? '' : values.filepath!
    const names = Buffer.from(given, 'base64').toString().split('/').filter(Boolean)
    const entry = names.reduce<Entry | undefined>(
      (at, name) => (isFolder(at) && Object.hasOwn(at, name) ? at[name] : undefined),
      { [ARCHIVE]: filesOf(backup.saved) },
    )
    return { backup, names, entry }
  }

  const list = (call: Call) => {
    const { backup, names, entry } = find(call)
    if (names.length === 0)
      return [
        { type: 'd', leaf: 0, text: ARCHIVE, filepath: coded(`/${ARCHIVE}`), size: backup.size },
      ]
    if (entry === undefined) throw died(`path "${names.join('/')}" not found in catalog`)
    if (!isFolder(entry)) throw died('parent is not a directory - internal error')
    const mtime = Math.floor((backup.at - days(9)) / 1000)
    return Object.entries(entry).map(([name, one]) => ({
      // Only the top has a slash in front.
      ...{ text: name, filepath: coded([...names, name].join('/')), leaf: isFolder(one) ? 0 : 1 },
      ...(typeof one === 'string'
        ? { type: 'f', size: Buffer.byteLength(one), mtime }
        : { type: one ? 'd' : 'l' }),
    }))
  }

  /** Answers 200 before it reads, so a missing file or a damaged chunk only ends the answer. */
  const download = (call: Call): Buffer => {
    const { backup, names, entry } = find(call)
    if (!entry || backup.isTruncated) return Buffer.alloc(0)
    return isFolder(entry) ? zipOf(flattened(entry, names.at(-1) ?? '')) : Buffer.from(entry)
  }

  const more = { privileged: true, rules: { volume: needed(text()), filepath: needed(text()) } }
  return [
    remote('storage/{storage}/file-restore/list', 'all', list, more),
    remote('storage/{storage}/file-restore/download', 'all', download, more),
  ]
}
