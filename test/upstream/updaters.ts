/** What Jarvis reads in each `ct/*.sh` of a checkout of the community scripts. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseUpdater } from '../../lib/jobs/updates/application/updater.ts'

const describe = (file: string, script: string): [string, string] => {
  if (!/^APP="/m.test(script)) return ['not recognised', '']
  const { key, refusal, repository, releases, pinned, usesApt, usesNpm } = parseUpdater(
    file,
    script,
  )
  if (refusal) return ['cannot update', refusal]
  const source = repository ?? releases ?? (usesNpm ? 'npm' : pinned)
  if (source) return ['release', `${key} from ${source}`]
  return usesApt ? ['apt, if it is a package', key] : ['only its updater knows', key]
}

export const describeUpdaters = (folder: string) =>
  readdirSync(join(folder, 'ct'))
    .filter((name) => name.endsWith('.sh'))
    .map((file) => {
      const [kind, detail] = describe(file, readFileSync(join(folder, 'ct', file), 'utf8'))
      return { file, kind, detail }
    })
