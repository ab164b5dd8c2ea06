/** A database of today's shape in a folder of its own. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Db } from '../../../lib/base/db/db.ts'
import { openTestDb } from '../../support/database.ts'

export const freshDb = async (): Promise<{ db: Db; drop(): void }> => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-safety-'))
  const db = await openTestDb(join(folder, 'jarvis.db'))
  return {
    db,
    drop() {
      db.close()
      rmSync(folder, { recursive: true })
    },
  }
}
