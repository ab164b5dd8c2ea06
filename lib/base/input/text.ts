/** Text files as editors and shells save them: UTF-8, or UTF-16 with a byte order mark. */
import { readFileSync } from 'node:fs'
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js'
import { AppError } from '../errors.ts'

/** Bytes of another encoding become U+FFFD or NUL, so ask `whyNotText` before you use the result. */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes)

/** Continues a sentence that begins with the file. It quotes nothing, because files hold secrets. */
export const whyNotText = (text: string): string | undefined => {
  const at = text.search(/[\0\ufffd]/)
  if (at < 0) return undefined
  const line = text.slice(0, at).split(/\r\n?|\n/).length
  return `is not text in UTF-8 (line ${line}); save it as UTF-8`
}

/** Throws the errors of the file system, and `invalid` for another encoding. */
export const readTextFile = (path: string): string => {
  const text = decodeText(readFileSync(path))
  const why = whyNotText(text)
  if (why) throw new AppError('invalid', `${path} ${why}.`, { details: { why } })
  return text
}

/** What `readTextFile` has thrown, to continue a sentence that begins with the file. */
export const whyUnreadable = (error: unknown): string =>
  (error as AppError).details?.why ?? `cannot be read (${(error as NodeJS.ErrnoException).code})`

/** A key or certificate without the spaces and empty lines that copying adds around its lines. */
export const tidyPem = (text: string): string =>
  text.includes('-----BEGIN')
    ? `${text
        .split(/\r\n?|\n/)
        .map((line) => line.trim().replaceAll('\u00a0', ' '))
        // Only the headers of an encrypted key end with an empty line.
        .filter((line, i, lines) => line !== '' || lines[i - 1]?.startsWith('DEK-Info:'))
        .join('\n')}\n`
    : text

/** Throws as `readTextFile` does. */
export const readPemFile = (path: string): string => tidyPem(readTextFile(path))
