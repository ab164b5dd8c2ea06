/** Recovery codes: ten for each account, shown once, each good for one login. */
import type { Db } from '../../../base/db/db.ts'
import type { Passwords } from '../password.ts'
import type { Random } from '../secret.ts'

export type RecoveryCodes = {
  /** Replaces all codes of the account. Takes a few seconds, because each is hashed like a password. */
  make(accountId: number): Promise<string[]>
  /** Whether the code is right; it is then used up. Takes the same time for codes that do not exist. */
  use(accountId: number, typed: string): Promise<boolean>
  /** How many are left. */
  count(accountId: number): number
}

type Options = { db: Db; random: Random; passwords: Passwords }

const CODES = 10
/** Digits and letters that are not taken for each other (Crockford's base 32): 5 bits each. */
const ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz'
const LENGTH = 12

export const createRecoveryCodes = ({ db, random, passwords }: Options): RecoveryCodes => {
  /** The first digit is the number of the code, so that only one hash has to be compared. */
  const newCode = (number: number) =>
    number + [...random(LENGTH - 1)].map((byte) => ALPHABET[byte & 31]).join('')

  return {
    async make(accountId) {
      const codes = Array.from({ length: CODES }, (_, number) => newCode(number))
      const hashes: string[] = []
      // One after the other, so that other people can log in meanwhile.
      for (const code of codes) hashes.push(await passwords.hash(code))
      db.tx(() => {
        db.run('delete from recovery_codes where account_id = ?', [accountId])
        for (const [number, hash] of hashes.entries())
          db.run('insert into recovery_codes values (?, ?, ?)', [accountId, number, hash])
      })
      return codes.map(grouped)
    },
    async use(accountId, typed) {
      const code = plainCode(typed)
      const row = [accountId, Number(code[0])]
      const hash = db.first<{ hash: string }>(
        'select hash from recovery_codes where account_id = ? and number = ?',
        row,
      )?.hash
      if (!(await passwords.matches(code, hash))) return false
      // Of two simultaneous logins with the same code, one deletes it.
      const used = 'delete from recovery_codes where account_id = ? and number = ? and hash = ?'
      return db.run(used, [...row, hash]).changes === 1
    },
    count: (accountId) =>
      db.first<{ left: number }>(
        'select count(*) as left from recovery_codes where account_id = ?',
        [accountId],
      )!.left,
  }
}

/** `4k7m-p2x9-qvth`. */
const grouped = (code: string) => code.replace(/.{4}(?=.)/g, '$&-')

/** Ignores case, spaces and hyphens, and reads letters that look like digits as digits. */
const plainCode = (typed: string) =>
  typed.toLowerCase().replace(/[\s-]/g, '').replace(/o/g, '0').replace(/[il]/g, '1')

/** Whether a text is meant as a recovery code, not as a code of an app. */
export const isRecoveryCode = (typed: string): boolean => plainCode(typed).length > 6
