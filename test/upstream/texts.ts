/** Reads and searches source files. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Comments and tests are left out, because they keep a name long after the code has lost it. */
export const readTexts = (folder: string, names: RegExp): string[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return /^(\.|tests?$)/.test(entry.name) ? [] : readTexts(path, names)
    if (!entry.isFile() || !names.test(path)) return []
    const comments = path.endsWith('.ts') ? /^ *(\/\/.*|\/\*[\s\S]*?\*\/)/gm : /^[ \t]*#.*/gm
    return readFileSync(path, 'utf8').replace(comments, '')
  })

export const readJarvis = (folder: string, names = /\.ts$/): string[] =>
  readTexts(join(import.meta.dirname, '../..', folder), names)

/** Returns the first group that took part in each match, without repetitions. */
export const findAll = (text: string, pattern: RegExp): string[] => [
  ...new Set([...text.matchAll(pattern)].map((match) => match.slice(1).find(Boolean) ?? match[0])),
]

export const escapeText = (text: string): string => text.replace(/[^\w\s-]/g, '\\$&')

export const hasWord = (text: string, word: string): boolean =>
  new RegExp(`(?<!\\w)${escapeText(word)}(?!\\w)`).test(text)
