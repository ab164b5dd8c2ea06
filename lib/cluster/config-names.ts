/** Names in files that stand for guests, nodes and storages. Only a running server can look them up. */

import type { Config } from '../base/config/config.ts'
import { keyOf, parseKey } from '../base/keys.ts'
import { keysOf, parseRef, type SiteId } from '../base/sites.ts'
import { didYouMean } from '../base/suggest.ts'
import type { ClusterSnapshot } from './state/types.ts'

type Objects = Pick<ClusterSnapshot, 'guests' | 'nodes' | 'storages'>
type Named = { key: string; names: string[] }

/** Undefined for other kinds, such as containers of Docker. */
const allOf = (kind: string, { guests, nodes, storages }: Objects): Named[] | undefined => {
  if (kind === 'guest')
    return guests.map(({ vmid, name }) => ({ key: keyOf(kind, vmid), names: [`${vmid}`, name] }))
  if (kind === 'node')
    return nodes.map(({ name, aliases }) => ({ key: keyOf(kind, name), names: [name, ...aliases] }))
  if (kind === 'storage')
    return storages.map(({ id, storage }) => ({ key: keyOf(kind, id), names: [id, storage] }))
  return undefined
}

const isSame = (one: string, other: string) => one.toLowerCase() === other.toLowerCase()

/**
 * The keys that `guest/homeassistant`, `node/PVE` or `storage/local` stands for, or why it stands for
 * nothing. A number is always a VMID.
 */
export const lookUp = (typed: string, objects: Objects): { keys: string[]; why?: string } => {
  const { kind, ref } = parseKey(typed)
  const all = allOf(kind, objects)
  if (!all || all.some(({ key }) => key === typed)) return { keys: [typed] }
  const isNumber = kind === 'guest' && /^\d+$/.test(ref)
  const candidates = isNumber ? [] : all
  const keys = candidates.filter(({ names }) => names.some((n) => isSame(n, ref))).map((n) => n.key)
  if (kind === 'guest' && keys.length > 1)
    return { keys: [], why: `${keys.length} guests are called ${ref}; write its VMID` }
  const hint = didYouMean(
    ref,
    candidates.flatMap(({ names }) => names),
  )
  return keys.length > 0 ? { keys } : { keys, why: `there is no ${kind} ${ref}${hint}` }
}

/**
 * Settings that name nothing in one site, whose `objects` have the names of Proxmox. They are no
 * mistakes: a guest may be deleted at any time.
 */
export const unknownNames = (
  { safety, projects, ssh, checks = [] }: Pick<Config, 'safety' | 'projects' | 'ssh' | 'checks'>,
  objects: Objects,
  site?: SiteId,
): string[] => {
  const inSite = (refs: readonly string[]) =>
    refs.map(parseRef).flatMap((found) => (found.site === site ? [found.name] : []))
  const at = (setting: string) => (site === undefined ? setting : `${setting}, site ${site}`)
  const hosts = [...allOf('guest', objects)!, ...allOf('node', objects)!]
    .flatMap(({ names }) => names)
    .concat(inSite(ssh.hosts.flatMap(({ name, aliases }) => [name, ...aliases])))
  const ofObjects = (setting: string, keys: readonly string[]) =>
    keysOf(site, keys)
      .flatMap((key) => lookUp(key, objects).why ?? [])
      .map((why) => `${at(setting)}: ${why}`)
  const ofHosts = (setting: string, names: string[]) =>
    inSite(names)
      .filter((name) => !hosts.some((host) => isSame(host, name)))
      .map((name) => `projects.${at(setting)}: there is no host ${name}${didYouMean(name, hosts)}`)
  return [
    ...ofObjects('safety.runsIn', safety.runsIn ? [safety.runsIn] : []),
    ...Object.entries(safety.roles).flatMap(([role, keys]) =>
      ofObjects(`safety.roles.${role}`, keys),
    ),
    ...checks.flatMap(({ name, guest }) =>
      ofObjects(`check ${name}`, guest ? [keyOf('guest', guest)] : []),
    ),
    ...ofHosts('hosts', Object.keys(projects.hosts)),
    ...ofHosts(
      'backedUp',
      projects.backedUp.map((folder) => folder.split(':/')[0]!),
    ),
    ...ofHosts(
      'contextFiles',
      projects.contextFiles.flatMap((file) => file.hosts),
    ),
    ...ofHosts(
      'placement',
      projects.placement.flatMap((rule) => rule.belongsOn),
    ),
  ]
}
