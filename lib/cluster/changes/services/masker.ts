/** Keeps the passwords and lines of a machine's copied files out of what its programs print. */
import {
  type FileText,
  listPasswords,
  maskPasswords,
  removeFileLines,
} from '../../../base/mask/repeated.ts'
import { keyIn, type SiteId } from '../../../base/sites.ts'
import type { Inside } from '../../inside/types.ts'
import type { FileCopies } from '../copies.ts'
import type { ChangeStore } from '../store.ts'

/** Each `key` is that of a machine. */
export type Masker = {
  /** Masks the passwords of the copied files in the logs of a look. */
  maskLogs(key: string, inside: Inside): void
  mask(key: string, text: string): string
  /** Takes the lines of the copied files out of a quote from a log. */
  removeFileLines(key: string, quote: string): string
  /** Drops what is remembered of a machine. */
  forget(key: string): void
}

type Options = { site: SiteId; store: ChangeStore; copies: FileCopies }

export const createMasker = ({ site, store, copies }: Options): Masker => {
  const passwords = new Map<string, string[]>()

  /** A typo may have hit the name of a password, so former versions count too. */
  const readFiles = (key: string): FileText[] => {
    const object = keyIn(site, key)
    const present = Object.entries(store.surveyOf(object)?.files ?? {})
    const former = store.of(object).flatMap((one) => (one.kind === 'files' ? one.items : []))
    const paths = new Map(present.map(([path, { id }]) => [id, path]))
    for (const { path, before } of former) paths.set(before?.id, path)
    return [...paths].map(([id, path]) => ({ path, content: copies.read(id)?.toString() ?? '' }))
  }

  const mask = (key: string, text: string): string => {
    if (!passwords.has(key)) passwords.set(key, [...new Set(readFiles(key).flatMap(listPasswords))])
    return maskPasswords(text, passwords.get(key)!)
  }

  return {
    mask,
    removeFileLines: (key, quote) => removeFileLines(quote, readFiles(key)),
    maskLogs(key, { examined }) {
      for (const line of examined?.services.flatMap(({ log }) => log) ?? [])
        line.text = mask(key, line.text)
    },
    forget: (key) => void passwords.delete(key),
  }
}
