/** Reads the owner's certificate and checks that it matches its key. */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { resolve } from 'node:path'
import { AppError, messageOf } from '../errors.ts'
import { readPemFile } from '../input/text.ts'
import type { Mistake } from '../yaml/parse-yaml.ts'

/** Paths of two PEM files. */
export type TlsFiles = { cert: string; key: string }

type TlsMistake = { part: keyof TlsFiles; text: string }

/** The content of both files, or what is wrong with them. */
export type TlsReading =
  | { cert: string; key: string; mistakes?: undefined }
  | { mistakes: TlsMistake[] }

export const readTls = (files: TlsFiles): TlsReading => {
  const cert = readPem(files, 'cert', (pem) => new X509Certificate(pem))
  const key = readPem(files, 'key', (pem) => createPrivateKey(pem))
  if (!cert.parsed || !key.parsed)
    return { mistakes: [cert, key].filter((reading) => reading.parsed === undefined) }
  if (!cert.parsed.checkPrivateKey(key.parsed))
    return { mistakes: [{ part: 'key', text: `${files.key} does not belong to ${files.cert}` }] }
  return { cert: cert.text, key: key.text }
}

/** `text`: the content, or what is wrong if there is nothing parsed. */
const readPem = <T>(
  files: TlsFiles,
  part: keyof TlsFiles,
  parse: (pem: string) => T,
): TlsMistake & { parsed?: T } => {
  try {
    const text = readPemFile(files[part])
    return { part, text, parsed: parse(text) }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const why =
      code?.startsWith('E') && !code.startsWith('ERR')
        ? `cannot be read (${code})`
        : `is not a ${part === 'cert' ? 'certificate' : 'private key'} (${error instanceof AppError ? 'it must be PEM, as text in UTF-8' : messageOf(error)})`
    return { part, text: `${files[part]} ${why}` }
  }
}

/** The absolute paths; they are relative to `base`. Adds a mistake if the pair cannot be used. */
export const tlsOf = (
  files: TlsFiles | undefined,
  base: string,
  mistakes: Mistake[],
): TlsFiles | undefined => {
  if (!files) return undefined
  const found = { cert: resolve(base, files.cert), key: resolve(base, files.key) }
  for (const { part, text } of readTls(found).mistakes ?? [])
    mistakes.push({
      path: `server.tls.${part}`,
      text,
      good: `a PEM file, like tls.${part === 'cert' ? 'crt' : 'key'}`,
    })
  return found
}
