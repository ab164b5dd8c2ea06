/** The commands with which an owner takes a container with a database to Debian 13. Pure. */
import { TO_TRIXIE } from './scripts.ts'

type Steps = { before: string[]; after: string[] }

/** The new C library may sort text differently, which spoils indexes without any error. */
const POSTGRESQL: Steps = {
  before: ['(umask 077; su - postgres -c pg_dumpall >/root/postgresql.sql)'],
  after: [
    '# Rebuild the indexes for the new C library. If pg_lsclusters lists several servers, do so in each.',
    "su - postgres -c 'reindexdb --all'",
    `echo "select format('alter database %I refresh collation version', datname) from pg_database where datallowconn \\gexec" | su - postgres -c psql`,
  ],
}

/** Debian 13 has no updates for PostgreSQL 15. The repository of PostgreSQL itself keeps each version. */
const TO_POSTGRESQL_17: Steps = {
  before: [],
  after: [
    '# Move the data to PostgreSQL 17, unless apt has done so. Install your extensions for 17 first.',
    'apt install postgresql-17 && pg_upgradecluster 15 main',
    '# pg_lsclusters should now show version 17 on the port that 15 had.',
  ],
}

/** MariaDB cannot recover from a crash of an older version (section 5.1 of Debian's release notes). */
const MARIADB: Steps = {
  before: [
    '(umask 077; mariadb-dump --all-databases --routines --events >/root/mariadb.sql)',
    '# Go on only if the log of MariaDB then says "Shutdown complete".',
    'service mariadb stop; journalctl -n 10 -u mariadb',
  ],
  after: ['mariadb-upgrade'],
}

const findSteps = (database: string, sources: readonly string[]): Steps[] => {
  if (database.startsWith('mariadb-')) return [MARIADB]
  if (!database.startsWith('postgresql-')) return []
  const isOfDebian = database === 'postgresql-15' && !sources.some((one) => one.endsWith('-pgdg'))
  return isOfDebian ? [POSTGRESQL, TO_POSTGRESQL_17] : [POSTGRESQL]
}

/** Returns a sentence, and below it one command or comment a line. No text of the guest gets into them. */
export const describeByHand = (
  databases: readonly string[],
  sources: readonly string[],
): string => {
  const found = databases.map((database) => findSteps(database, sources))
  if (found.some((steps) => steps.length === 0))
    return "Follow the upgrade guide of each database, and chapter 5 of Debian's release notes."
  const steps = [...new Set(found.flat())]
  return [
    'Take a snapshot or a backup, and stop the application. Then run these commands as root in the guest, one at a time, and stop at the first error:',
    'apt update && apt upgrade',
    ...steps.flatMap(({ before }) => before),
    '[ ! -f /etc/sysctl.conf ] || cp /etc/sysctl.conf /etc/sysctl.d/98-from-sysctl.conf',
    `find /etc/apt -name '*.list' -o -name '*.sources' | xargs sed -i --follow-symlinks -E '${TO_TRIXIE}'`,
    '# Say no if apt would remove the database, or something that the application needs.',
    'apt update --error-on=any && apt full-upgrade',
    '# After the reboot, stop the application again until the last command has ended.',
    'reboot',
    ...steps.flatMap(({ after }) => after),
  ].join('\n')
}
