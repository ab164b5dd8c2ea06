/** A secret store for tests, in a folder of theirs. */
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../lib/base/clock.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { silentLog } from '../../lib/base/log.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { createSecrets, type SecretsOptions } from '../../lib/safety/secrets/secrets.ts'

type Given = { db: Db; clock: Clock } & Partial<SecretsOptions>

export const testSecrets = ({ db, clock, data = newFolder(), ...more }: Given) =>
  createSecrets({
    given: [],
    needed: [],
    log: silentLog,
    auditLog: createAuditLog({ db, clock }),
    ...more,
    data,
    clock,
  })

const newFolder = () => mkdtempSync(join(tmpdir(), 'jarvis-secrets-'))
