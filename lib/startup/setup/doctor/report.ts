/** The findings for a bug report: without secrets, addresses, paths and names. */
import { existsSync } from 'node:fs'
import { hostname, machine, release, totalmem, type } from 'node:os'
import { join } from 'node:path'
import { hostOf } from '../../../base/address.ts'
import type { Config } from '../../../base/config/config.ts'
import { inCopy } from '../../../base/db/attachments.ts'
import { bytes } from '../../../base/format.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import { createChannelStore } from '../../../incidents/alerts/channel-store.ts'
import { createSecretFile } from '../../../safety/secrets/secret-file.ts'
import type { DoctorFinding } from './finding.ts'

type Hidden = { secrets: string[]; names: string[] }

/** In this order: an address may contain a path, and a path a host name. */
const SHAPES: [RegExp, string][] = [
  [/\b[a-z][a-z+]*:\/\/\S*[^\s.,;)]/gi, 'url'],
  [/(?<![\w.~*-])\/[^\s"',;)]*[^\s"',;:.)]/g, 'path'],
  [/[\w.+-]+@[\w-]+(?:\.[\w-]+)*(?:![\w.-]*\w)?/g, 'user'],
  [/SHA256:[\w+/=]+|\b(?:[0-9a-f]{2}:){5,}[0-9a-f]{2}\b/gi, 'fingerprint'],
  [/\b\d{1,3}(?:\.\d{1,3}){3}\b/g, 'address'],
  [/(?<![\w:])(?=[0-9a-f:]*::|(?:[0-9a-f]+:){7})[0-9a-f:]{3,}(?:%\w+)?/gi, 'address'],
]
/** Privileges such as Sys.Audit have capitals, and no domain ends like our files and settings. */
const HOST = /(?<![\w<-])(?:[\w-]+\.)+(?!(?:yaml|md|db|pem|json|folder)\b)[a-z]{2,}\b/g

/** Equal values get equal numbers, so that a reader can follow one node through the report. */
export const createRedaction = ({ secrets, names }: Hidden): ((text: string) => string) => {
  const seen: string[] = []
  const label = (kind: string) => (value: string) => {
    const key = value.toLowerCase()
    if (!seen.includes(key)) seen.push(key)
    return `<${kind}-${seen.indexOf(key) + 1}>`
  }
  const known = [...new Set(names)]
    .filter((name) => name !== '' && name.toLowerCase() !== 'jarvis')
    .sort((a, b) => b.length - a.length)
    .map((name) => name.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'))
  const name = new RegExp(`(?<![\\w<])(?:${known.join('|') || '(?!)'})(?!\\w)`, 'gi')
  return (text) =>
    SHAPES.reduce(
      (rest, [shape, kind]) => rest.replace(shape, label(kind)),
      withoutSecrets(text, secrets),
    )
      .replace(HOST, label('host'))
      .replace(name, label('name'))
}

/** A part that cannot be read is not in the findings either. */
const orNone = async (read: () => string[] | Promise<string[]>): Promise<string[]> => {
  try {
    return await read()
  } catch {
    return []
  }
}

const hiddenIn = async (config: Config): Promise<Hidden> => {
  const { data, clusters, ssh, server } = config
  const file = join(data, 'jarvis.db')
  const stored = await orNone(() =>
    Object.values(createSecretFile(join(data, 'secrets.json')).read()).map(({ value }) => value),
  )
  const channels = await orNone(() =>
    existsSync(file)
      ? inCopy(file, (db) =>
          createChannelStore({ db, clock: { now: () => 0 } })
            .list()
            .map(({ name }) => name),
        )
      : [],
  )
  const urls = [server.url ?? '', ...stored].filter((url) => URL.canParse(url))
  return {
    secrets: [
      ...stored,
      ...config.secrets.given.map(({ value }) => value),
      ...clusters.flatMap(({ tokens }) => tokens).map(({ secret }) => secret),
      ...config.backupServers.map(({ token }) => token.secret),
    ],
    names: [
      ...ssh.hosts.flatMap(({ name, aliases, address, user }) => [name, ...aliases, address, user]),
      ...clusters.flatMap(({ id = '', name = '' }) => [id, name]),
      ...clusters
        .flatMap(({ nodes }) => nodes)
        .flatMap(({ name, aliases, address }) => [name, ...aliases, hostOf(address)]),
      ...config.backupServers.flatMap(({ name, place }) => [name, place.host]),
      ...urls.map((url) => new URL(url).hostname),
      ...server.hosts,
      ...channels,
      config.timeZone,
      hostname(),
    ],
  }
}

/** Mistakes quote the file, and its secrets are unknown while it is invalid: only their lines remain. */
const onlyLines = (finding: DoctorFinding): DoctorFinding => {
  const lines = finding.text.match(/(?<=^\s*line )\d+/gm)?.join(', ')
  const text = lines ? `It has errors in line ${lines}.` : 'It is missing or cannot be used.'
  return { name: finding.name, state: finding.state, text }
}

/** Free text about the cluster, and nodes that the configuration does not name. */
const withoutStrangers = (text: string): string =>
  text.replace(/(?<=^Node )\S+(?= is offline)/, '<node>').replace(/(?<= Reason: | fail: ).*/s, '…')

/** `config`: undefined if it is invalid. `print` lays the findings out. */
export const reportOf = async (
  findings: readonly DoctorFinding[],
  config: Config | undefined,
  { version, print }: { version: string; print(findings: DoctorFinding[]): string },
): Promise<string> => {
  const redact = createRedaction(config ? await hiddenIn(config) : { secrets: [], names: [] })
  const redacted = findings.map((finding) => {
    if (!config && finding.name === 'configuration') return onlyLines(finding)
    const { name, site, state, text, mend } = finding
    const shown = finding.isPrivate ? '…' : withoutStrangers(redact(text))
    return {
      name: redact(name),
      ...(site && { site: redact(site) }),
      state,
      text: shown,
      mend: mend && redact(mend),
    }
  })
  const system = `${type()} ${release()} ${machine()}, ${bytes(totalmem())} of memory`
  return `Jarvis ${version}, mode ${config?.mode ?? 'unknown'}\n${system}\n\n${print(redacted)}\n`
}
