/**
 * Checks the cluster section beyond its schema. Works on the parsed file as typed, so that its
 * mistakes are reported even if other lines are wrong.
 */

import { dirname, resolve } from 'node:path'
import { readPemFile } from '../base/input/text.ts'
import type { Mistake } from '../base/yaml/parse-yaml.ts'
import type { NodeAddress, Token, TokenRole } from '../proxmox/types.ts'
import { exampleFor } from './schema.ts'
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

type Env = Record<string, string | undefined>
type FileText = { value?: string | undefined; mistakes: Mistake[] }

/** Returns the cluster with its secrets, or undefined. Adds mistakes to `reading`. */
export const clusterOf = (
  reading: FileReading,
  file: string,
  env: Env,
): ClusterConfig | undefined => {
  const base = dirname(file)
  const raw = lenientCluster(reading.raw)
  const ca = raw.ca === undefined ? { mistakes: [] } : readCa(raw.ca, base, reading)
  const secrets = raw.tokens.map((token, i) => secretOf(token, i, base, env, reading))
  reading.mistakes.push(
    ...ca.mistakes,
    ...secrets.flatMap((s) => s.mistakes),
    ...unverifiableNodes(raw, reading),
    ...duplicateNames(raw.nodes, reading),
    ...missingAuditRole(raw, reading),
  )
  const shape = reading.shape?.cluster
  return (
    shape && {
      nodes: shape.nodes,
      ca: ca.value,
      tokens: shape.tokens.map(({ id, roles }, i) => ({
        id,
        roles,
        secret: secrets[i]!.value ?? '',
      })),
    }
  )
}

type LenientNode = { name?: string; aliases: string[]; fingerprint?: unknown }
type LenientToken = { id?: string; secret?: string; secretFile?: string; roles: string[] }
type LenientCluster = { ca?: string; nodes: LenientNode[]; tokens: LenientToken[] }

const textOr = (v: unknown) => (typeof v === 'string' ? v : undefined)
const texts = (v: unknown) =>
  Array.isArray(v) ? v.filter((x): x is string => typeof x === 'string') : []
const object = (v: unknown) => (v && typeof v === 'object' ? (v as Record<string, unknown>) : {})
const objects = (v: unknown) => (Array.isArray(v) ? v.map(object) : [])

const lenientCluster = (raw: unknown): LenientCluster => {
  const cluster = object(object(raw).cluster)
  return {
    ca: textOr(cluster.ca),
    nodes: objects(cluster.nodes).map((n) => ({
      name: textOr(n.name),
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

const readCa = (ca: string, base: string, { where }: FileReading): FileText => {
  const path = 'cluster.ca'
  const line = where(['cluster', 'ca'])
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

/**
 * A file is safer than an environment variable, so `_FILE` wins. An unreadable file is a mistake.
 */
const secretOf = (
  token: LenientToken,
  i: number,
  base: string,
  env: Env,
  { where }: FileReading,
): FileText => {
  const line = where(['cluster', 'tokens', i])
  const role = token.roles[0]
  const name = role ? `JARVIS_TOKEN_${role.toUpperCase()}` : 'JARVIS_TOKEN'
  const path = `cluster.tokens.${i}.secret`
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
  const good = `secretFile: secrets/${role ?? 'token'}, or the variable ${name}_FILE`
  return { mistakes: [{ line, path, text: `${token.id ?? 'the token'} has no secret`, good }] }
}

const readText = (file: string, path: string, line?: number): FileText => {
  try {
    return { value: readPemFile(file), mistakes: [] }
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code
    return { mistakes: [{ line, path, text: `${file} cannot be read (${why})` }] }
  }
}

const unverifiableNodes = ({ ca, nodes }: LenientCluster, { where }: FileReading): Mistake[] =>
  nodes.flatMap((node, i) =>
    ca !== undefined || node.fingerprint !== undefined
      ? []
      : [
          {
            line: where(['cluster', 'nodes', i]),
            path: `cluster.nodes.${i}.fingerprint`,
            text: `${node.name ?? 'the node'} cannot be verified: there is neither cluster.ca nor a fingerprint`,
            good: exampleFor(['cluster', 'ca']),
          },
        ],
  )

/** Names and aliases must be unique, ignoring case. */
const duplicateNames = (nodes: LenientNode[], { where }: FileReading): Mistake[] => {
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
              line: where(['cluster', 'nodes', i]),
              path: `cluster.nodes.${i}`,
              text: `the name ${name} is already used by ${owner}`,
            },
          ]
    }),
  )
}

const missingAuditRole = ({ tokens }: LenientCluster, { where }: FileReading): Mistake[] =>
  tokens.length === 0 || tokens.some((t) => t.roles.includes('audit'))
    ? []
    : [
        {
          line: where(['cluster', 'tokens']),
          path: 'cluster.tokens',
          text: 'no token has the role audit, which every read needs',
          good: 'roles: [audit]',
        },
      ]

/** The token for a role; undefined = its actions are not possible. */
export const tokenFor = (cluster: ClusterConfig, role: TokenRole): Token | undefined =>
  cluster.tokens.find((t) => t.roles.includes(role))
