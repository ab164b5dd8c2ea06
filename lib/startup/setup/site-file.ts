/** Adds, renews and removes one site in jarvis.yaml. The other sites, settings and comments stay. */
import { accessSync, constants, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isSeq } from 'yaml'
import type { ClusterNodeConfig, SiteConfig } from '../../base/config/cluster.ts'
import { type Config, loadConfig, type ProcessVariables } from '../../base/config/config.ts'
import { siteId, siteName } from '../../base/config/schema.ts'
import { siteEntries, siteReferences } from '../../base/config/sites.ts'
import { readConfigFile } from '../../base/config/yaml-file.ts'
import { AppError } from '../../base/errors.ts'
import { readTextFile } from '../../base/input/text.ts'
import { writePrivateFile } from '../../base/private-file.ts'
import { DEFAULT_SITE, refIn, type SiteId, siteNamed } from '../../base/sites.ts'
import { didYouMean } from '../../base/suggest.ts'
import { documentOf } from '../../base/yaml/document.ts'
import type { HostKeys } from '../../cluster/ssh/host-keys.ts'
import type { RoleToken } from './apply-plan.ts'
import {
  amendConfig,
  type Draft,
  type DraftToken,
  draftConfig,
  type SiteLabel,
  withoutSite,
  withTokens,
} from './config-text.ts'
import { roles } from './options.ts'
import { userOf } from './plan.ts'
import { rememberRemoved } from './removed-sites.ts'
import { writeConfig } from './write-config.ts'

/** `env` may hold secrets that the file leaves out. */
export type SiteFile = { file: string; root: string; env: ProcessVariables }

export const envFor = ({ file, env }: Omit<SiteFile, 'root'>): ProcessVariables => ({
  ...env,
  JARVIS_CONFIG: file,
  JARVIS_LAB: undefined,
  JARVIS_SETUP: undefined,
  // A container without a file would start the set-up.
  JARVIS_CONTAINER: undefined,
})

/** The configuration in the file, whatever mode the environment asks for. Throws `invalid`. */
export const configOf = (at: SiteFile): Config => loadConfig({ root: at.root, env: envFor(at) })

/** Checks what a person has typed; `default` is the site without an id. Throws `invalid`. */
export const labelFrom = (typedId: string, typedName = ''): SiteLabel => {
  const [id, name] = [siteNamed(typedId.trim()), typedName.trim() || undefined]
  const wrongId = siteId.optional().safeParse(id).error?.issues[0]
  if (wrongId)
    throw new AppError('invalid', `This id cannot be used: ${wrongId.message}.`, {
      next: 'For example: berlin, or rack-2.',
    })
  const wrongName = siteName.optional().safeParse(name).error?.issues[0]
  if (wrongName) throw new AppError('invalid', `The name ${wrongName.message}.`)
  return { id, name }
}

/** Throws `not-found` with the ids that exist. */
export const siteIn = ({ clusters }: Pick<Config, 'clusters'>, id: SiteId): SiteConfig => {
  const site = clusters.find((one) => one.id === id)
  if (site) return site
  const [name, names] = [id ?? DEFAULT_SITE, clusters.map((one) => one.id ?? DEFAULT_SITE)]
  throw new AppError('not-found', `There is no site ${name}${didYouMean(name, names) || '.'}`, {
    next: `The sites are: ${names.join(', ')}.`,
  })
}

const listsSites = (file: string): boolean => {
  const list = documentOf(readTextFile(file)).get('clusters')
  return isSeq(list) ? list.items.length > 0 : Boolean(list)
}

/**
 * The configuration that has to survive when the site `id` is written. Undefined if there is no file,
 * or if that site is all it can hold. Throws `invalid`: sites of a file with mistakes would be lost.
 */
export const configAround = (at: SiteFile, id: SiteId): Config | undefined =>
  existsSync(at.file) && (id !== undefined || listsSites(at.file)) ? configOf(at) : undefined

/** Throws `conflict` unless the file exists and can be replaced. */
export const demandChangeable = (file: string): void => {
  try {
    accessSync(file, constants.W_OK)
    accessSync(dirname(file), constants.W_OK)
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    const isGone = code === 'ENOENT'
    throw new AppError('conflict', `${file} ${isGone ? 'is missing' : `is read-only (${code})`}.`, {
      cause,
      next: isGone
        ? 'Put it back, or create it with jarvis setup.'
        : 'Make it and its folder writable, or edit clusters: in it yourself and restart Jarvis.',
    })
  }
}

/** The files with token secrets that only the site `id` uses. */
const secretFilesOf = (file: string, id: SiteId): string[] => {
  const shape = existsSync(file) ? readConfigFile(file).shape : undefined
  const filesOf = (isOwn: boolean) =>
    siteEntries(shape ?? {})
      .filter(({ site }) => (site.id === id) === isOwn)
      .flatMap(({ site }) => site.tokens.flatMap(({ secretFile }) => secretFile ?? []))
      .map((name) => resolve(dirname(file), name))
  const shared = filesOf(false)
  return [...new Set(filesOf(true))].filter((path) => !shared.includes(path))
}

/** Returns those that stay: a file outside of `secrets/` may belong to another program. */
const deleteSecretFiles = (file: string, paths: string[]): string[] =>
  paths.filter((path) => {
    if (dirname(path) !== resolve(dirname(file), 'secrets')) return true
    try {
      rmSync(path, { force: true })
      return false
    } catch {
      return true
    }
  })

const save = (at: SiteFile, text: string): void =>
  writeConfig(at.file, text, { root: at.root, env: envFor(at), overwrite: true, keepsLink: true })

/**
 * A named site has its secrets in files of its own, such as `secrets/berlin-audit`. No existing file
 * is overwritten unless it is in `replaceable`. After an error all files are as before.
 */
const saveWithTokens = (
  at: SiteFile,
  { id, tokens, replaceable }: { id: SiteId; tokens: RoleToken[]; replaceable: string[] },
  textWith: (tokens: DraftToken[]) => string,
): void => {
  const before = new Map<string, string | undefined>()
  const pathOf = (name: string) => resolve(dirname(at.file), name)
  const isFree = (path: string) =>
    !before.has(path) && (replaceable.includes(path) || !existsSync(path))
  const store = ({ secret, ...token }: RoleToken): DraftToken => {
    const usual = join('secrets', `${id}-${token.roles[0]}`)
    let secretFile = usual
    for (let n = 2; !isFree(pathOf(secretFile)); n++) secretFile = `${usual}.${n}`
    const path = pathOf(secretFile)
    try {
      const old = existsSync(path) ? readFileSync(path, 'utf8') : undefined
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
      writePrivateFile(path, `${secret}\n`)
      before.set(path, old)
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException
      throw new AppError('failed', `${path} cannot be written (${code}).`, {
        cause,
        next: 'Make its folder writable, then try again.',
      })
    }
    return { ...token, secretFile }
  }
  try {
    save(at, textWith(id === undefined ? tokens : tokens.map(store)))
  } catch (error) {
    for (const [path, old] of before)
      if (old === undefined) rmSync(path, { force: true })
      else writePrivateFile(path, old)
    throw error
  }
  deleteSecretFiles(
    at.file,
    replaceable.filter((path) => !before.has(path)),
  )
}

/** Adds or renews `draft.site`. `known`: see `amendConfig`. */
export const saveSite = (
  at: SiteFile,
  draft: Draft & { tokens: RoleToken[] },
  known?: ClusterNodeConfig[],
): void => {
  const id = draft.site?.id
  const config = existsSync(at.file) ? configOf(at) : undefined
  // A file that the owner has named may be the source of the new token.
  const replaceable = secretFilesOf(at.file, id).filter(
    (path) => id !== undefined && path.startsWith(resolve(dirname(at.file), 'secrets', `${id}-`)),
  )
  saveWithTokens(at, { id, tokens: draft.tokens, replaceable }, (tokens) =>
    config
      ? amendConfig(readTextFile(at.file), { ...draft, tokens }, known)!
      : draftConfig({ ...draft, tokens }),
  )
}

export const addTokens = (at: SiteFile, id: SiteId, tokens: RoleToken[]): void =>
  saveWithTokens(at, { id, tokens, replaceable: [] }, (stored) =>
    withTokens(readTextFile(at.file), id, stored),
  )

/** Throws `not-found`, or `conflict` with what is in the way. */
export const demandRemovable = (at: SiteFile, id: SiteId): SiteConfig => {
  demandChangeable(at.file)
  const config = configOf(at)
  const site = siteIn(config, id)
  const name = id ?? DEFAULT_SITE
  if (config.clusters.length === 1)
    throw new AppError('conflict', `${name} is the last site, so it cannot be removed.`, {
      next: 'Add another site first.',
    })
  const { shape, where } = readConfigFile(at.file)
  const nodes = site.nodes.flatMap((node) => [node.name, ...node.aliases])
  const isNode = (host: string) => nodes.some((n) => n.toLowerCase() === host.toLowerCase())
  const paths = [
    ...siteReferences(shape!).flatMap((found) => (found.site === id ? [found.path] : [])),
    ...shape!.containers.hosts.flatMap((host, i) =>
      id === undefined && isNode(host) ? [['containers', 'hosts', i]] : [],
    ),
  ]
  if (paths.length === 0) return site
  const settings = paths.map((path) => `${path.join('.')} (line ${where(path)})`).join(', ')
  throw new AppError('conflict', `Settings still refer to ${name}: ${settings}.`, {
    next: `Take them out of ${at.file} first.`,
  })
}

/** What is left of a removed site. */
export type RemovedSite = { site: SiteConfig; users: string[]; notes: string[] }

/** Changes nothing in Proxmox. Throws like `demandRemovable`. */
export const removeSite = (at: SiteFile, id: SiteId): RemovedSite => {
  const site = demandRemovable(at, id)
  const files = secretFilesOf(at.file, id)
  rememberRemoved(configOf(at).data, site)
  save(at, withoutSite(readTextFile(at.file), id))
  const left = deleteSecretFiles(at.file, files)
  const tokens = site.tokens.map((token) => token.id)
  const users = [...new Set(tokens.map((token) => token.split('!')[0]!))]
  const own = users.filter((user) => roles.some((role) => userOf(role) === user))
  const commands = own.map((user) => `pveum user delete ${user}`).join('; ')
  const notes = [
    `Unless you have deleted them in Proxmox, these users remain: ${users.join(', ')}, with the tokens ${tokens.join(', ')}.`,
    commands && `If no other Jarvis uses them, run this on a node of that cluster: ${commands}`,
    'If Jarvis had SSH access, delete its line, which ends in "jarvis", from /etc/pve/priv/authorized_keys there, and from /root/.ssh/authorized_keys2 on each node.',
    left.length > 0 && `These files with its secrets were not deleted: ${left.join(', ')}.`,
    `The audit log keeps its entries. The old configuration is ${at.file}.before.`,
  ]
  return { site, users, notes: notes.filter((note): note is string => Boolean(note)) }
}

/** Hosts of the site without an id have no prefix, so only its nodes can be told from `ssh.hosts`. */
export const forgetHostKeys = (keys: HostKeys, { id, nodes }: SiteConfig): void => {
  const isOwn = (host: string) =>
    id === undefined ? nodes.some(({ name }) => name === host) : host.startsWith(refIn(id, ''))
  for (const { host } of keys.list()) if (isOwn(host)) keys.forget(host)
}
