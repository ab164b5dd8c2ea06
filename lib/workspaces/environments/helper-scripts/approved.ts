/** The community scripts that a person has approved, each at one commit and with one library. */
import type { Db } from '../../../base/db/db.ts'
import type { HelperScript } from '../files/schema.ts'

const keyOf = ({ name, ref, core_ref }: HelperScript) => [
  name,
  core_ref ? `${ref}+${core_ref}` : ref,
]

export const createApprovedScripts = (db: Db) => ({
  has: (script: HelperScript): boolean =>
    db.first('select 1 from helper_scripts where name = ? and ref = ?', keyOf(script)) !==
    undefined,
  /** `at`: ms since 1970. */
  add(script: HelperScript, at: number): void {
    db.run('insert or ignore into helper_scripts (name, ref, approved_at) values (?, ?, ?)', [
      ...keyOf(script),
      at,
    ])
  },
})
