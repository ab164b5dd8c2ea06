/** Remembers the scripts that have ended an outage, so that the same error needs no model. Jobs are kept for only 90 days. */
import type { Db } from '../../base/db/db.ts'
import { LOST_TEXT, parseSealed, sealJson } from '../../base/db/sealed-texts.ts'
import type { TrialScript } from '../../jobs/trials/script/types.ts'

/** `object` is the key of the guest. `error` has an id for each word that the service has logged. */
export type KnownFault = { object: string; service: string; error: readonly string[] }

export type KnownFix = { script: TrialScript; at: number }

export type KnownFixes = {
  add(fault: KnownFault, fix: KnownFix, job: number): void
  find(fault: KnownFault): KnownFix | undefined
  /** The owner has undone the script of this job. */
  forget(job: number): void
}

type Row = { id: number; error: string; fix: string; at: number }

/** Two errors are the same if they share this part of their words, because a line may name another file or day. */
const SHARED_WORDS = 0.8
const MOST_PER_GUEST = 20

const isSameError = (some: readonly string[], others: readonly string[]): boolean =>
  some.length > 0 &&
  some.filter((word) => others.includes(word)).length >=
    SHARED_WORDS * Math.max(some.length, others.length)

export const createKnownFixes = (db: Db): KnownFixes => {
  const list = ({ object, service, error }: KnownFault): Row[] =>
    db
      .all<Row>('select * from known_fixes where object = ? and service = ? order by id desc', [
        object,
        service,
      ])
      .filter((row) => isSameError(error, JSON.parse(row.error)))
  return {
    add(fault, { script, at }, job) {
      const { object, service, error } = fault
      if (error.length === 0) return
      db.tx(() => {
        for (const { id } of list(fault)) db.run('delete from known_fixes where id = ?', [id])
        db.run(
          'insert into known_fixes (object, service, error, fix, job, at) values (?, ?, ?, ?, ?, ?)',
          [object, service, JSON.stringify(error), sealJson(db, JSON.stringify(script)), job, at],
        )
        db.run(
          `delete from known_fixes where object = :object and id not in
             (select id from known_fixes where object = :object order by id desc limit ${MOST_PER_GUEST})`,
          { object },
        )
      })
    },
    find(fault) {
      return list(fault)
        .map(({ fix, at }) => ({ script: parseSealed<TrialScript>(db, fix), at }))
        .find(({ script }) => script.script !== LOST_TEXT)
    },
    forget: (job) => void db.run('delete from known_fixes where job = ?', [job]),
  }
}
