/** A restore as the command and the set-up page offer it: with what people have to know afterwards. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { listAccountsWithLostApp } from '../../base/db/app-secrets.ts'
import { isOfDemo } from '../../base/db/backup-files.ts'
import {
  type PreparedRestore,
  prepareRestore,
  type RestoreOptions,
} from '../../base/db/backup-restore.ts'
import { readMigrations } from '../../base/db/migrate.ts'
import { KEY_FILE } from '../../base/db/sealed-texts.ts'
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import { channelsWithoutSecret } from '../../incidents/alerts/missing-secrets.ts'
import { storedNames } from '../../safety/secrets/secrets.ts'

export type RestoreRequest = Omit<RestoreOptions, 'inspect'> & {
  file: string
  root: string
  data: string
  /** Names of the secrets that come from variables and settings. */
  given: readonly string[]
  /** How to ask for `overwriteConfig`: `with --overwrite-config`. */
  howToOverwrite: string
}

/** `notes` say what is restored, `warnings` what is not. */
export type PlannedRestore = PreparedRestore & { notes: string[]; warnings: string[] }

export const planRestore = async (request: RestoreRequest): Promise<PlannedRestore> => {
  const { file, root, data, given, configFile, howToOverwrite } = request
  // Only real data has a configuration. Everybody knows the token of the demo.
  if (configFile && isOfDemo(file))
    throw new AppError(
      'invalid',
      `${request.name ?? file} is a backup of the demo, so it cannot replace real data. Nothing was changed.`,
      { next: 'To restore it into the demo, run: JARVIS_LAB=1 jarvis restore FILE' },
    )
  const newest = readMigrations(join(root, 'migrations')).length
  let isHttpsOn = false
  let silentChannels: string[] = []
  let withoutApp: string[] = []
  const prepared = await prepareRestore(file, join(data, 'jarvis.db'), newest, {
    ...request,
    inspect(db, files) {
      const textOf = (name: string) => {
        const file = files.find(({ path }) => path === name)
        return file && Buffer.from(file.content).toString('utf8')
      }
      isHttpsOn = /"on":\s*true/.test(textOf('tls/settings.json') ?? '')
      const has = hasSecretIn(textOf('secrets.json'), data)
      silentChannels = channelsWithoutSecret(db, (name) => given.includes(name) || has(name))
      withoutApp = listAccountsWithLostApp(db)
    },
  })
  const { files, config, replaced } = prepared
  const hasSecrets = files.includes('secrets.json')
  const notes = [
    files.length > 0 && `With ${count(files.length, 'file')}: ${topsOf(files)}.`,
    config?.written.length && `The configuration: ${config.written.join(', ')}.`,
    replaced.length > 0 && `Kept as NAME.replaced: ${replaced.join(', ')}.`,
  ]
  const warnings = [
    !config && configFile && 'Not in this backup: jarvis.yaml, Proxmox tokens and the SSH key.',
    !config &&
      configFile &&
      !existsSync(configFile) &&
      'No cluster is connected yet: run the set-up.',
    !config && !hasSecrets && 'Not in this backup: the secret store.',
    isHttpsOn &&
      !files.includes('tls/authority.pem') &&
      !existsSync(join(data, 'tls/authority.pem')) &&
      'HTTPS with its own certificate gets a new authority, which devices have to trust again.',
    !files.some((path) => path.startsWith('environments/')) &&
      'Not in this backup: environment files.',
    config?.differing.length &&
      `The configuration is not restored, because this machine has another ${config.differing.join(', ')}. To replace it, restore again ${howToOverwrite}.`,
    ...silentChannels,
    ...(files.includes(KEY_FILE) ? [] : withoutApp).map(
      (name) =>
        `The authenticator app of ${name} does not work with this backup. Log in with a recovery code and set it up again, or run: jarvis user lost-factor ${name}`,
    ),
  ]
  const said = (lines: unknown[]) => lines.filter((line) => typeof line === 'string')
  return { ...prepared, notes: said(notes), warnings: said(warnings) }
}

/** In the store of the backup, else in the one that stays. A damaged store has nothing. */
const hasSecretIn = (store: string | undefined, data: string) => {
  try {
    const names = store ? Object.keys(JSON.parse(store).secrets) : storedNames(data)
    return (name: string) => names.includes(name)
  } catch {
    return () => false
  }
}

/** `environments/, secrets.json` */
export const topsOf = (files: readonly string[]): string =>
  [...new Set(files.map((path) => path.replace(/\/.*/s, '/')))].sort().join(', ')
