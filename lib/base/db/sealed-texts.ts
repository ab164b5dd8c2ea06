/**
 * The texts of edits can hold passwords. They are encrypted with a key that lies with the secrets, so that a backup
 * without secrets lacks them, while they are still written and deleted together with their rows.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writePrivateFile } from '../private-file.ts'
import type { Db } from './db.ts'

/** An edit with these brackets is refused, so this text never gets into a file. */
export const LOST_TEXT = '⟦This text was not in the backup.⟧'

const CIPHER = 'aes-256-gcm'
const SEALED = /^sealed:([\w-]{16}):([\w-]{22}):([\w-]*)$/
const KEY_IN_MEMORY = randomBytes(32)

export const KEY_FILE = 'secrets.edit-texts.key'

const readKey = ({ file }: Db): Buffer => {
  if (file === ':memory:') return KEY_IN_MEMORY
  const path = join(dirname(file), KEY_FILE)
  return Buffer.from(existsSync(path) ? readFileSync(path, 'utf8') : '', 'hex')
}

const readOrMakeKey = (db: Db): Buffer => {
  const stored = readKey(db)
  if (stored.length === 32) return stored
  const key = randomBytes(32)
  writePrivateFile(join(dirname(db.file), KEY_FILE), key.toString('hex'))
  return key
}

export const isSealed = (text: string): boolean => SEALED.test(text)

export const seal = (db: Db, text: string): string => {
  const nonce = randomBytes(12)
  const cipher = createCipheriv(CIPHER, readOrMakeKey(db), nonce)
  // JSON keeps half of a surrogate pair, on which the hash of an approval depends.
  const body = Buffer.concat([cipher.update(JSON.stringify(text)), cipher.final()])
  const parts = [nonce, cipher.getAuthTag(), body].map((part) => part.toString('base64url'))
  return `sealed:${parts.join(':')}`
}

export const unseal = (db: Db, text: string): string => {
  const [, ...parts] = SEALED.exec(text) ?? []
  const [nonce, tag, body] = parts.map((part) => Buffer.from(part, 'base64url'))
  if (!nonce || !tag || !body) return text
  try {
    const cipher = createDecipheriv(CIPHER, readKey(db), nonce).setAuthTag(tag)
    return JSON.parse(Buffer.concat([cipher.update(body), cipher.final()]).toString())
  } catch {
    return LOST_TEXT
  }
}

/** In a conversation, the arguments and results of these tools are sealed whole. `job_status` quotes the output of scripts. */
export const FILE_TOOLS: readonly string[] = [
  'guest_file_read',
  'guest_file_edit',
  'guest_script',
  'job_status',
]

/** JSON without one of these has no text of a file. */
export const SIGNS_OF_TEXTS: readonly string[] = [
  '"passage":',
  '"isDiff":true',
  '"hasReadFiles":true',
  '"isScript":true',
  '"purpose":',
]

/** Changes the passages of edits, scripts with their output, the lines of diffs, and what a model that has read files says and cites. */
export const changeTexts = (json: string, change: (text: string) => string): string => {
  if (!SIGNS_OF_TEXTS.some((sign) => json.includes(sign))) return json
  const fields = ['passage', 'replacement', 'lines']
  if (json.includes('"hasReadFiles":true')) fields.push('text', 'line')
  if (json.includes('"purpose":')) fields.push('script')
  const changeAll = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(changeAll)
    return typeof value === 'string' ? change(value) : value
  }
  return JSON.stringify(
    JSON.parse(json, (key, value) => (fields.includes(key) ? changeAll(value) : value)),
  )
}

export const sealJson = (db: Db, json: string): string =>
  changeTexts(json, (text) => seal(db, text))

export const parseSealed = <T>(db: Db, json: string): T =>
  JSON.parse(changeTexts(json, (text) => unseal(db, text)))
