/** apt in the simulated guests and nodes, as the scripts of lib/jobs/updates/ show it. */
import { hasAilment, setAilment } from '../world/ailments.ts'
import { insideOf, systemOf } from '../world/insides.ts'
import { kernelOf } from '../world/kernels.ts'
import {
  installedVersion,
  installPackages,
  logUpgrade,
  publishedFor,
  takeBackPackages,
  waitingFor,
} from '../world/packages.ts'
import { type Answer, failure, lines, type Place } from '../world/place.ts'
import type { World } from '../world/world.ts'

type LabPackage = {
  name: string
  from?: string
  to?: string
  isSecurity?: boolean | undefined
  whyKept?: string | undefined
}

const CONTAINER_TOOL = { name: 'pve-container', from: '6.1.10', to: '6.1.11' }
const WITH_KERNEL = [
  { name: 'openssl', from: '3.5.1-1', to: '3.5.4-1' },
  { name: 'proxmox-kernel-6.17.4-2-pve-signed', to: '6.17.4-2' },
  CONTAINER_TOOL,
]

export const waitingIn = ({ guest, node }: Place): LabPackage[] => {
  if (!guest)
    return hasAilment(node, 'updates-waiting') ? WITH_KERNEL : (node.waiting ?? [CONTAINER_TOOL])
  return waitingFor(guest).map(({ name, version, isSecurity, whyKept }) => ({
    name,
    from: installedVersion(guest, name),
    to: version,
    isSecurity,
    whyKept,
  }))
}

const lineOf = ({ name, from, to, isSecurity }: LabPackage): string => {
  const origin = isSecurity ? 'Debian-Security:13/stable-security' : 'Debian:13.2/stable'
  return to
    ? `Inst ${name} ${from ? `[${from}] ` : ''}(${to} ${origin} [amd64])`
    : `Remv ${name} [${from}]`
}

const installableIn = (place: Place): LabPackage[] =>
  waitingIn(place).filter(({ whyKept }) => !whyKept)

const surveyOf = (place: Place, isRefreshed: boolean): string[] => {
  const { hasApk, repositoryError } = place.guest?.data ?? {}
  if (hasApk) return []
  const survey = ['architecture amd64']
  if (isRefreshed && repositoryError)
    survey.push(`broken https://apt.example.com stable ${repositoryError}`)
  for (const { name, from, to, isSecurity, whyKept } of waitingIn(place)) {
    const suite = isSecurity ? 'stable-security' : 'stable'
    if (from && to) survey.push(`${name}/${suite} ${to} amd64 [upgradable from: ${from}]`)
    if (whyKept) survey.push(`kept ${name} ${whyKept}`)
  }
  return survey
}

const install = ({ guest, node }: Place, pins: string[]): void => {
  if (guest) {
    const pinned = waitingFor(guest).filter((one) => pins.includes(`${one.name}=${one.version}`))
    installPackages(guest, pinned)
    return
  }
  if (hasAilment(node, 'updates-waiting')) kernelOf(node).installed = '6.17.4-2-pve'
  node.waiting = (node.waiting ?? []).filter(({ whyKept }) => whyKept)
  setAilment(node, 'updates-waiting', false)
}

type Result = { code: number; log: string[]; plan: string[] }
type Work = (args: string[], place: Place, now: number) => Result
type Script = (args: string[], place: Place, world: World) => Answer

const runs = new WeakMap<World, Map<string, Result & { endsAt: number }>>()
const TAKES_MS = 1000

const detached =
  (work: Work): Script =>
  ([name = '', known, ...args], place, world) => {
    const all = runs.get(world) ?? new Map<string, Result & { endsAt: number }>()
    const run = all.get(name) ?? {
      ...work(args, place, world.now()),
      endsAt: world.now() + TAKES_MS,
    }
    runs.set(world, all.set(name, run))
    const log = Buffer.from(run.log.map((line) => `${line}\n`).join(''))
    const more = log.subarray(Number(known)).toString('base64')
    return world.now() < run.endsAt
      ? lines('running', more)
      : lines(`exit ${run.code}`, more, ...run.plan)
  }

const locked = (file: string): string =>
  `E: Could not get lock ${file}. It is held by process 412 (apt-get)`

export const bootFaultsOf = ({ node, guest }: Pick<Place, 'node' | 'guest'>): string[] => {
  const { running, installed } = kernelOf(node)
  if (guest) return []
  if (node.isDpkgInterrupted) return ['unconfigured samba']
  if (!node.brokenModule || installed === running) return []
  return [
    `unconfigured proxmox-kernel-${installed}-signed`,
    `no-initrd ${installed}`,
    `unbuilt ${installed} /var/lib/dkms/${node.brokenModule}/1.0/build/make.log`,
  ]
}

/** The repositories of the lab keep every version. */
const takeBack: Work = ([, held = '', , , ...pins], { guest }, now) => {
  for (const [name = '', to = ''] of pins.map((pin) => pin.split('=')))
    logUpgrade(guest!, name, to, now)
  takeBackPackages(guest!, pins, held.split(' '))
  return { code: 0, log: pins.map((pin) => `Setting up ${pin}`), plan: [] }
}

const undoTakingBack: Work = ([, held = '', , ...pins], { guest }, now) => {
  for (const [name = '', to = ''] of pins.map((pin) => pin.split('=')))
    logUpgrade(guest!, name, to, now)
  takeBackPackages(guest!, pins, [])
  installPackages(
    guest!,
    publishedFor(guest!).filter(({ name, version }) => pins.includes(`${name}=${version}`)),
  )
  guest!.data!.held = guest!.data!.held!.filter((pin) => !held.split(' ').includes(pin))
  return { code: 0, log: pins.map((pin) => `Setting up ${pin}`), plan: [] }
}

const listFormer = (pins: string[], { node, guest = systemOf(node) }: Place): LabPackage[] =>
  pins
    .filter((pin) => pin !== '--reinstall')
    .map((pin) => {
      const [name = '', to = ''] = pin.split('=')
      return { name, from: installedVersion(guest, name), to }
    })

const runApt: Work = ([verb, ...pins], place, now) => {
  const refuse = (why: string) => ({
    code: verb === 'install' || verb === 'back' ? 75 : 100,
    log: [why],
    plan: [],
  })
  if (place.guest?.data?.isAptLocked) return refuse(locked('/var/lib/dpkg/lock-frontend'))
  if (verb === 'fetch') return { code: 0, log: [], plan: [] }
  if (verb === 'finish' || pins.includes('--reinstall')) {
    if (!place.guest) setAilment(place.node, 'web-blank', false)
    if (!place.guest) place.node.isDpkgInterrupted = false
    return { code: 0, log: [], plan: [] }
  }
  const inside = { ...place, guest: place.guest ?? systemOf(place.node) }
  if (verb === 'back') return takeBack(pins, inside, now)
  if (verb === 'undo') return undoTakingBack(pins, inside, now)
  const waiting = installableIn(place)
  const gone = pins.find((pin) => !waiting.some(({ name, to }) => pin === `${name}=${to}`))
  const [name, version] = gone?.split('=') ?? []
  if (place.guest && name && installedVersion(place.guest, name) !== version)
    return refuse(`E: Version '${version}' for '${name}' was not found`)
  const isPinned = ({ name, to }: LabPackage): boolean => pins.includes(`${name}=${to}`)
  const planned = place.guest && pins.length > 0 ? waiting.filter(isPinned) : waiting
  if (verb === 'install') install(place, pins)
  if (verb === 'install' && bootFaultsOf(place).length > 0)
    return { code: 1, log: ['E: Sub-process /usr/bin/dpkg returned an error code (1)'], plan: [] }
  const says = verb === 'install' ? 'Setting up' : 'Get:'
  const log = planned.map(({ name, to }) => `${says} ${name} (${to})`)
  return { code: 0, log, plan: [...planned.map(lineOf), ...surveyOf(place, pins.length === 0)] }
}

const findOld = ({ guest }: Place): string[] => [
  ...(insideOf(guest!).needsReboot
    ? [guest!.kind === 'qemu' ? 'kernel' : 'held dbus.service']
    : []),
  'end',
]

const restartOld: Work = (_, place) => {
  const old = insideOf(place.guest!).units.filter((u) => u.runsOldCode && u.state === 'active')
  for (const unit of old) {
    unit.runs += 1
    unit.runsOldCode = false
    unit.state = unit.isBroken ? 'failed' : 'active'
  }
  const ends = old.map(({ name, isBroken }) => `${isBroken ? 'failed' : 'restarted'} ${name}`)
  const log = old.map(({ name }) => `Restarting ${name}`)
  return { code: 0, log, plan: [...ends, ...findOld(place)] }
}

const runUpdater: Work = (_, { guest }) => {
  const application = guest?.data?.application
  if (guest && application && (!application.error || application.failsAtItsEnd)) {
    const { name, latest: version, isBad = false } = application
    installPackages(guest, [{ name, version, isBad }])
    if (application.version !== 'unknown')
      guest.data = { ...guest.data, application: { ...application, version } }
  }
  return { code: 0, log: [application?.error ?? 'Updated successfully!'], plan: [] }
}

const changeRelease: Work = ([verb], { guest }) => {
  if (guest && verb === 'install') {
    const isBad = guest.data?.breaksOnNextRelease === true
    installPackages(guest, [{ name: 'base-files', version: '13', isBad }])
    guest.data = { ...guest.data, release: 'debian 13' }
  }
  return { code: 0, log: [], plan: [] }
}

const describeSystem = ({ guest }: Place): string => `system ${guest?.data?.release ?? 'debian 13'}`

export const updateScripts: Record<string, Script> = {
  'release-container-tool': () => lines(CONTAINER_TOOL.from),
  'release-survey': (_, place) =>
    lines(
      describeSystem(place),
      ...(place.guest?.data?.databases ?? []).map((name) => `database ${name}`),
      'used 500000',
      'free 4000000',
      'end',
    ),
  'release-run': detached(changeRelease),
  'application-updater'([fetch], place) {
    const { guest } = place
    if (!guest?.data?.application) return { ...lines(describeSystem(place)), code: 69 }
    const url = `https://scripts.example.com/ct/${guest.name}.sh`
    const script = [
      `APP="${guest.data.application.name}"`,
      'var_os="debian"',
      `var_version="${guest.data.updaterRelease ?? 13}"`,
      'function update_script() {',
      `  check_for_gh_release "${guest.name}" "example/app"`,
      '}',
    ]
    return lines(describeSystem(place), url, ...(fetch ? script : []))
  },
  'application-versions'([, repository, run], { guest }) {
    const { version, latest, error = '' } = guest?.data?.application ?? {}
    return lines(
      `version ${version}`,
      `latest ${repository && latest}`,
      `error ${run && error}`,
      ...(run && guest?.data?.application?.failsAtItsEnd ? ['failed yes'] : []),
      'end',
    )
  },
  'application-advisories': (_, { guest }) =>
    lines(`answer ${guest?.data?.application?.advisories ?? '[]'}`),
  'application-run': detached(runUpdater),
  'updates-waiting': ([, refresh], place) =>
    refresh && place.guest?.data?.isAptLocked
      ? failure(locked('/var/lib/apt/lists/lock'), 68)
      : lines(
          `manager ${place.guest?.data?.hasApk ? 'apk' : 'apt'}`,
          ...installableIn(place).map(lineOf),
          ...surveyOf(place, Boolean(refresh)),
        ),
  'former-packages': (pins, place) =>
    place.guest?.data?.lacksApt
      ? lines('no-apt')
      : lines(
          ...listFormer(pins, place).map(({ name, from }) => `installed ${name} ${from} ${name}`),
          ...pins.map((pin) => `offered ${pin} ${pin}`),
          'end',
        ),
  'former-plan': (pins, place) => lines(...listFormer(pins, place).map(lineOf), 'sum 0'),
  'former-release'(pins, { guest }) {
    const held = (guest!.data?.held ?? []).filter((pin) => !pins.includes(pin))
    guest!.data = { ...guest!.data, held }
    return lines()
  },
  'updates-run': detached(runApt),
  'updates-containers': (ids, _, { docker }) =>
    lines(
      ...docker.containers
        .filter(({ id }) => ids.includes(id))
        .map((c) => `${c.id} ${c.restarts} policy=${c.restart} false`),
    ),
  'updates-start'(names, _, { docker }) {
    for (const one of docker.containers) if (names.includes(one.name)) docker.start(one)
    return lines(...names)
  },
  'updates-old-code': (_, place) => lines(...findOld(place)),
  'updates-restart': detached(restartOld),
}
