/** Fills the disk under the database of Jarvis, or cuts a killed process off from it. */
import type { Db } from '../../lib/base/db/db.ts'

export const KILLED = 'The process was killed.'
const WRITES = /^\s*(?:insert|update|delete|replace)\b/i
const UNCHANGED = new Error('unchanged')

export const interceptDatabase = (db: Db, state: { isAlive(): boolean; isFull(): boolean }) => {
  const real = { ...db }
  real.exec('pragma synchronous = off')

  // The error comes from SQLite, in its words, so that Jarvis handles it as it would a real one.
  real.exec(`create temp table overflow (x);
    create temp trigger overflow before insert on overflow
    begin select raise(abort, 'database or disk is full'); end`)
  const overflow = () => real.run('insert into overflow values (1)')

  /** A statement that changes no row needs no room. */
  const onFullDisk = (statement: () => unknown) => {
    let result: unknown
    try {
      real.tx(() => {
        result = statement()
        if (real.first('select changes() as rows').rows > 0) overflow()
        throw UNCHANGED
      })
    } catch (thrown) {
      if (thrown !== UNCHANGED) throw thrown
    }
    return result
  }
  for (const method of ['all', 'first', 'run', 'exec', 'tx'])
    db[method] = (sql, params) => {
      if (!state.isAlive()) throw new Error(KILLED)
      const isRefused = state.isFull() && method !== 'tx' && WRITES.test(sql)
      return isRefused ? onFullDisk(() => real[method](sql, params)) : real[method](sql, params)
    }
}
