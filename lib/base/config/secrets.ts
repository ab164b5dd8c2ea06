/** Secrets from the environment and from `jarvis.yaml`. They win over the secret store. */

import { dirname, resolve } from 'node:path'
import { readTextFile, whyUnreadable } from '../input/text.ts'
import type { Mistake } from '../yaml/parse-yaml.ts'
import { providerSecret } from './acme.ts'
import { OIDC_SECRET } from './login.ts'
import type { FileReading } from './yaml-file.ts'

/** A value from outside the store, which wins over it. `source`: the variable or setting. */
export type GivenSecret = { name: string; value: string; source: string }

type Env = Record<string, string | undefined>

/** Secrets with a setting of their own; `NAMEFile` of the setting names a file. */
const settings: { name: string; variable: string; path: string }[] = [
  { name: 'claude-key', variable: 'JARVIS_CLAUDE_KEY', path: 'llm.claude.apiKey' },
  { name: 'local-key', variable: 'JARVIS_LOCAL_KEY', path: 'llm.local.apiKey' },
  { name: OIDC_SECRET, variable: 'JARVIS_OIDC_SECRET', path: 'login.oidc.clientSecret' },
]

/** `JARVIS_SECRET_MAIL_PASSWORD` is the secret `mail-password`; with `_FILE`, its value is in a file. */
const VARIABLE = /^JARVIS_SECRET_([A-Z0-9]+(?:_[A-Z0-9]+)*?)(?:_FILE)?$/

/** `reading` and `file` are undefined if there is no file. Adds mistakes to the list. */
export const secretsOf = (
  reading: FileReading | undefined,
  file: string | undefined,
  env: Env,
  mistakes: Mistake[],
): GivenSecret[] => {
  const add = (name: string, sources: Source[]): GivenSecret[] => {
    const source = sources.find(({ given }) => given)
    if (!source) return []
    const { value, error } = readSource(source)
    if (value) return [{ name, value, source: source.path }]
    const { path } = source
    const line = path.includes('.') ? reading?.where(path.split('.')) : undefined
    mistakes.push({ line, path, text: error ?? 'is empty' })
    return []
  }
  const ofSettings = settings.flatMap(({ name, variable, path }) => {
    const inFile = textAt(reading?.shape, `${path}File`)
    return add(name, [
      ...fromEnvironment(variable, env),
      { path: `${path}File`, given: inFile && resolve(dirname(file!), inFile), isFile: true },
      { path, given: textAt(reading?.shape, path) },
    ])
  })
  const others = new Set(Object.keys(env).flatMap((key) => VARIABLE.exec(key)?.[1] ?? []))
  return [
    ...ofSettings,
    ...[...others].flatMap((name) =>
      add(name.toLowerCase().replaceAll('_', '-'), fromEnvironment(`JARVIS_SECRET_${name}`, env)),
    ),
  ]
}

/** The text of a setting: `llm.claude.apiKey`. */
const textAt = (shape: unknown, path: string): string | undefined => {
  const value = path
    .split('.')
    .reduce<unknown>((part, key) => (part as Record<string, unknown> | undefined)?.[key], shape)
  return typeof value === 'string' ? value : undefined
}

/** Names of secrets that the settings need, from here or from the secret store. */
export const neededSecrets = (reading: FileReading | undefined): string[] =>
  [
    reading?.shape?.llm.claude && 'claude-key',
    reading?.shape?.llm.cloud && `${reading.shape.llm.cloud.provider}-key`,
    providerSecret(reading?.shape?.server.acme?.dns),
  ].filter((name) => name !== undefined)

/** `path`: the variable or setting. */
type Source = { path: string; given: string | undefined; isFile?: boolean }

/** A file is safer than a variable, so `_FILE` wins. */
const fromEnvironment = (variable: string, env: Env): Source[] => [
  { path: `${variable}_FILE`, given: env[`${variable}_FILE`], isFile: true },
  { path: variable, given: env[variable]?.trim() },
]

const readSource = ({ given = '', isFile }: Source): { value?: string; error?: string } => {
  if (!isFile) return { value: given.trim() }
  try {
    const value = readTextFile(given).trim()
    return value ? { value } : { error: `${given} is empty` }
  } catch (error) {
    return { error: `${given} ${whyUnreadable(error)}` }
  }
}
