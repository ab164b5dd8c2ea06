/** `jarvis.yaml` and the files that it names, into a backup and out of it. */

import { existsSync, readFileSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import type { Config } from '../config/config.ts'
import { siteEntries } from '../config/sites.ts'
import { readConfigFile } from '../config/yaml-file.ts'
import { decodeText, whyNotText } from '../input/text.ts'
import { documentOf, textOfDocument } from '../yaml/document.ts'
import type { Attached } from './attachments.ts'

/** No path in the data folder begins with a slash. After it comes the setting that names the file. */
const PREFIX = '/config/'
const ITSELF = `${PREFIX}jarvis.yaml`
const SETTING = /^[a-zA-Z]+(?:\.[a-zA-Z0-9]+)+$/
/** The only places that a backup may write to; in a checkout, the program lies beside jarvis.yaml. */
const BESIDE = /^(?:secrets\/\w[\w.@!-]*|\w[\w.-]*\.(?:pem|crt|key))$/

export const isConfigFile = ({ path }: Attached): boolean => path.startsWith(PREFIX)

/** `value`: what is in use, if it may come from a variable. */
type Named = { setting: string; file?: string | undefined; value?: string | undefined }

const namedBy = ({ file, fallback, clusters, backupServers, ssh, server }: Config): Named[] => {
  const { shape } = readConfigFile(fallback?.copy ?? file!)
  if (!shape) throw new Error(`${file} has mistakes, which jarvis doctor shows`)
  const at = (name: string | undefined) =>
    name && !name.includes('BEGIN CERTIFICATE') ? resolve(dirname(file!), name) : undefined
  return [
    ...siteEntries(shape).flatMap(({ path, site }) => [
      { setting: `${path.join('.')}.ca`, file: at(site.ca) },
      ...site.tokens.map(({ id, secret, secretFile }, i) => {
        const running = clusters.find((one) => one.id === site.id)
        const used = running?.tokens.find((token) => token.id === id)?.secret
        const value = secretFile || used === secret ? undefined : used
        return { setting: `${path.join('.')}.tokens.${i}.secretFile`, file: at(secretFile), value }
      }),
    ]),
    ...shape.backupServers.flatMap(({ name, ca, token: { secret, secretFile } }, i) => {
      const used = backupServers.find((one) => one.name === name)?.token.secret
      const value = secretFile || used === secret ? undefined : used
      return [
        { setting: `backupServers.${i}.ca`, file: at(ca) },
        { setting: `backupServers.${i}.token.secretFile`, file: at(secretFile), value },
      ]
    }),
    { setting: 'ssh.keyFile', file: ssh.identity.keyFile },
    { setting: 'ssh.passphraseFile', file: ssh.identity.passphraseFile },
    { setting: 'server.tls.cert', file: server.tls?.cert },
    { setting: 'server.tls.key', file: server.tls?.key },
    { setting: 'server.acme.ca', file: at(shape.server.acme?.ca) },
    { setting: 'llm.claude.apiKeyFile', file: at(shape.llm.claude?.apiKeyFile) },
    { setting: 'llm.local.apiKeyFile', file: at(shape.llm.local?.apiKeyFile) },
    { setting: 'login.oidc.clientSecretFile', file: at(shape.login.oidc?.clientSecretFile) },
  ]
}

/** The configuration for a backup, and where its files lie. */
export const configFilesOf = (config: Config): { files: Attached[]; sources: string[] } => {
  if (config.mode !== 'real' || !config.file) return { files: [], sources: [] }
  const named = namedBy(config)
  const files = named.flatMap(({ setting, file, value }) => {
    const content = file && existsSync(file) ? readFileSync(file) : value && Buffer.from(value)
    return content ? [{ path: PREFIX + setting, content }] : []
  })
  return {
    files: [
      { path: ITSELF, content: readFileSync(config.fallback?.copy ?? config.file) },
      ...files,
    ],
    sources: [config.file, `${config.file}.before`, ...named.flatMap(({ file }) => file ?? [])],
  }
}

export const hasContent = (file: string, content: Uint8Array): boolean => {
  try {
    return readFileSync(file).equals(content)
  } catch {
    return false
  }
}

export type ConfigPlan = {
  /** With absolute paths; jarvis.yaml is the last. */
  writes: Attached[]
  /** Files that differ from those in the backup and stay as they are. */
  differing: string[]
}

/**
 * What to write so that the configuration of a backup works as `target`. Files from other folders and
 * values from variables go to `secrets/`, and their settings are changed to match.
 */
export const planConfig = (
  files: readonly Attached[],
  target: string,
  overwrite: boolean,
): ConfigPlan => {
  const original = files.find(({ path }) => path === ITSELF)?.content
  if (!original) return { writes: [], differing: [] }
  const folder = dirname(target)
  const isKept = hasContent(target, original) && !overwrite
  const document = documentOf(decodeText(original))
  let isEdited = false
  const named = files.flatMap(({ path, content }): Attached[] => {
    const setting = path.slice(PREFIX.length)
    if (path === ITSELF || !SETTING.test(setting)) return []
    const given = document.getIn(setting.split('.'))
    const place = typeof given === 'string' ? resolve(folder, given) : undefined
    if (place && hasContent(place, content)) return []
    if (place && BESIDE.test(relative(folder, place))) return [{ path: place, content }]
    if (isKept && (!place || existsSync(place))) return []
    const moved = `secrets/${setting.replace(/File$/, '').replaceAll('.', '-')}`
    document.setIn(setting.split('.'), moved)
    isEdited = true
    return [{ path: resolve(folder, moved), content }]
  })
  // A file in another encoding would lose characters for good, so its owner converts and adjusts it.
  const canEdit = !whyNotText(decodeText(original))
  const itself = {
    path: target,
    content: isEdited && canEdit ? Buffer.from(textOfDocument(document)) : original,
  }
  const changed = [...named, itself].filter(({ path, content }) => !hasContent(path, content))
  const differing = overwrite ? [] : changed.map(({ path }) => path).filter(existsSync)
  // The files of one configuration only work together.
  return { writes: differing.length > 0 ? [] : changed, differing }
}
