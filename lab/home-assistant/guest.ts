/** Turns the VM with Docker into Home Assistant OS, and answers the scripts that call `ha` there. */
import { createHash } from 'node:crypto'
import { parseArgs } from 'node:util'
import { parseDocument } from 'yaml'
import type { Container } from '../ssh/docker.ts'
import { DOCKER_IN } from '../world/insides.ts'
import { type Answer, lines, type Place } from '../world/place.ts'
import type { Guest } from '../world/types.ts'
import type { World } from '../world/world.ts'
import {
  answerRequest,
  createSupervisor,
  describeCore,
  type Installed,
  type LabSupervisor,
  type Reply,
  start,
} from './supervisor.ts'
import { watchCore } from './watchdog.ts'

const CONFIG = '/mnt/data/supervisor/homeassistant'
export const CONFIGURATION = `${CONFIG}/configuration.yaml`
const PORTS: Record<string, number> = {
  core: 8123,
  core_mosquitto: 1883,
  '45df7312_zigbee2mqtt': 8485,
}

const systems = new WeakMap<Guest, { supervisor: LabSupervisor; runs: Map<string, Answer> }>()
const hash = (text: string): string => createHash('sha256').update(text).digest('hex')

const createContainer = (name: string, image: string, at: number, port?: number): Container => ({
  id: hash(`${name} ${image}`),
  name,
  image,
  command: '/init',
  createdAt: at,
  startedAt: at,
  ports: port ? [{ host: port, inside: port }] : [],
  restart: 'no',
  restarts: 0,
  memory: 2 ** 27,
  state: { running: true, since: at, code: 0, isByHand: false },
  log: [],
})

/** `prefix` begins the names of the add-ons' containers. */
export const installHomeAssistant = (world: World, prefix = 'app'): LabSupervisor => {
  const { containers } = world.docker
  const guest = world.guest(DOCKER_IN)!
  const supervisor = createSupervisor(world.now)
  const since = world.now() - 7_200_000
  const show = ({ slug, version, state }: Installed, at = world.now()): void => {
    const name = slug === 'core' ? 'homeassistant' : `${prefix}_${slug}`
    const index = containers.findIndex((one) => one.name === name)
    if (index >= 0) containers.splice(index, 1)
    if (state === 'stopped') return
    const program = slug === 'core' ? 'qemux86-64-homeassistant' : `amd64-addon-${slug}`
    const container = createContainer(
      name,
      `ghcr.io/home-assistant/${program}:${version}`,
      at,
      PORTS[slug],
    )
    if (state === 'error') Object.assign(container.state, { running: false, code: 1 })
    const typo = slug === 'core' && supervisor.findTypo()
    if (typo)
      container.log.push({
        at,
        text: `ERROR (MainThread) [homeassistant.bootstrap] Failed to parse configuration.yaml: ${typo}. Activating recovery mode`,
      })
    containers.push(container)
  }
  const follow = watchCore(
    supervisor,
    world.after,
    () => !world.docker.find('homeassistant')?.conduct,
  )
  supervisor.onChange = (one) => {
    show(one)
    supervisor.onStart?.(one)
    if (one === supervisor.core) follow()
  }
  supervisor.findTypo = () => {
    const [error] = parseDocument(guest.data?.files?.[CONFIGURATION]?.text ?? '').errors
    return (
      error &&
      `mapping values are not allowed here in "/config/configuration.yaml", line ${error.linePos?.[0].line}, column 7`
    )
  }
  containers.length = 0
  for (const part of ['supervisor', 'cli', 'dns', 'observer'])
    containers.push(
      createContainer(
        `hassio_${part}`,
        `ghcr.io/home-assistant/amd64-hassio-${part}:2026.08.0`,
        since,
        part === 'observer' ? 4357 : undefined,
      ),
    )
  for (const one of [supervisor.core, ...supervisor.addons]) show(one, since)
  const own = world.docker.find('hassio_supervisor')!
  own.onStart = () => Object.assign(supervisor, { isSilent: false, jobs: [] })
  let bootedAt = guest.states.at(-1)!.since
  world.onGuests(() => {
    const { status, since: at } = guest.states.at(-1)!
    if (status !== 'running' || at === bootedAt) return
    bootedAt = at
    for (const one of containers) if (one.name.startsWith('hassio_')) world.docker.restart(one)
    for (const one of [...supervisor.addons, supervisor.core]) start(supervisor, one)
  })
  const text = '# Loads the usual integrations.\ndefault_config:\nlogger:\n  default: warning\n'
  guest.data = { ...guest.data, files: { [CONFIGURATION]: { text, at: since } } }
  systems.set(guest, { supervisor, runs: new Map() })
  return supervisor
}

const listAnswers = (supervisor: LabSupervisor, paths: string[]): string[] =>
  paths
    .map((path) => answerRequest(supervisor, path))
    .flatMap((reply) => (reply.result === 'ok' ? JSON.stringify(reply.data) : []))

/** Returns the part `supervisor` of a look, which is empty in any other guest. */
export const listSupervisorRows = (guest: Guest, { docker }: World): string[] => {
  const { supervisor } = systems.get(guest) ?? {}
  if (!supervisor) return []
  const rows: object[] = [
    { backups_changed: `${supervisor.backupsMade}-${supervisor.backups.length}` },
  ]
  if (supervisor.core.state === 'started' && !docker.find('homeassistant')?.conduct)
    rows.push({ has_socket: true }, describeCore(supervisor))
  return rows
    .map((one) => JSON.stringify(one))
    .concat(listAnswers(supervisor, ['jobs/info', 'core/info', 'addons']))
}

const listBackupRows = ({ backups, isSilent }: LabSupervisor): string[] =>
  isSilent ? [] : [...backups.map((one) => JSON.stringify(one)), 'backups listed']

/** Returns what a survey prints about the whole system, or with `container` about that. */
export const listSurveyRows = (guest: Guest, container?: Container): string[] => {
  const { supervisor } = systems.get(guest) ?? {}
  if (!supervisor) return []
  if (container)
    return [`image sha256:${hash(container.image)} ${container.image} ""`].concat(
      container.name === 'homeassistant' ? `mount "${CONFIG}" "/config"` : [],
    )
  const integrations = supervisor.integrations.map(
    ({ name, at, version }) => `integration ${name} ${Math.floor(at / 1000)} "${version}"`,
  )
  return ['supervised', ...integrations, ...listBackupRows(supervisor)]
}

/** Sends the request that `ha` makes of these words. */
export const runHa = (supervisor: LabSupervisor, command: string): Reply => {
  const string = { type: 'string' } as const
  const { values, positionals } = parseArgs({
    args: command.split(' '),
    allowPositionals: true,
    options: {
      version: string,
      name: string,
      password: string,
      location: string,
      homeassistant: string,
      app: { type: 'string', multiple: true },
      'safe-mode': { type: 'boolean' },
    },
  })
  const [section, verb, slug] = positionals
  const path = [section, slug, verb].filter(Boolean).join('/')
  if (!verb || verb === 'info') return answerRequest(supervisor, path)
  return answerRequest(supervisor, section === 'backups' ? `${path}/partial` : path, {
    ...values,
    addons: values.app,
    safe_mode: values['safe-mode'],
    homeassistant: values.homeassistant !== 'false',
  })
}

const orderAll = (commands: string[], guest: Guest): { code: number; log: string } => {
  const { supervisor } = systems.get(guest)!
  let error = ''
  for (const command of commands) {
    const isFinal = command.startsWith('finally ')
    if (error && !isFinal) continue
    const reply = runHa(supervisor, command.replace('finally ', ''))
    if (reply.result === 'error' && !isFinal)
      error =
        command === 'core check'
          ? 'The configuration has not passed "ha core check".'
          : reply.message
  }
  return { code: error ? 1 : 0, log: error }
}

/** Leaves the newest of Jarvis' backups of each version that stays, and notes those for the report of the run. */
const keepAddOns = ([, , staying = '', ...words]: string[], guest: Guest): Answer => {
  const { supervisor } = systems.get(guest)!
  while (words.length > 0) {
    const [, , , slug, version] = words.splice(0, 5)
    runHa(supervisor, `backups new --name Kept_by_Jarvis_${slug}_${version} --app ${slug}`)
  }
  const keptVersions: Record<string, number> = {}
  for (const { slug, name, size, addons } of supervisor.backups.toReversed()) {
    if (!name.startsWith('Kept_by_Jarvis_')) continue
    const id = `add-on-${addons[0]?.slug}-${addons[0]?.version}`
    if (staying.split(' ').includes(id) && !keptVersions[id]) keptVersions[id] = size * 1024
    else runHa(supervisor, `backups remove ${slug}`)
  }
  guest.data = { ...guest.data, keptVersions }
  return lines('end')
}

export const supervisorScripts: Record<
  string,
  (args: string[], guest: Guest, place: Place, world: World) => Answer
> = {
  'add-ons-start': keepAddOns,
  'supervisor-state': (_, guest, __, world) => lines(...listSupervisorRows(guest, world), 'end'),
  'supervisor-backups': (_, guest) =>
    lines(...listBackupRows(systems.get(guest)!.supervisor), 'end'),
  'supervisor-conditions'(_, guest) {
    const paths = ['jobs/info', 'supervisor/info', 'host/info', 'network/info']
    return lines(...listAnswers(systems.get(guest)!.supervisor, paths), 'end')
  },
  'supervisor-log': () => lines('s6-rc: info: service legacy-services successfully stopped'),
  'supervisor-order'(commands, guest) {
    const { code, log } = orderAll(commands, guest)
    return { ...lines(log), code }
  },
  'supervisor-run'([name = '', , ...commands], guest) {
    const { runs } = systems.get(guest)!
    const ended = runs.get(name)
    if (ended) return ended
    const { code, log } = orderAll(commands, guest)
    runs.set(name, lines(`exit ${code}`, Buffer.from(log).toString('base64')))
    return lines('running', '')
  },
}
