/**
 * Hashes passwords with scrypt. The parameters are stored with each hash, so that they can be
 * raised. Hashing is queued, because each hash takes 32 MiB and 0.2 s of a core.
 */

import { type ScryptOptions, scrypt, timingSafeEqual } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { AppError } from '../../base/errors.ts'
import type { Random } from './secret.ts'

export type Cost = { N: number; r: number; p: number }

/** The second row of OWASP's recommendation for scrypt (32 MiB); 0.22 s on a core of 2021. */
export const OWASP_COST: Cost = { N: 2 ** 15, r: 8, p: 3 }

export type Passwords = {
  /** The text to store: `scrypt$N=32768,r=8,p=3$salt$key`. */
  hash(password: string): Promise<string>
  /** Compares in constant time. `undefined` (no such account) takes as long and never matches. */
  matches(password: string, stored: string | undefined): Promise<boolean>
  /** The hash was made with other parameters than the current ones. */
  isOld(stored: string): boolean
}

const KEY_BYTES = 32
const MAX_RUNNING = 2
const MAX_WAITING = 16

export const createPasswords = (random: Random, cost: Cost = OWASP_COST): Passwords => {
  const queue = createQueue()
  const key = (password: string, salt: Buffer, c: Cost) => queue(() => derive(password, salt, c))
  const dummy = { cost, salt: random(16), key: Buffer.alloc(KEY_BYTES) }

  return {
    async hash(password) {
      const salt = random(16)
      return written(cost, salt, await key(password, salt, cost))
    },
    async matches(password, stored) {
      const known = stored === undefined ? undefined : parse(stored)
      const { cost, salt, key: expected } = known ?? dummy
      const found = await key(password, salt, cost)
      return timingSafeEqual(found, expected) && known !== undefined
    },
    isOld: (stored) => !stored.startsWith(`${head(cost)}$`),
  }
}

const head = ({ N, r, p }: Cost) => `scrypt$N=${N},r=${r},p=${p}`

const written = (cost: Cost, salt: Buffer, key: Buffer) =>
  `${head(cost)}$${salt.toString('base64url')}$${key.toString('base64url')}`

const parse = (stored: string) => {
  const m = /^scrypt\$N=(\d+),r=(\d+),p=(\d+)\$([\w-]+)\$([\w-]{43})$/.exec(stored)
  if (!m) throw new AppError('broken', 'A stored password cannot be read.')
  return {
    cost: { N: Number(m[1]), r: Number(m[2]), p: Number(m[3]) },
    salt: Buffer.from(m[4]!, 'base64url'),
    key: Buffer.from(m[5]!, 'base64url'),
  }
}

/** NFKC, so that characters from different keyboards match (NIST SP 800-63B 3.1.1.2). */
const derive = (password: string, salt: Buffer, cost: Cost) =>
  new Promise<Buffer>((resolve, reject) => {
    // Node's default limit of 32 MiB is slightly too small for these parameters.
    const options: ScryptOptions = { ...cost, maxmem: 256 * cost.N * cost.r }
    scrypt(password.normalize('NFKC'), salt, KEY_BYTES, options, (error, key) =>
      error ? reject(error) : resolve(key),
    )
  })

/** Two hashes at a time and sixteen waiting; more are refused. */
const createQueue = () => {
  let running = 0
  const waiting: (() => void)[] = []
  return async <T>(work: () => Promise<T>): Promise<T> => {
    if (running >= MAX_RUNNING) {
      if (waiting.length >= MAX_WAITING)
        throw new AppError(
          'busy',
          'Too many logins at the same time. Try again in a few seconds.',
          {
            details: { retryAfter: '5' },
          },
        )
      await new Promise<void>((go) => waiting.push(go))
    } else running += 1
    try {
      return await work()
    } finally {
      const next = waiting.shift()
      if (next) next()
      else running -= 1
    }
  }
}

export const MIN_LENGTH = 10
const MAX_LENGTH = 1000

const RUNS = ['01234567890', 'abcdefghijklmnopqrstuvwxyz', 'qwertyuiop', 'asdfghjkl', 'qwertzuiop']
const WORDS =
  /p[a@][s$]{2}w[o0]r[dt]|letmein|welcome|administrator|admin|root|jarvis|spyre|proxmox|homelab|changeme|secret|iloveyou|dragon|football|monkey|(19|20)\d\d/g

/** Rejects with `invalid` and the reason if a password is too short, too long, common or easy to guess. */
export const demandGoodPassword = async (password: string, name: string): Promise<void> => {
  const plain = password.normalize('NFKC').toLowerCase()
  const fault = passwordFault(plain, name.toLowerCase()) ?? (await commonFault(plain))
  if (fault) throw new AppError('invalid', fault, { details: { field: 'password' } })
}

const passwordFault = (password: string, name: string): string | undefined => {
  const length = [...password].length
  if (length < MIN_LENGTH) return `A password needs at least ${MIN_LENGTH} characters.`
  if (length > MAX_LENGTH) return `A password has at most ${MAX_LENGTH} characters.`
  if (new Set(password).size < 5) return 'The password has too few different characters.'
  const rest = withoutRuns((name ? password.replaceAll(name, '') : password).replace(WORDS, ''))
  return rest.replace(/[\s\p{P}\p{S}]/gu, '').length < 4
    ? 'The password is too easy to guess.'
    : undefined
}

const LOOKALIKES: Record<string, string> = {
  0: 'o',
  1: 'i',
  3: 'e',
  4: 'a',
  5: 's',
  '@': 'a',
  $: 's',
}

/** A JSON array; the build copies it beside the bundle. */
export const COMMON_PASSWORDS = '@zxcvbn-ts/language-common/src/passwords.json'

/** As text, with a comma before and after each entry. Imported, the list would keep 4 MB for good. */
const readCommon = async (): Promise<string> => {
  const copy = new URL('./passwords.json', import.meta.url)
  const file = existsSync(copy) ? copy : createRequire(import.meta.url).resolve(COMMON_PASSWORDS)
  return `,${(await readFile(file, 'utf8')).trim().slice(1, -1)},`
}

/** Also typed twice, with lookalikes, or with a few signs and digits around it. */
const commonFault = async (password: string): Promise<string | undefined> => {
  const common = await readCommon()
  const bare = password.replace(/^[\p{P}\p{S}]{1,3}|[\p{P}\p{S}]{1,3}$/gu, '')
  const stem = bare.replace(/[\p{P}\p{S}]?\d{1,4}$/u, '')
  const forms = [password, bare, stem, password.replace(/^(.+?)\1+$/, '$1')].flatMap((form) => [
    form,
    form.replace(/[01345@$]/g, (sign) => LOOKALIKES[sign]!),
  ])
  return forms.some((form) => common.includes(`,${JSON.stringify(form)},`))
    ? 'The password is among the most common ones, or close to one.'
    : undefined
}

/** Removes keyboard and alphabet sequences of four or more characters, in both directions. */
const withoutRuns = (text: string): string => {
  let rest = text
  for (const run of RUNS.flatMap((r) => [r, [...r].reverse().join('')]))
    for (let length = run.length; length >= 4; length -= 1)
      for (let at = 0; at + length <= run.length; at += 1)
        rest = rest.replaceAll(run.slice(at, at + length), '')
  return rest
}
