/** Proves that a browser has been logged in to an account, also after its session has ended. That grants no access. */
import type { Db } from '../../base/db/db.ts'
import { isSealed, seal, unseal } from '../../base/db/sealed-texts.ts'
import type { Accounts } from './accounts.ts'

/** `browser` stays the same over the logins of one account. */
export type Writer = { account: string; browser: string; session: string }

export type Writers = {
  /** Returns the text for a cookie. Throws if the disk has no room for the key. */
  seal(writer: Writer): string
  /** Returns undefined for a text that is forged, or whose account is gone. */
  open(text: string): Writer | undefined
}

/** Other texts are sealed with the same key. */
const PURPOSE = 'writer of forms'

export const createWriters = (db: Db, accounts: Pick<Accounts, 'find'>): Writers => ({
  // A cookie would get its colons escaped.
  seal: ({ account, browser, session }) =>
    seal(db, [PURPOSE, account, browser, session].join('\n')).replaceAll(':', '.'),
  open(text) {
    const sealed = text.replaceAll('.', ':')
    if (!isSealed(sealed)) return undefined
    const [purpose, account = '', browser = '', session = ''] = unseal(db, sealed).split('\n')
    return purpose === PURPOSE && accounts.find(account) ? { account, browser, session } : undefined
  },
})
