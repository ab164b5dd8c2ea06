/** The part of a look that asks Home Assistant's Supervisor and Core, and its parser. */
import { harmless } from '../../base/sanitize.ts'
import { row, text } from '../proxmox/decode.ts'
import { CORE, findSupervised, SUPERVISOR_DATA } from './home-assistant.ts'
import type { GuestContainer, Supervised, Supervisor, SupervisorWork } from './types.ts'

/**
 * Takes a filter for jq, and a command. With `--raw-json`, `ha` may exit with 0 after an error too. Before version 19 of
 * the system, `ha` is a script around `docker exec`. The `timeout` of BusyBox ends only that script, so its group follows.
 */
export const ASK_HA = `ask_ha() {
  filter=$1; shift
  { setsid $limit ha "$@" --raw-json </dev/null & wait $!; kill -KILL "-$!" 2>/dev/null; } |
    jq -cr "select(.result == \\"ok\\") | .data | $filter" | grep .
}`

/** Core serves its API to the host on this socket since 2026.4. The Supervisor does not pass its mode on. */
const CORE_SOCKET = '/run/supervisor/core.sock'

/** Prints objects of JSON, whose fields have the names of the two APIs. */
export const SUPERVISOR = `${ASK_HA}
ask_core() { curl -fs -m 3 --unix-socket ${CORE_SOCKET} "http://localhost/api/$1" | jq -c "$2" | grep .; }
supervisor() {
  stat -c '{"backups_changed":"%Y"}' ${SUPERVISOR_DATA}/backup
  if [ -S ${CORE_SOCKET} ]; then
    echo '{"has_socket":true}'
    ask_core core/state '{recorder_state}' && ask_core config '{state, recovery_mode, safe_mode}'
  elif since=$($limit docker container inspect --format '{{.State.StartedAt}}' ${CORE}); then
    $limit docker logs --since "$since" ${CORE} 2>&1 | head -n 300 | grep -qi 'activating recovery mode' && echo '{"recovery_mode":true}'
  fi
  ask_ha '{jobs: [.jobs[] | select(.done == false) | {name, reference, created, child_jobs: [.child_jobs[]? | {done}]}]}' jobs info &&
    ask_ha '{version, version_latest, update_available}' core info &&
    ask_ha '{addons: [.addons[] | {slug, name, state, version, version_latest, update_available}]}' addons
}`

export type Fields = Record<string, unknown>

const MOST_ROWS = 200

export const listObjects = (output: string): Fields[] =>
  (output.match(/^\{.*\}$/gm) ?? []).flatMap((line) => {
    try {
      return [row(JSON.parse(line))]
    } catch {
      return []
    }
  })

export const mergeObjects = (output: string): Fields =>
  Object.fromEntries(listObjects(output).flatMap(Object.entries))

export const listRows = (value: unknown): Fields[] =>
  Array.isArray(value) ? value.slice(0, MOST_ROWS).map(row) : []

/** A slug or version becomes an argument of `ha`, so it must be one word and no flag. */
export const readWord = (value: unknown): string | undefined =>
  /^\w[\w.+-]{0,99}$/.exec(text(value) ?? '')?.[0]

/** The Supervisor also runs jobs that disturb nothing, such as a reload of its store. */
const JOBS: readonly [RegExp, SupervisorWork['is']][] = [
  [/^backup_manager_(?:full|partial)_restore$/, 'restore'],
  [/^backup_manager_(?:full_backup|partial_backup|freeze_all|thaw_all)$/, 'backup'],
  [/^(?:home_assistant_core|supervisor|os_manager)_(?:update|install)$/, 'update'],
  [/^(?:addon|app)_(?:manager_)?(?:update|install|uninstall|rebuild)$/, 'update'],
  [/^(?:home_assistant_core|addon|app)_(?:start|stop|restart|rebuild)/, 'start'],
]

const parseJob = (job: Fields): SupervisorWork | [] => {
  const name = text(job.name) ?? ''
  const [, is] = JOBS.find(([pattern]) => pattern.test(name)) ?? []
  // Between its attempts, a watchdog only waits, and after a failed start of Core it may do so for ever.
  const isWaiting =
    name.endsWith('_after_problem') && listRows(job.child_jobs).every(({ done }) => done)
  if (!is || isWaiting) return []
  const since = Date.parse(text(job.created) ?? '') || undefined
  if (name.startsWith('home_assistant')) return { is, since, on: CORE }
  return { is, since, on: /^(?:addon|app)_/.test(name) ? readWord(job.reference) : undefined }
}

const parseApplication = (fields: Fields): Supervised => ({
  slug: readWord(fields.slug),
  title: harmless(text(fields.name) ?? 'Home Assistant', 60),
  version: readWord(fields.version),
  update: fields.update_available === true ? readWord(fields.version_latest) : undefined,
  hasFailed: fields.state === 'error',
})

const parseMode = (fields: Fields): Supervisor['mode'] => {
  if (fields.recovery_mode === true) return 'recovery'
  if (fields.safe_mode === true) return 'safe'
  if (fields.state) return fields.state === 'RUNNING' ? 'normal' : 'starting'
  return fields.has_socket ? 'silent' : undefined
}

export const parseSupervisor = (output: string): Supervisor => {
  const fields = mergeObjects(output)
  const work = listRows(fields.jobs).flatMap(parseJob)
  const recorder = row(fields.recorder_state ?? {})
  // The database may lie in an add-on, so a migration concerns all containers.
  if (recorder.migration_in_progress && !recorder.migration_is_live) work.push({ is: 'migration' })
  const isSilent = !Array.isArray(fields.addons)
  const addOns = listRows(fields.addons).filter(({ slug }) => readWord(slug))
  return {
    isSilent,
    mode: parseMode(fields),
    work,
    applications: isSilent ? [] : [fields, ...addOns].map(parseApplication),
    backupStamp: readWord(fields.backups_changed),
  }
}

const HEALTH: Record<NonNullable<Supervisor['mode']>, GuestContainer['health']> = {
  normal: 'healthy',
  starting: 'starting',
  recovery: 'unhealthy',
  safe: 'unhealthy',
  silent: undefined,
}

/** Core has no health check in Docker, and the Supervisor deletes the container of an add-on that it stops. */
export const completeContainers = (
  listed: readonly GuestContainer[],
  supervisor: Supervisor,
): GuestContainer[] => {
  const prefix = listed.some(({ name }) => name.startsWith('addon_')) ? 'addon' : 'app'
  const stopped = supervisor.applications
    .filter((one) => !listed.some(({ name }) => findSupervised(supervisor, name) === one))
    .map(({ slug, hasFailed }) => ({
      name: slug ? `${prefix}_${slug}` : CORE,
      state: 'exited',
      exitCode: Number(hasFailed),
    }))
  const health = supervisor.mode && HEALTH[supervisor.mode]
  return listed
    .map((one) => (one.name === CORE && one.state === 'running' ? { ...one, health } : one))
    .concat(stopped)
    .map((one) => ({ ...one, supervised: findSupervised(supervisor, one.name) }))
}
