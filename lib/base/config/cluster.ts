/**
 * Checks `cluster` and `clusters` beyond their schema. Works on the parsed file as typed, so that its
 * mistakes are reported even if other lines are wrong.
 */

import { dirname, resolve } from 'node:path'
import { parseFingerprint } from '../address.ts'
import { readPemFile, whyUnreadable } from '../input/text.ts'
import type { Mistake, Path } from '../yaml/parse-yaml.ts'
import type { NodeAddress, Token, TokenRole } from './connections.ts'
import { exampleFor, type FileShape } from './schema.ts'
import { duplicateSites, siteEntries, unknownSites } from './sites.ts'
import type { FileReading } from './yaml-file.ts'

export type ClusterNodeConfig = NodeAddress & {
  aliases: string[]
  mac?: string | undefined
  /** SSH settings that differ from the defaults. */
  ssh?: SshHost | undefined
}
type SshHost = {
  address?: string | undefined
  port?: number | undefined
  user?: string | undefined
}

export type ClusterConfig = {
  nodes: ClusterNodeConfig[]
  /** The cluster's own CA as PEM; without it every node has a fingerprint. */
  ca?: string | undefined
  tokens: (Token & { roles: TokenRole[] })[]
}

/** A cluster or standalone host. At most one has no `id`. */
export type SiteConfig = ClusterConfig & {
  id?: string | undefined
  /** For display. */
  name?: string | undefined
  /** Only what differs from the global `poll`. */
  poll?: Partial<FileShape['poll']> | undefined
}

type Env = Record<string, string | undefined>
type FileText = { value?: string | undefined; mistakes: Mistake[] }

/** Returns the sites with their secrets, the one without an id first. Adds mistakes to `reading`. */
export const clustersOf = (reading: FileReading, file: string, env: Env): SiteConfig[] => {
  const base = dirname(file)
  const { shape, where, mistakes } = reading
  const read = lenientSites(reading.raw).map((raw) => {
    const ca = raw.ca === undefined ? { mistakes: [] } : readCa(raw.ca, raw, base, reading)
    const secrets = raw.tokens.map((_, i) => secretOf(raw, i, base, env, reading))
    mistakes.push(
      ...ca.mistakes,
      ...secrets.flatMap((s) => s.mistakes),
      ...unverifiableNodes(raw, reading),
      ...duplicateNames(raw, reading),
      ...missingAuditRole(raw, reading),
    )
    const nodes = raw.nodes.map(({ name = '', address = '', fingerprint }) => ({
      name,
      address,
      fingerprint: parseFingerprint(textOr(fingerprint) ?? ''),
    }))
    return { path: raw.at, site: { id: raw.id, ca: ca.value, nodes }, secrets }
  })
  mistakes.push(...duplicateSites(read, where))
  if (read.length === 0 && !mistakes.some(({ path }) => /^(clusters?|the file)$/.test(path)))
    mistakes.push({
      line: where(['cluster']),
      path: 'cluster',
      text: 'expected the cluster: its nodes and tokens',
      good: exampleFor(['cluster']),
    })
  if (!shape) return []
  mistakes.push(...unknownSites(shape, where))
  return siteEntries(shape).map(({ site }, n) => ({
    ...(site as Omit<SiteConfig, 'tokens'>),
    ca: read[n]!.site.ca,
    tokens: site.tokens.map(({ id, roles }, i) => ({
      id,
      roles,
      secret: read[n]!.secrets[i]!.value ?? '',
    })),
  }))
}

type LenientNode = { name?: string; address?: string; aliases: string[]; fingerprint?: unknown }
type LenientToken = { id?: string; secret?: string; secretFile?: string; roles: string[] }
type LenientCluster = {
  at: Path
  id?: string
  ca?: string
  nodes: LenientNode[]
  tokens: LenientToken[]
}

const textOr = (v: unknown) => (typeof v === 'string' ? v : undefined)
const texts = (v: unknown) =>
  Array.isArray(v) ? v.filter((x): x is string => typeof x === 'string') : []
const object = (v: unknown) => (v && typeof v === 'object' ? (v as Record<string, unknown>) : {})
const objects = (v: unknown) => (Array.isArray(v) ? v.map(object) : [])

const lenientSites = (raw: unknown): LenientCluster[] => {
  const { cluster, clusters } = object(raw)
  const file = { cluster: cluster ? object(cluster) : undefined, clusters: objects(clusters) }
  return siteEntries(file).map(({ path, site }) => lenientCluster(site, path))
}

const lenientCluster = (cluster: Record<string, unknown>, at: Path): LenientCluster => {
  return {
    at,
    id: cluster.id === undefined ? undefined : String(cluster.id),
    ca: textOr(cluster.ca),
    nodes: objects(cluster.nodes).map((n) => ({
      name: textOr(n.name),
      address: textOr(n.address),
      aliases: texts(n.aliases),
      fingerprint: n.fingerprint,
    })),
    tokens: objects(cluster.tokens).map((t) => ({
      id: textOr(t.id),
      secret: textOr(t.secret),
      secretFile: textOr(t.secretFile),
      roles: texts(t.roles),
    })),
  } as LenientCluster
}

export const readCa = (
  ca: string,
  { at }: { at: Path },
  base: string,
  { where }: FileReading,
): FileText => {
  const path = `${at.join('.')}.ca`
  const line = where([...at, 'ca'])
  const found = ca.includes('BEGIN CERTIFICATE')
    ? { value: ca, mistakes: [] }
    : readText(resolve(base, ca), path, line)
  if (found.value !== undefined && !found.value.includes('BEGIN CERTIFICATE'))
    return {
      mistakes: [
        { line, path, text: `${ca} contains no certificate`, good: exampleFor(['cluster', 'ca']) },
      ],
    }
  return found
}

/** The variable for the secret of a token; with `_FILE`, it names a file. */
const tokenVariable = (site: string | undefined, role = 'role'): string =>
  `JARVIS_TOKEN_${site ? `${site.replaceAll('-', '_')}_` : ''}${role}`.toUpperCase()

const secretOf = (
  { at, id, tokens }: LenientCluster,
  i: number,
  base: string,
  env: Env,
  reading: FileReading,
): FileText => {
  const role = tokens[i]!.roles[0]
  const example = `${id ? `${id}-` : ''}${role ?? 'token'}`
  const source = { at: [...at, 'tokens', i], variable: tokenVariable(id, role), example }
  return readTokenSecret(tokens[i]!, source, base, env, reading)
}

/**
 * A file is safer than an environment variable, so `_FILE` wins. An unreadable file is a mistake.
 */
export const readTokenSecret = (
  token: Partial<Record<'id' | 'secret' | 'secretFile', string | undefined>>,
  { at, variable: name, example }: { at: Path; variable: string; example: string },
  base: string,
  env: Env,
  { where }: FileReading,
): FileText => {
  const line = where(at)
  const path = `${at.join('.')}.secret`
  const file = env[`${name}_FILE`] ?? (token.secretFile && resolve(base, token.secretFile))
  if (file) {
    const found = readText(file, path, line)
    const value = found.value?.trim()
    return value === ''
      ? { mistakes: [{ line, path, text: `${file} is empty` }] }
      : { value, mistakes: found.mistakes }
  }
  const value = env[name] ?? token.secret
  if (value) return { value, mistakes: [] }
  const good = `secretFile: secrets/${example}, or the variable ${name}_FILE`
  return { mistakes: [{ line, path, text: `${token.id ?? 'the token'} has no secret`, good }] }
}

const readText = (file: string, path: string, line?: number): FileText => {
  try {
    return { value: readPemFile(file), mistakes: [] }
  } catch (error) {
    return { mistakes: [{ line, path, text: `${file} ${whyUnreadable(error)}` }] }
  }
}

const unverifiableNodes = ({ at, ca, nodes }: LenientCluster, { where }: FileReading): Mistake[] =>
  nodes.flatMap((node, i) =>
    ca !== undefined || node.fingerprint !== undefined
      ? []
      : [
          {
            line: where([...at, 'nodes', i]),
            path: `${at.join('.')}.nodes.${i}.fingerprint`,
            text: `${node.name ?? 'the node'} cannot be verified: there is neither ${at.join('.')}.ca nor a fingerprint`,
            good: exampleFor(['cluster', 'ca']),
          },
        ],
  )

/** Names and aliases must be unique in a site, ignoring case. */
const duplicateNames = ({ at, nodes }: LenientCluster, { where }: FileReading): Mistake[] => {
  const seen = new Map<string, string>()
  return nodes.flatMap((node, i) =>
    [node.name, ...node.aliases].flatMap((name) => {
      if (name === undefined) return []
      const owner = seen.get(name.toLowerCase())
      seen.set(name.toLowerCase(), node.name ?? name)
      return owner === undefined
        ? []
        : [
            {
              line: where([...at, 'nodes', i]),
              path: `${at.join('.')}.nodes.${i}`,
              text: `the name ${name} is already used by ${owner}`,
            },
          ]
    }),
  )
}

const missingAuditRole = ({ at, tokens }: LenientCluster, { where }: FileReading): Mistake[] =>
  tokens.length === 0 || tokens.some((t) => t.roles.includes('audit'))
    ? []
    : [
        {
          line: where([...at, 'tokens']),
          path: `${at.join('.')}.tokens`,
          text: 'no token has the role audit, which every read needs',
          good: 'roles: [audit]',
        },
      ]

/** The token for a role; undefined = its actions are not possible. */
export const tokenFor = (cluster: ClusterConfig, role: TokenRole): Token | undefined =>
  cluster.tokens.find((t) => t.roles.includes(role))
