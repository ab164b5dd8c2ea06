/**
 * The secret store: keys of models, mail and environments. Code reads a secret by its name and says what
 * for; pages, JSON and the command line only ever see when it was set and used.
 */

import { join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import type { GivenSecret } from '../../base/config/secrets.ts'
import { AppError } from '../../base/errors.ts'
import { limits } from '../../base/limits.ts'
import type { Log } from '../../base/log.ts'
import { openKnownSecrets } from '../../base/mask/mask.ts'
import type { AuditLog } from '../audit/audit-log.ts'
import { createSecretFile, type SecretFile, type StoredSecret } from './secret-file.ts'
import { createSecretUses, type LastUse } from './uses.ts'

/** What can be shown of a secret. Times in milliseconds since 1970. */
export type SecretInfo = {
  name: string
  /** Undefined if the value only comes from outside. */
  stored?: { setAt: number; setBy: string } | undefined
  /** The variable or setting whose value is used instead of the stored one. */
  source?: string | undefined
  /** The configuration needs it. */
  isNeeded: boolean
  lastUse?: LastUse | undefined
}

export type Secrets = {
  /**
   * The value, or undefined if there is none. `usedBy` says what needs it (`model: chat`) and is written
   * into the audit log. Throws `conflict` if the file is damaged. Never pass the value to a model, a page
   * or a log. `isUrgent`: on a full disk it is given out all the same, and the use is recorded later.
   */
  read(name: string, use: { usedBy: string; isUrgent?: boolean }): string | undefined
  /** Whether there is a value; not a use. False if the file is damaged. */
  has(name: string): boolean
  /** Also those that are needed and missing, by name. Throws `conflict` if the file is damaged. */
  list(): SecretInfo[]
  /** Stored on disk when this returns. `by`: the account. Throws `invalid` and `conflict`. */
  set(name: string, value: string, by: string): void
  /** Throws `not-found` and `conflict`. */
  remove(name: string): void
  /** Called with the name after each change. */
  onChange(listener: (name: string) => void): void
  close(): void
}

export type SecretsOptions = {
  /** The data folder; the file is `secrets.json` in it. */
  data: string
  given: readonly GivenSecret[]
  /** Names that the configuration needs. */
  needed: readonly string[]
  clock: Clock
  log: Log
  auditLog: Pick<AuditLog, 'write' | 'find'>
}

const FILE = 'secrets.json'
const NAME = /^[a-z0-9]+(-[a-z0-9]+)*$/
const LONGEST_NAME = 64
/** Enough for a private key in PEM format. */
export const LONGEST_SECRET = limits.secret.most

/** The names in the store of a data folder. Throws `conflict` if the file is damaged. */
export const storedNames = (data: string): string[] =>
  Object.keys(createSecretFile(join(data, FILE)).read())

export const createSecrets = ({ data, given, needed, ...options }: SecretsOptions): Secrets => {
  const { clock } = options
  const stored = createSecretFile(join(data, FILE))
  const uses = createSecretUses(options)
  // Replaced values stay masked until the server stops: they may still be valid.
  const known = openKnownSecrets()
  known.add([...given, ...readable(stored)].map(({ value }) => value))
  const listeners: ((name: string) => void)[] = []
  const outside = (name: string) => given.find((secret) => secret.name === name)
  const changed = (name: string) => {
    for (const listener of listeners) listener(name)
  }

  return {
    read(name, { usedBy, isUrgent }) {
      const value = outside(name)?.value ?? ownValue(stored.read(), name)?.value
      if (value === undefined) return undefined
      known.add([value])
      uses.add(name, usedBy, isUrgent)
      return value
    },
    has(name) {
      if (outside(name)) return true
      try {
        return ownValue(stored.read(), name) !== undefined
      } catch {
        return false
      }
    },
    list() {
      const secrets = stored.read()
      const names = new Set([
        ...Object.keys(secrets),
        ...given.map((secret) => secret.name),
        ...needed,
      ])
      return [...names].sort().map((name) => {
        const own = ownValue(secrets, name)
        return {
          name,
          stored: own && { setAt: own.setAt, setBy: own.setBy },
          source: outside(name)?.source,
          isNeeded: needed.includes(name),
          lastUse: uses.last(name),
        }
      })
    },
    set(name, value, by) {
      const secret = { value: checkedValue(value), setAt: clock.now(), setBy: by }
      stored.change((secrets) => ({ ...secrets, [checkedName(name)]: secret }))
      known.add([secret.value])
      changed(name)
    },
    remove(name) {
      stored.change((secrets) => {
        if (!ownValue(secrets, name))
          throw new AppError('not-found', 'There is no stored secret with this name.')
        const { [name]: _, ...rest } = secrets
        return rest
      })
      changed(name)
    },
    onChange: (listener) => void listeners.push(listener),
    close() {
      uses.close()
      known.close()
    },
  }
}

/** A damaged file is reported when a secret is needed. */
const readable = (file: SecretFile): StoredSecret[] => {
  try {
    return Object.values(file.read())
  } catch {
    return []
  }
}

/** Not inherited ones, such as `constructor`. */
const ownValue = <T>(secrets: Record<string, T>, name: string): T | undefined =>
  Object.hasOwn(secrets, name) ? secrets[name] : undefined

/** Errors never repeat what was typed: it may be the secret, in the wrong field. */
const checkedName = (name: string): string => {
  if (NAME.test(name) && name.length <= LONGEST_NAME) return name
  throw new AppError('invalid', 'This is not a name for a secret.', {
    next: `Use small letters, digits and single hyphens, at most ${LONGEST_NAME}: mail-password.`,
  })
}

const checkedValue = (typed: string): string => {
  const value = typed.trim()
  if (value === '') throw new AppError('invalid', 'The secret is empty.')
  if (value.length > LONGEST_SECRET)
    throw new AppError('invalid', `The secret is longer than ${LONGEST_SECRET} characters.`)
  return value
}
