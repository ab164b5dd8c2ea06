/** A stand-in for the API of Home Assistant's Supervisor. It follows home-assistant/supervisor at 090ef31ec. */

type Fields = Record<string, unknown>
export type Reply = { result: 'ok'; data: Fields } | { result: 'error'; message: string }

/** Core has the slug `core`. `data` stands for all that an add-on has saved. */
export type Installed = {
  slug: string
  name: string
  version: string
  latest: string
  state: 'started' | 'stopped' | 'error'
  data: string
}

type Backup = {
  slug: string
  name: string
  date: string
  protected: boolean
  /** In MiB. */
  size: number
  /** Its restore fails, and leaves the add-on uninstalled. */
  isImageGone?: boolean
  addons: Installed[]
}

export type Job = {
  name: string
  reference: string | null
  done: boolean
  created?: string
  child_jobs?: Job[]
}

export type LabSupervisor = {
  core: Installed
  addons: Installed[]
  backups: Backup[]
  backupsMade: number
  jobs: Job[]
  /** `at` in ms. */
  integrations: { name: string; version: string; at: number }[]
  /** These versions of Core, an add-on or an integration crash. */
  badVersions: string[]
  mode: 'normal' | 'recovery' | 'safe'
  isMigrating?: boolean
  isSilent?: boolean
  isOffline?: boolean
  isUnhealthy?: boolean
  needsUpdate?: boolean
  freeGiB: number
  ignoredConditions: string[]
  /** Only a good start of Core clears this. Until 0ba7dd2a6, the watchdog waits for that and makes no attempt. */
  hasStartFailed?: boolean
  retriesFailedStart?: boolean
  /** A backup succeeds without its add-ons, as it does when they cannot be saved. */
  skipsAddOns?: boolean
  /** The paths of all POST requests. */
  orders: string[]
  now(): number
  findTypo(): string | undefined
  onChange(one: Installed): void
  /** A test gives the new container its conduct here, before the watchdog sees it. */
  onStart?(one: Installed): void
}

export const createSupervisor = (now: () => number): LabSupervisor => ({
  core: {
    slug: 'core',
    name: 'Home Assistant',
    version: '2026.11.3',
    latest: '2026.12.0',
    state: 'started',
    data: '',
  },
  addons: [
    {
      slug: 'core_mosquitto',
      name: 'Mosquitto broker',
      version: '6.5.2',
      latest: '6.5.2',
      state: 'started',
      data: '',
    },
    {
      slug: '45df7312_zigbee2mqtt',
      name: 'Zigbee2MQTT',
      version: '2.6.3-1',
      latest: '2.7.0-1',
      state: 'started',
      data: '12 devices',
    },
  ],
  backups: [],
  backupsMade: 0,
  jobs: [],
  integrations: [{ name: 'tapo', version: '3.1.0', at: now() - 86_400_000 }],
  badVersions: [],
  mode: 'normal',
  freeGiB: 20,
  ignoredConditions: [],
  orders: [],
  now,
  findTypo: () => undefined,
  onChange: () => {},
})

const succeed = (data: Fields = {}): Reply => ({ result: 'ok', data })
const fail = (message: string): Reply => ({ result: 'error', message })

export const start = (supervisor: LabSupervisor, one: Installed, isSafe = false): Reply => {
  const isCore = one === supervisor.core
  const loaded = isCore && !isSafe ? [one, ...supervisor.integrations] : [one]
  const crashes = loaded.some(({ version }) => supervisor.badVersions.includes(version))
  one.state = crashes ? 'error' : 'started'
  if (isCore) supervisor.hasStartFailed = crashes
  if (isCore) supervisor.mode = isSafe ? 'safe' : 'normal'
  if (isCore && supervisor.findTypo()) supervisor.mode = 'recovery'
  supervisor.onChange(one)
  return isCore && crashes ? fail('Unknown error, see Supervisor logs') : succeed()
}

/** Returns the refusal of a job whose conditions are not met. */
const block = (supervisor: LabSupervisor, conditions: string[]): Reply | undefined => {
  const faults: Record<string, string | false | undefined> = {
    healthy: supervisor.isUnhealthy && 'system is not healthy',
    supervisor_updated: supervisor.needsUpdate && 'supervisor needs to be updated first',
    free_space: supervisor.freeGiB < 2 && 'not enough free space',
    internet_host: supervisor.isOffline && 'no host internet connection',
  }
  const unmet = conditions.find((one) => faults[one] && !supervisor.ignoredConditions.includes(one))
  return unmet ? fail(`blocked from execution, ${faults[unmet]}`) : undefined
}

const TO_RESTORE = ['healthy', 'free_space', 'internet_host']

/** The Supervisor starts the new version only if the former one was running. */
const update = (supervisor: LabSupervisor, one: Installed, version: string): Reply => {
  const refusal = block(supervisor, [...TO_RESTORE, 'supervisor_updated'])
  if (refusal) return refusal
  if (version === one.version) return fail(`Version ${version} is already installed`)
  one.version = version
  if (one.state === 'started') start(supervisor, one)
  return succeed()
}

const control = (supervisor: LabSupervisor, one: Installed, verb: string, body: Fields): Reply => {
  const typo = supervisor.findTypo()
  if (verb === 'check') return typo ? fail(typo) : succeed()
  if (one === supervisor.core && supervisor.isMigrating && verb !== 'start')
    return fail('Offline database migration in progress, try again after it has completed')
  if (one === supervisor.core && supervisor.jobs.some(({ child_jobs }) => child_jobs?.length))
    return fail('Another job is running for job group home_assistant_core')
  if (verb === 'update') return update(supervisor, one, String(body.version ?? one.latest))
  if (verb === 'start' && one.state === 'started') return succeed()
  if (verb !== 'stop') return start(supervisor, one, body.safe_mode === true)
  one.state = 'stopped'
  supervisor.onChange(one)
  return succeed()
}

const select = (addons: Installed[], body: Fields): Installed[] =>
  addons.filter(({ slug }) => (body.addons as string[] | undefined)?.includes(slug) ?? true)

const backUp = (supervisor: LabSupervisor, body: Fields): Reply => {
  const { backups, addons, skipsAddOns, now } = supervisor
  const slug = (0xbac0_0000 + supervisor.backupsMade++).toString(16)
  backups.push({
    slug,
    name: String(body.name ?? ''),
    date: new Date(now()).toISOString().replace('Z', '000+00:00'),
    protected: body.password !== undefined,
    size: 1.5,
    addons: skipsAddOns ? [] : structuredClone(select(addons, body)),
  })
  return succeed({ slug })
}

const restore = (supervisor: LabSupervisor, backup: Backup, body: Fields): Reply => {
  const refusal = block(supervisor, TO_RESTORE)
  if (refusal) return refusal
  if (backup.protected) return fail(`Invalid password for backup ${backup.slug}`)
  if (body.homeassistant !== false) return fail('No Home Assistant Core data inside the backup')
  for (const saved of select(backup.addons, body)) {
    const { slug, version, data, state } = saved
    const one = supervisor.addons.find((other) => other.slug === slug) ?? { ...saved }
    if (backup.isImageGone) {
      control(supervisor, one, 'stop', {})
      supervisor.addons = supervisor.addons.filter((other) => other !== one)
      return fail(`Can't install ${slug}:${version}`)
    }
    if (!supervisor.addons.includes(one)) supervisor.addons.push(one)
    Object.assign(one, { version, data })
    control(supervisor, one, state === 'started' ? 'restart' : 'stop', {})
  }
  return succeed()
}

const describeVersions = ({ version, latest }: Installed): Fields => ({
  version,
  version_latest: latest,
  update_available: version !== latest,
})

/** A request with a body is a POST. */
export const answerRequest = (supervisor: LabSupervisor, path: string, body?: Fields): Reply => {
  const { core, addons, backups, jobs } = supervisor
  const [section, subject = '', verb = ''] = path.split('/')
  if (supervisor.isSilent) return fail('System is not ready with state: setup')
  if (body) supervisor.orders.push(path)
  if (path === 'jobs/info')
    return succeed({ ignore_conditions: supervisor.ignoredConditions, jobs })
  if (path === 'host/info') return succeed({ disk_free: supervisor.freeGiB })
  if (path === 'network/info')
    return succeed({
      host_internet: !supervisor.isOffline,
      supervisor_internet: !supervisor.isOffline,
    })
  if (path === 'supervisor/info')
    return succeed({
      healthy: !supervisor.isUnhealthy,
      update_available: supervisor.needsUpdate === true,
    })
  if (path === 'core/info') return succeed(describeVersions(core))
  if (path === 'addons')
    return succeed({
      addons: addons.map((one) => ({
        ...describeVersions(one),
        slug: one.slug,
        name: one.name,
        state: one.state,
      })),
    })
  if (path === 'backups' || path === 'backups/info')
    return succeed({
      backups: backups.map(({ addons: saved, ...one }) => ({
        ...one,
        content: { addons: saved.map(({ slug }) => slug) },
      })),
    })
  if (path === 'backups/new/partial' && body) return backUp(supervisor, body)
  if (section === 'backups') {
    const backup = backups.find(({ slug }) => slug === subject)
    if (!backup) return fail('Backup does not exist')
    if (verb === 'remove') {
      supervisor.backups = backups.filter((one) => one !== backup)
      return succeed()
    }
    return body ? restore(supervisor, backup, body) : succeed(backup)
  }
  if (section === 'core' && body) return control(supervisor, core, subject, body)
  const addOn = addons.find(({ slug }) => slug === subject)
  return addOn && body
    ? control(supervisor, addOn, verb, body)
    : fail(`App ${subject} does not exist`)
}

/** Returns the fields of `/api/config` and `/api/core/state` that Jarvis reads from Core. */
export const describeCore = ({ mode, isMigrating = false }: LabSupervisor): Fields => ({
  state: isMigrating ? 'NOT_RUNNING' : 'RUNNING',
  recovery_mode: mode === 'recovery',
  safe_mode: mode === 'safe',
  recorder_state: { migration_in_progress: isMigrating, migration_is_live: false },
})
