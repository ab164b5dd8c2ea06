/** Reads the output of the scan script. A host can print anything, so every value is checked. */
import { posix } from 'node:path'
import { unescape as decode } from 'node:querystring'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import { disarmed, harmless } from '../../../base/sanitize.ts'
import { languagesOf, MARKERS } from '../markers.ts'
import type { Coverage, FoundProject, GitState } from '../types.ts'
import { parseRemote } from './remote.ts'
import { MAX_PROJECTS } from './script.ts'
import type { ScanTarget } from './targets.ts'

/** Values with their percent escapes. */
type Fields = Partial<Record<string, string>>

export type ScanOutput = Coverage & {
  found: FoundProject[]
  files: number
  hasEnded: boolean
  /** The limit that was reached, as a sentence. */
  cut: string | undefined
}

const MAX_TEXT = 4096
const MAX_UNREAD = 1000
/** The year 2100. */
const LAST_SECOND = 4_102_444_800

/** Ignores a last line that was cut off. */
export const parseScan = (output: string, target: ScanTarget): ScanOutput => {
  const lines = output.split('\n').slice(0, -1)
  const all = (kind: string, most: number) =>
    lines
      .filter((line) => line.startsWith(`${kind} `))
      .slice(0, most)
      .map((line) => fieldsOf(line.slice(kind.length + 1)))
  const [end] = all('end', 1)
  const [cut] = all('cut', 1)
  const unread = all('unread', MAX_UNREAD).map(({ path }) => pathOf(path))
  return {
    found: all('project', MAX_PROJECTS)
      .filter(({ path }) => path?.startsWith('/'))
      .map((fields) => projectOf(fields, target)),
    shares: all('share', 100).map(({ source }) => shareOf(source)),
    unread,
    files: countOf(end?.files) ?? 0,
    hasEnded: end !== undefined,
    cut: unread.length === MAX_UNREAD ? 'Too many folders cannot be read.' : cut && limitText(cut),
  }
}

const fieldsOf = (line: string): Fields =>
  Object.fromEntries(line.split('&', 30).map((pair) => pair.slice(0, 4 * MAX_TEXT).split('=', 2)))

const limitText = ({ limit, path }: Fields): string => {
  if (limit === 'time') return 'The time ran out. Exclude folders or raise projects.maxMinutes.'
  if (limit === 'projects') return `It has more than ${MAX_PROJECTS} projects. Exclude folders.`
  return `${harmless(pathOf(path))} has too many files or folders. See projects.exclude and projects.maxFiles.`
}

const projectOf = (fields: Fields, { host, backupOf }: ScanTarget): FoundProject => {
  const path = pathOf(fields.path)
  const named = textOf(fields.markers).split(' ')
  const markers = [...MARKERS.keys()].filter((marker) => named.includes(marker))
  const endings = [...textOf(fields.endings).matchAll(/(\w{1,8}):(\d{1,9})/g)]
  const share = fields.share && shareOf(fields.share)
  const readme = proseOf(fields.readme)
  const modifiedAt = timeOf(fields.modified) ?? 0
  const git = markers.includes('.git') ? gitOf(fields) : undefined
  const changedAt = Math.max(modifiedAt, git?.committedAt ?? 0)
  return {
    identity: share ? sharedIdentity(share, fields) : `${host.id}:${fields.path}`,
    host,
    name: posix.basename(path) || '/',
    path,
    share,
    markers,
    languages: languagesOf(
      markers,
      endings.map(([, ending, files]) => [ending!, Number(files)]),
    ),
    description: harmless(proseOf(fields.description) || introductionOf(readme)),
    readme,
    bytes: countOf(fields.bytes) ?? 0,
    files: countOf(fields.files) ?? 0,
    modifiedAt,
    git,
    backup: backupOf({
      path,
      isShared: Boolean(share),
      isOnRootDisk: fields.mount === '/',
      changedAt,
    }),
  }
}

/** The first line of prose before any code or section: those hold commands and logins, and viewers see this. */
const introductionOf = (readme: string) => {
  const [opening = ''] = readme.trimStart().split(/```|~~~|<pre|<!--|\n##/, 1)
  return /^\p{L}.*/mu.exec(opening)?.[0]
}

/** The path on the file server, wherever a host has mounted it. */
const sharedIdentity = (share: string, { path = '', mount = '', inner = '' }: Fields) =>
  `share:${posix.resolve(`/${share}/${inner}/${path.slice(mount.length)}`)}`

const gitOf = (fields: Fields): GitState => ({
  branch: harmless(textOf(fields.branch), 100) || undefined,
  commit: /^[0-9a-f]{40}$/.exec(fields.commit ?? '')?.[0],
  committedAt: timeOf(fields.committed),
  remote: parseRemote(textOf(fields.remote)),
  uncommitted: countOf(fields.uncommitted),
  unpushed: countOf(fields.unpushed),
  stashes: countOf(fields.stashes),
})

const textOf = (value = '') => decode(value).slice(0, MAX_TEXT)

/** Control and invisible characters become question marks, as in `ls`. */
const pathOf = (value = '') => disarmed(textOf(value).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?'))

const shareOf = (value = '') => pathOf(value).replace(/^.*@/, '')

/** Very long words are keys or encoded data, and would make the search for secrets slow. */
const proseOf = (value = '') => withoutSecrets(disarmed(textOf(value)).replace(/[\w.-]{60,}/g, '…'))

const countOf = (value = '') =>
  /^\d{1,15}\n?$/.test(textOf(value)) ? Number(textOf(value)) : undefined

const timeOf = (value = '') => {
  const seconds = countOf(value)
  return seconds && Math.min(seconds, LAST_SECOND) * 1000
}
