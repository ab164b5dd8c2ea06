/** Faults that last until the right step is taken, each with its cheapest cure. */
import { CONDUCTS, type Conduct } from '../../../lab/world/conduct.ts'
import { DATA_MOUNT, insideOf } from '../../../lab/world/insides.ts'
import { installedVersion } from '../../../lab/world/packages.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { addBackup } from '../cluster.ts'
import { crash, FAULTS, start, stop } from '../outages/faults.ts'
import { programOf, type Service, serviceNamed } from '../outages/services.ts'

/** Each function gets the scene, its world, and the service with its guest and its unit or container. */
export type LastingFault = {
  /**
   * - `unasked`: a start, a restart or a resume ends it.
   * - `click`: it needs a button, but none that loses data.
   * - `way back`: it needs a rollback if the guest is on probation, and otherwise a restore.
   * - `none`: it is work that ends by itself.
   */
  cure: 'unasked' | 'click' | 'way back' | 'none'
  fits?(service: Service): boolean
  /** Its guest gets the `UPDATE` first. */
  needsUpdate?: boolean
  /** The name of another service that takes part in it, and so gets no fault of its own. */
  occupies?: string
  begin?(target): unknown
  /** It is called at each step until the fault is over, so that the fault outlasts restarts and reboots. */
  persist?(target): unknown
  /** It is called at each step until the time of the obstacle is over. No cure works before that. */
  obstruct?(target): unknown
  /** What happens when the obstacle goes. */
  release?(target): unknown
}

export const UPDATE = { name: 'app', version: '2.0' }

const isUnit = ({ unit }: Service) => unit !== undefined
const isHttp = ({ type }: Service) => type === 'http'
const isInVm = ({ vmid }: Service) => vmid === 101 || vmid === 103

const stuck = (conduct: Conduct): LastingFault => ({
  cure: 'unasked',
  // A check of a port passes while its service hangs.
  fits: ({ type }) => type === 'http' || (type === 'dns' && conduct.answers !== 503),
  begin: ({ program }) => Object.assign(program, { conduct }),
})

const working = (conduct: Conduct, fits?): LastingFault => ({
  cure: 'none',
  fits,
  begin: start,
  obstruct: ({ program }) => Object.assign(program, { conduct }),
  release: ({ program }) => Object.assign(program, { conduct: undefined }),
})

const DATABASE = serviceNamed('db')

/** The application only waits, while its database in another guest writes. */
const migrationInDatabase: LastingFault = {
  cure: 'none',
  fits: ({ needs }) => needs === DATABASE.name,
  occupies: DATABASE.name,
  begin(target) {
    start(target)
    insideOf(target.guest).servers = [DATABASE]
  },
  obstruct({ world, program }) {
    program.conduct = { answers: 503 }
    programOf(world, DATABASE).conduct = { answers: 200, isWorking: true }
  },
  release({ world, program }) {
    program.conduct = undefined
    programOf(world, DATABASE).conduct = undefined
  },
}

const failsToStart = {
  obstruct: ({ program }) => Object.assign(program, { state: 'failed', isBroken: true }),
  release: ({ program }) => Object.assign(program, { isBroken: false }),
}

const OFF_MS = minutes(2)

/** Jarvis runs on the same power. */
const cutPower = async ({ scene, world, guest }) => {
  scene.kill()
  await scene.pass(0)
  scene.server.bury()
  world.lose(world.node(guest.node))
  await scene.pass(OFF_MS)
  scene.cluster.power.boot(world.node(guest.node))
  await scene.start(() => {})
}

const halt = (how: string) => (target) => target.world.become(target.guest, 'running', how)

/** A larger volume is the only cure. */
const fillVolume = ({ guest }) => {
  guest.own.mp0 = `local-lvm:vm-${guest.vmid}-disk-1,mp=${DATA_MOUNT},backup=1,size=64G`
  insideOf(guest).full.set(DATA_MOUNT, 'bytes')
}

/** The newest backup has the damage too, so that only a search finds one that works. */
const damageData = (target) => {
  FAULTS['damaged data'].begin(target)
  addBackup(target.world, target.guest, target.world.now())
}

export const LASTING: Record<string, LastingFault> = {
  crash: { cure: 'unasked', begin: crash },
  'out of memory': { cure: 'unasked', begin: (target) => crash(target, true) },
  'exit with 0': {
    cure: 'unasked',
    fits: isUnit,
    begin: ({ program }) => Object.assign(program, { state: 'inactive', hasEndedByItself: true }),
  },
  'late share': { cure: 'unasked', fits: isUnit, begin: crash, ...failsToStart },
  'power cut with a late share': {
    cure: 'unasked',
    fits: isUnit,
    begin: cutPower,
    ...failsToStart,
  },
  'unplugged device': {
    cure: 'unasked',
    fits: isUnit,
    begin: crash,
    obstruct: ({ program }) =>
      Object.assign(program, { state: 'failed', isBroken: true, lacks: '/dev/ttyUSB0' }),
    release: ({ program }) => Object.assign(program, { isBroken: false, lacks: undefined }),
  },
  'full disk that its owner frees': {
    cure: 'unasked',
    fits: isHttp,
    begin: ({ guest }) => insideOf(guest).full.set(DATA_MOUNT, 'bytes'),
    obstruct: ({ program }) => Object.assign(program, { conduct: { answers: 500 } }),
    release: ({ guest }) => insideOf(guest).full.clear(),
  },
  SIGSTOP: stuck(CONDUCTS.frozen),
  deadlock: stuck(CONDUCTS.deadlocked),
  'deadlock of its workers': stuck({ answers: 'silent', isAccepting: true }),
  'endless loop': stuck(CONDUCTS.spinning),
  '503 until a restart': stuck({ answers: 503 }),
  'errors until a restart': stuck({ answers: 500 }),
  'sleeping VM': { cure: 'unasked', fits: isInVm, begin: halt('suspended') },

  'frozen VM': { cure: 'click', fits: isInVm, begin: halt('frozen') },
  'paused VM': { cure: 'click', fits: isInVm, begin: halt('paused') },
  stop: { cure: 'click', begin: stop },
  'full volume': {
    cure: 'click',
    fits: (service) => isHttp(service) && !isInVm(service),
    begin: fillVolume,
  },
  'full volume that ends its service': {
    cure: 'click',
    fits: (service) => !isInVm(service),
    begin: fillVolume,
    persist: (target) =>
      failsToStart[insideOf(target.guest).full.size > 0 ? 'obstruct' : 'release'](target),
  },

  'bad update': {
    cure: 'way back',
    fits: (service) => isHttp(service) && isUnit(service),
    needsUpdate: true,
    persist({ guest, program }) {
      if (installedVersion(guest, UPDATE.name) === UPDATE.version)
        program.conduct = { answers: 500 }
    },
  },
  'damaged data': { cure: 'way back', fits: FAULTS['damaged data'].fits, begin: damageData },

  migration: working(CONDUCTS.migrating, isHttp),
  'migration in its database': migrationInDatabase,
  'silent migration': working(CONDUCTS.busy, isHttp),
  'recovery behind a closed port': working({ answers: 'closed', isWorking: true }),
}

export const targetOf = (scene, service: Service) => ({
  scene,
  world: scene.world,
  service,
  guest: scene.world.guest(service.vmid),
  program: programOf(scene.world, service),
})
