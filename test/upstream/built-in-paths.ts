/** Compares the paths that Jarvis knows for popular applications with the installers of the community scripts. */
import { existsSync } from 'node:fs'
import { BUILT_IN } from '../../lib/cluster/changes/services/roots.ts'
import type { Result } from './results.ts'
import { findAll, hasWord, readTexts } from './texts.ts'

/** A package brings a unit of its own name, and an image has the name of its repository. */
const listPrograms = (installer: string): string[] => [
  ...findAll(installer, /[\w-]+\.service\b|"([\w-]+\/[\w-]+)"/g),
  ...findAll(installer, /apt(?:-get)? install -y ([\w-]+)/g).map((name) => `${name}.service`),
]

const toResult = (kind: string, name: string, isFound: boolean): Result => ({
  kind,
  where: `install, ${kind}`,
  name,
  verdict: isFound ? 'found' : 'gone',
})

export const compareBuiltInPaths = (folder: string): Result[] => {
  const installers = existsSync(folder) ? readTexts(folder, /\.sh$/) : []
  return BUILT_IN.flatMap(({ of, path }) => {
    const own = installers.filter((text) => listPrograms(text).some((name) => of.test(name)))
    return [
      toResult('programs', of.source, own.length > 0),
      ...own.map((text) => toResult('paths', path, hasWord(text, path))),
    ]
  })
}
