/** The files of the manual. A request can only name one that is listed here, so no path leaves it. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { paths } from '../../lib/base/urls.ts'
import { contentsLabelOf, type ManualFile, sectionsOf } from '../../views/help/manual.ts'
import type { SearchEntry } from '../../views/help/search-entries.ts'

const BESIDE_DOCS = ['CHANGELOG.md', 'jarvis.example.yaml']

const nameOf = (path: string): string =>
  path
    .replace(/^docs\/|(?:\/README)?\.md$/g, '')
    .replaceAll('/', '-')
    .toLowerCase()

export const listManual = (root: string): ManualFile[] => {
  const docs = join(root, 'docs')
  const inDocs = existsSync(docs) ? readdirSync(docs, { recursive: true, encoding: 'utf8' }) : []
  return [...inDocs.map((path) => `docs/${path}`), ...BESIDE_DOCS]
    .filter((path) => statSync(join(root, path), { throwIfNoEntry: false })?.isFile())
    .map((path) => ({ path, name: nameOf(path) }))
}

let entries: SearchEntry[] | undefined

/** One entry of the search for each section of the guides, the reference and the changelog. */
export const manualEntries = (root: string): SearchEntry[] => {
  entries ??= listManual(root)
    .filter(({ path }) => /^(?:docs\/(?:reference\/)?)?[^/]+\.md$/.test(path))
    .flatMap(({ path, name }) => {
      const sections = sectionsOf(readFileSync(join(root, path), 'utf8'))
      const label = contentsLabelOf(name)
      return sections.map(
        ({ title, anchor, text }, i): SearchEntry => ({
          kind: 'manual',
          title,
          detail: i === 0 ? '' : sections[0]!.title,
          href: paths.manual(name, i === 0 ? undefined : anchor),
          alias: i === 0 && label?.toLowerCase() !== title.toLowerCase() ? label : undefined,
          text,
          isBackground: !label || path === 'CHANGELOG.md',
        }),
      )
    })
  return entries
}
