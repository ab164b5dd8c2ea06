/** The owner's consent is a file, because `jarvis setup` gives it before there is a database. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { writePrivateFile } from '../../base/private-file.ts'

export type Consent = {
  /** Undefined until the owner has answered. */
  read(): boolean | undefined
  save(isGiven: boolean): void
  /** Returns true only once, and only while the owner has not answered. */
  claimQuestion(): boolean
}

export const createConsent = (data: string): Consent => {
  const path = join(data, 'keep-versions')
  const write = (word: 'yes' | 'no' | 'asked'): void => {
    mkdirSync(data, { recursive: true, mode: 0o700 })
    writePrivateFile(path, `${word}\n`)
  }
  return {
    read() {
      const word = existsSync(path) ? readFileSync(path, 'utf8').trim() : 'asked'
      return word === 'asked' ? undefined : word === 'yes'
    },
    save: (isGiven) => write(isGiven ? 'yes' : 'no'),
    claimQuestion() {
      if (existsSync(path)) return false
      write('asked')
      return true
    },
  }
}
