/** Switches between the set-up and the demo. They have separate databases, so the login is copied. */

import { existsSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import type { Config } from '../../base/config/config.ts'
import { demoChoiceFile } from '../../base/config/locate.ts'
import { type Db, openDb } from '../../base/db/db.ts'
import { lockFolder } from '../../base/db/lock.ts'
import { migrate, readMigrations } from '../../base/db/migrate.ts'
import { AppError } from '../../base/errors.ts'
import { writePrivateFile } from '../../base/private-file.ts'
import { createAcceptedHosts, readAcceptedHosts } from '../../safety/accounts/accepted-hosts.ts'
import { copyLogin } from '../../safety/accounts/copy-login.ts'

type Running = { config: Config; db: Db; clock: Clock }

export const isChosenDemo = ({ mode, data }: Config): boolean =>
  mode === 'lab' && existsSync(demoChoiceFile(dirname(data)))

const copyAccess = async (
  { config, db: from, clock }: Running,
  data: string,
  account: string,
): Promise<void> => {
  const lock = await lockFolder(data, 'setup')
  let db: Db | undefined
  try {
    db = await openDb(join(data, 'jarvis.db'))
    migrate(db, readMigrations(join(config.root, 'migrations')))
    copyLogin(from, db, account, clock.now())
    // Without its names and proxies, Jarvis would refuse the page from which the owner has switched.
    const hosts = createAcceptedHosts(db, clock)
    for (const host of hosts.list()) hosts.remove(host)
    for (const host of readAcceptedHosts(from)) hosts.accept(host)
  } finally {
    db?.close()
    lock.release()
  }
}

export const enterDemo = async (running: Running, account: string): Promise<void> => {
  const { config } = running
  await copyAccess(running, join(config.data, 'lab'), account)
  writePrivateFile(demoChoiceFile(config.data), account)
}

/** Throws `forbidden` for other accounts: an invitation to the demo gives no rights on the cluster. */
export const leaveDemo = async (running: Running, account: string): Promise<void> => {
  const { config } = running
  const data = dirname(config.data)
  const owner = readFileSync(demoChoiceFile(data), 'utf8')
  if (owner.toLowerCase() !== account.toLowerCase())
    throw new AppError('forbidden', `Only ${owner}, who has started the demo, can end it.`)
  await copyAccess(running, data, account)
  rmSync(demoChoiceFile(data))
}
