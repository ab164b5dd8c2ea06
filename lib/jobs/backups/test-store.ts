/** The results of restore tests, and the approved schedule of each site. Times in ms. */

import type { Db } from '../../base/db/db.ts'
import { guestRef, parseRef, type SiteId } from '../../base/sites.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { RestoreTest } from '../../cluster/state/past.ts'
import type { Approved } from '../schedules/approval.ts'

export type TestPlan = Approved & {
  /** Undefined: every guest that has a backup. */
  vmids?: Vmid[] | undefined
  everyDays: number
  /** In the time zone of Jarvis. Tests begin in this hour and the next two. */
  hour: number
  storage?: string | undefined
  /** Names of checks that cannot pass without a network. */
  skip: string[]
  /** The last window that Jarvis has seen, and why it tested nothing. Without one, no window counts as missed. */
  lastRun?: { from: number; whySkipped?: string | undefined }
}

export type TestStore = {
  add(site: SiteId, vmid: Vmid, test: RestoreTest): void
  /** The newest first. */
  of(site: SiteId, vmid: Vmid): RestoreTest[]
  /** Of each guest, the last test of the newest backup that was tried, or a later one that could not run. */
  latest(site: SiteId): ReadonlyMap<Vmid, RestoreTest>
  /** The backups of all sites that have failed their last test that could run. */
  failedBackups(): string[]
  /** The next guest with this number is another one. */
  forget(site: SiteId, vmid: Vmid): void
  planOf(site: SiteId): TestPlan | undefined
  setPlan(site: SiteId, plan: TestPlan | undefined): void
}

const KEPT_PER_GUEST = 50
/** The checks of a lenient test may have passed on an error, so it shows only that the copy boots. */
const COLUMNS = `guest, backup, backup_at as backupAt, at, outcome, iif(is_lenient, 'boot', proof) as proof,
  recover_s as recoverS, iif(is_lenient, format('%s, by the looser rules of an earlier release', text), text) as text, job,
  exclude_files as excludeFiles`

export const createTestStore = (db: Db): TestStore => {
  const read = (rest: string, params: string[] = []) =>
    db
      .all(`select ${COLUMNS} from restore_tests ${rest}`, params)
      .map((row) => Object.entries(row).filter(([, value]) => value !== null))
      .map((pairs) =>
        pairs.map(([key, value]) => [key, key === 'excludeFiles' ? JSON.parse(`${value}`) : value]),
      )
      .map((pairs) => Object.fromEntries(pairs) as RestoreTest & { guest: string })
  const latest = new Map<SiteId, Map<Vmid, RestoreTest>>()
  const readLatest = (site: SiteId): Map<Vmid, RestoreTest> => {
    const found = new Map<Vmid, RestoreTest>()
    for (const test of read('order by id')) {
      const ref = parseRef(test.guest)
      const last = found.get(Number(ref.name))
      const isOlder = (test.backupAt ?? Number.POSITIVE_INFINITY) < (last?.backupAt ?? 0)
      // A test that could not run does not take back a failure.
      const isVoid = test.outcome === 'not-run' && last?.outcome === 'failed'
      if (ref.site !== site) continue
      if (!isOlder && !isVoid) found.set(Number(ref.name), test)
      else if (last?.job && last.job === test.job && test.outcome === 'passed')
        last.hasWorkingOlder = true
    }
    return found
  }
  return {
    add(site, vmid, { backup, backupAt, at, outcome, proof, recoverS, text, job, excludeFiles }) {
      const files = excludeFiles && JSON.stringify(excludeFiles)
      const guest = guestRef({ site, vmid })
      db.tx(() => {
        db.run(
          'insert into restore_tests (guest, backup, backup_at, at, outcome, proof, recover_s, text, job, exclude_files) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)',
          [guest, backup, backupAt, at, outcome, proof, recoverS, text, job, files],
        )
        db.run(
          'delete from restore_tests where guest = ? and id not in (select id from restore_tests where guest = ? order by id desc limit ?)',
          [guest, guest, KEPT_PER_GUEST],
        )
      })
      latest.delete(site)
    },
    of: (site, vmid) => read('where guest = ? order by id desc', [guestRef({ site, vmid })]),
    latest(site) {
      if (!latest.has(site)) latest.set(site, readLatest(site))
      return latest.get(site)!
    },
    failedBackups: () =>
      read(
        "where outcome = 'failed' and id in (select max(id) from restore_tests where outcome != 'not-run' group by guest, backup)",
      ).flatMap(({ backup }) => backup ?? []),
    forget(site, vmid) {
      db.run('delete from restore_tests where guest = ?', [guestRef({ site, vmid })])
      latest.delete(site)
    },
    planOf(site = '') {
      const row = db.first<{ plan: string }>('select plan from restore_test_plans where site = ?', [
        site,
      ])
      return row && JSON.parse(row.plan)
    },
    setPlan(site = '', plan = undefined) {
      if (plan)
        db.run('insert or replace into restore_test_plans values (?, ?)', [
          site,
          JSON.stringify(plan),
        ])
      else db.run('delete from restore_test_plans where site = ?', [site])
    },
  }
}
