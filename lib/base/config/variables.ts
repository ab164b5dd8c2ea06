/** The settings that a container takes from its environment. An empty variable counts as unset. */
import type * as z from 'zod'
import { splitKey } from '../sites.ts'
import type { Mistake } from '../yaml/parse-yaml.ts'
import type { SiteConfig } from './cluster.ts'
import type { ProcessVariables } from './config.ts'
import { type FileShape, singleValues } from './schema.ts'

const EXAMPLES = {
  JARVIS_URL: 'https://jarvis.example.com',
  JARVIS_HOSTS: 'jarvis.home,jarvis.example.com',
  JARVIS_PROXIES: '192.168.1.20,172.18.0.0/16',
  JARVIS_RUNS_IN: 'guest/103, or outside',
}
type Variable = keyof typeof EXAMPLES

const parseValue = (
  path: Variable,
  typed: string | undefined,
  schema: z.ZodType<string>,
  mistakes: Mistake[],
): string | undefined => {
  if (!typed) return undefined
  const { data, error } = schema.safeParse(typed)
  if (error) mistakes.push({ path, text: error.issues[0]!.message, good: EXAMPLES[path] })
  return data
}

type Names = Pick<FileShape['server'], 'url' | 'hosts' | 'proxies'>

/** The URL replaces that of the file, and the two lists add to those of the file. */
export const readNames = (file: Names, env: ProcessVariables, mistakes: Mistake[]): Names => {
  const parseList = (name: Variable, typed: string | undefined, schema: z.ZodType<string>) =>
    (typed ?? '').split(/[\s,]+/).flatMap((one) => parseValue(name, one, schema, mistakes) ?? [])
  const { url, host, proxy } = singleValues
  return {
    url: parseValue('JARVIS_URL', env.JARVIS_URL?.trim(), url, mistakes) ?? file.url,
    hosts: [...file.hosts, ...parseList('JARVIS_HOSTS', env.JARVIS_HOSTS, host)],
    proxies: [...file.proxies, ...parseList('JARVIS_PROXIES', env.JARVIS_PROXIES, proxy)],
  }
}

/** `JARVIS_RUNS_IN` replaces both `runsIn` and `runsOutside` of the file. */
export const readSafety = (
  file: FileShape['safety'],
  env: ProcessVariables,
  sites: readonly SiteConfig[],
  mistakes: Mistake[],
): FileShape['safety'] => {
  const path = 'JARVIS_RUNS_IN'
  const typed = env.JARVIS_RUNS_IN?.trim()
  if (typed?.toLowerCase() === 'outside') return { ...file, runsIn: undefined, runsOutside: true }
  const runsIn = parseValue(path, typed, singleValues.thing, mistakes)
  if (!runsIn) return file
  if (sites.length > 0 && !sites.some(({ id }) => id === splitKey(runsIn).site))
    mistakes.push({ path, text: 'it names no configured site', good: 'guest/SITE:103' })
  return { ...file, runsIn, runsOutside: undefined }
}
