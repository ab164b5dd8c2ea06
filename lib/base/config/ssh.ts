/**
 * Reads the SSH settings: our identity, and hosts besides the cluster's nodes. Key files are
 * checked at start.
 */

import { accessSync, constants } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { hostOf } from '../address.ts'
import { parseRef, refIn } from '../sites.ts'
import { nearest } from '../suggest.ts'
import type { Mistake } from '../yaml/parse-yaml.ts'
import type { SiteConfig } from './cluster.ts'
import type { IdentityConfig, SshHost } from './connections.ts'
import { defaults } from './schema.ts'
import type { FileReading } from './yaml-file.ts'

export type SshConfig = { identity: IdentityConfig; hosts: SshHost[] }

type Env = Record<string, string | undefined>

/** Returns the SSH settings. Adds mistakes to `reading`. */
export const sshOf = (
  reading: FileReading,
  file: string,
  env: Env,
  sites: readonly SiteConfig[],
): SshConfig => {
  const shape = reading.shape?.ssh ?? defaults().ssh
  const base = dirname(file)
  const fileFrom = (name: string, key: 'keyFile' | 'passphraseFile') => {
    const given = env[name] ?? (shape[key] && resolve(base, shape[key]))
    if (given) reading.mistakes.push(...unreadable(given, `ssh.${key}`, reading))
    return given || undefined
  }
  const nodes = sites.flatMap(({ id, nodes }) =>
    nodes.map(({ name, aliases, address, ssh }) => ({
      name: refIn(id, name),
      aliases: aliases.map((alias) => refIn(id, alias)),
      address: ssh?.address ?? hostOf(address),
      port: ssh?.port ?? shape.port,
      user: ssh?.user ?? shape.user,
    })),
  )
  const others = shape.hosts.map((host) => ({
    ...host,
    port: host.port ?? shape.port,
    user: host.user ?? shape.user,
  }))
  reading.mistakes.push(
    ...duplicateNames(nodes, others, reading),
    ...unknownContainerHosts([...nodes, ...others], sites, reading),
  )
  return {
    identity: {
      keyFile: fileFrom('JARVIS_SSH_KEY_FILE', 'keyFile'),
      passphraseFile: fileFrom('JARVIS_SSH_PASSPHRASE_FILE', 'passphraseFile'),
      agent: shape.agent === 'SSH_AUTH_SOCK' ? env.SSH_AUTH_SOCK : shape.agent,
    },
    hosts: [...nodes, ...others],
  }
}

const unreadable = (file: string, path: string, { where }: FileReading): Mistake[] => {
  try {
    accessSync(file, constants.R_OK)
    return []
  } catch (error) {
    const why = (error as NodeJS.ErrnoException).code
    return [{ line: where(path.split('.')), path, text: `${file} cannot be read (${why})` }]
  }
}

/** Host names must be unique, or a command would run on the wrong host. */
const duplicateNames = (nodes: SshHost[], others: SshHost[], { where }: FileReading): Mistake[] => {
  const owners = new Map<string, string>()
  for (const node of nodes)
    for (const name of [node.name, ...node.aliases]) owners.set(name.toLowerCase(), node.name)
  return others.flatMap((host, i) =>
    [host.name, ...host.aliases].flatMap((name) => {
      const owner = owners.get(name.toLowerCase())
      owners.set(name.toLowerCase(), host.name)
      const text = `the name ${name} is already used by ${owner}`
      return owner === undefined
        ? []
        : [{ line: where(['ssh', 'hosts', i]), path: `ssh.hosts.${i}`, text }]
    }),
  )
}

const unknownContainerHosts = (
  hosts: SshHost[],
  sites: readonly SiteConfig[],
  { shape, where }: FileReading,
): Mistake[] => {
  const names = hosts.flatMap((host) => [host.name, ...host.aliases])
  const known = new Set(names.map((name) => name.toLowerCase()))
  /** An unknown site has a mistake of its own. */
  const isInUnknownSite = (name: string) => {
    const { site } = parseRef(name)
    return site !== undefined && !sites.some(({ id }) => id === site)
  }
  return (shape?.containers.hosts ?? []).flatMap((name, i) =>
    known.has(name.toLowerCase()) || isInUnknownSite(name)
      ? []
      : [
          {
            line: where(['containers', 'hosts', i]),
            path: `containers.hosts.${i}`,
            text: `${name} is neither a node nor one of ssh.hosts`,
            good: nearest(name, names),
          },
        ],
  )
}
