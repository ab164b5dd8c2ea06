/** Reads beforehand whether the Supervisor would refuse a job. The conditions are those of supervisor/jobs/decorator.py. */
import { list } from '../../../base/format.ts'
import { LIMIT } from '../../../cluster/inside/script.ts'
import { ASK_HA, type Fields, mergeObjects } from '../../../cluster/inside/supervisor-look.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { SILENT } from './supervisor.ts'

export const READ_CONDITIONS = guestScript(
  'supervisor-conditions',
  `exec 2>/dev/null
${LIMIT}
${ASK_HA}
ask_ha '{ignore_conditions}' jobs info &&
  ask_ha '{healthy, update_available}' supervisor info &&
  ask_ha '{disk_free}' host info &&
  ask_ha '{host_internet, supervisor_internet}' network info
echo end`,
)

/** With less than this on its data disk, the Supervisor installs, restores and backs up nothing. */
export const LEAST_FREE_GIB = 2

/** An `update` installs a version of Core, and a `restore` brings an add-on back. */
type SupervisorJob = 'update' | 'restore'
type Condition = { isUnmet(fields: Fields): boolean; says: string; onlyFor?: SupervisorJob }

const OFFLINE = 'Home Assistant has no internet connection'

/** The keys are the names by which an owner can have the Supervisor ignore a condition. */
const CONDITIONS: Record<string, Condition> = {
  free_space: {
    isUnmet: (fields) => Number(fields.disk_free) < LEAST_FREE_GIB,
    says: `its data disk has less than ${LEAST_FREE_GIB} GiB free`,
  },
  healthy: {
    isUnmet: (fields) => fields.healthy === false,
    says: 'it calls the system unhealthy (see Settings > System > Repairs)',
  },
  internet_host: { isUnmet: (fields) => fields.host_internet === false, says: OFFLINE },
  internet_system: {
    isUnmet: (fields) => fields.supervisor_internet === false,
    says: OFFLINE,
    onlyFor: 'restore',
  },
  supervisor_updated: {
    isUnmet: (fields) => fields.update_available === true,
    says: 'an update of the Supervisor is waiting ("ha supervisor update" installs it)',
    onlyFor: 'update',
  },
}

/** `output` is that of `READ_CONDITIONS`, which asks for the network last. */
export const explainUnmet = (output: string, job: SupervisorJob): string | undefined => {
  const fields = mergeObjects(output)
  if (!('host_internet' in fields)) return SILENT
  const ignored = [fields.ignore_conditions].flat()
  const unmet = Object.entries(CONDITIONS)
    .filter(([name, { onlyFor = job }]) => onlyFor === job && !ignored.includes(name))
    .flatMap(([, { isUnmet, says }]) => (isUnmet(fields) ? says : []))
  if (unmet.length === 0) return undefined
  return `The Supervisor would refuse to go back, because ${list([...new Set(unmet)])}.`
}
