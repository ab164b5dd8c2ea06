/**
 * Secrets stand in files only as `${GITHUB_TOKEN}`, which is the stored secret `github-token`. They are
 * replaced when a step runs, in variables of scripts, in Claude's MCP servers, and in files that say so.
 * Elsewhere `${NAME}` belongs to the shell.
 */
import { AppError } from '../../../base/errors.ts'
import type { EnvironmentSettings } from './schema.ts'

const REFERENCE = /\$\{([A-Z][A-Z0-9_]*)\}/g

/** Filled by Jarvis itself: the address under which containers reach it. */
const OWN_ADDRESS = 'JARVIS_URL'

/** `GITHUB_TOKEN` → `github-token`, its name in the secret store. */
export const storedName = (reference: string): string =>
  reference.toLowerCase().replaceAll('_', '-')

/** The names in the secret store of all that the environment needs. */
export const secretsOf = (settings: EnvironmentSettings): string[] => {
  const { provision, on_start, helper_script, claude } = settings
  const places = [
    ...[...provision.scripts, ...on_start].map((script) => script.env),
    helper_script?.env,
    claude?.mcp,
    ...provision.files.filter((file) => file.secrets).map((file) => file.content),
  ]
  const references = textsIn(places).flatMap((text) => [...text.matchAll(REFERENCE)])
  const names = references.map(([, name = '']) => name).filter((name) => name !== OWN_ADDRESS)
  return [...new Set(names.map(storedName))].sort()
}

/** Replaces the references in a text. Throws `conflict` if a secret is missing. */
export const fillSecrets = (
  text: string,
  { read, address }: { read(name: string): string | undefined; address: string },
): string =>
  text.replace(REFERENCE, (_, reference: string) => {
    const value = reference === OWN_ADDRESS ? address : read(storedName(reference))
    if (value !== undefined) return value
    throw new AppError('conflict', `There is no secret ${storedName(reference)}.`, {
      next: 'Store it in the settings, below Secrets.',
    })
  })

export const textsIn = (value: unknown): string[] => {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : []
}
