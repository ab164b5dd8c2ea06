/** A certificate, its key and a few notes in one private PEM file, so that they always belong together. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { AppError } from '../../base/errors.ts'
import { writePrivateFile } from '../../base/private-file.ts'
import type { PemPair } from './authority.ts'

/** Notes stand before the first block, which programs that read PEM skip. */
export type PairFile = PemPair & { notes: Record<string, string> }

const KEY = /-----BEGIN PRIVATE KEY-----[\s\S]+?-----END PRIVATE KEY-----\n?/
const CHAIN = /-----BEGIN CERTIFICATE-----[\s\S]+-----END CERTIFICATE-----\n?/

/** Undefined if there is no file. Throws `conflict` if it is damaged or cannot be read. */
export const readPair = (path: string): PairFile | undefined => {
  const text = textOf(path)
  if (text === undefined) return undefined
  const cert = CHAIN.exec(text)?.[0]
  const key = KEY.exec(text)?.[0]
  const notes = text.slice(0, Math.max(0, text.indexOf('-----BEGIN'))).matchAll(/^(\w+): (.*)$/gm)
  if (cert && key && belongTogether(cert, key))
    return {
      cert,
      key,
      notes: Object.fromEntries([...notes].map(([, name, value]) => [name, value])),
    }
  throw new AppError('conflict', `${path} is damaged.`, {
    next: 'Jarvis leaves it unchanged. Restore it from a backup, or move it away to start over.',
  })
}

export const writePair = (
  path: string,
  { cert, key }: PemPair,
  notes: Record<string, string> = {},
) => {
  const lines = Object.entries(notes).map(([name, value]) => `${name}: ${value}\n`)
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writePrivateFile(path, `${lines.join('')}${cert}${key}`)
}

const belongTogether = (cert: string, key: string): boolean => {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))
  } catch {
    return false
  }
}

const textOf = (path: string): string | undefined => {
  try {
    return readFileSync(path, 'utf8')
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code === 'ENOENT') return undefined
    throw new AppError('conflict', `${path} cannot be read (${code}).`)
  }
}
