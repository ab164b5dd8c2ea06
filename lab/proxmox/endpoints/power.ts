/**
 * Start, stop and similar actions. Which mistakes are refused immediately and which fail only in
 * the task was measured on PVE 9.2.11: containers are checked first, VMs and unknown guests are
 * not.
 */
import { seconds } from '../../../lib/base/clock.ts'
import { isHaManaged } from '../../world/ha.ts'
import { configPath, type Guest, haltOf, inBrief, isRunning, type Kind } from '../../world/types.ts'
import { boolean, integer, type Rules, storageId, text } from '../parameters.ts'
import { died, noQuorum, wrongParameters } from '../response.ts'
import { type Call, type Kit, type Route, route } from '../routing.ts'
import type { Work } from '../tasks.ts'
import { requestOfHa } from './ha.ts'
import { notRunning, startGuest } from './start-guest.ts'

const DOWN: Record<Kind, number> = { lxc: 2500, qemu: 4000 }

type Verb = {
  name: string
  type: Record<Kind, string>
  /** Its task for a guest under HA. */
  request?: 'hastart' | 'hastop'
  rules: Record<Kind, Rules>
  /** Checks before the task starts; the guest is undefined if it does not exist. */
  before?: (kit: Kit, kind: Kind, call: Call, guest: Guest | undefined) => void
  /** Containers: the lock in the configuration is noticed too late. */
  ignoresLock?: boolean
  run: (kit: Kit, guest: Guest, call: Call, work: Work) => Promise<void>
}

const vz = (name: string, qemu = name) => ({ lxc: `vz${name}`, qemu: `qm${qemu}` })
const same = (rules: Rules) => ({ lxc: rules, qemu: rules })
const skiplock = { skiplock: boolean }

const mustRun = (_: Kit, kind: Kind, { values }: Call, guest?: Guest) => {
  if (!guest || !isRunning(guest)) throw died(`${inBrief(kind)} ${values.vmid} not running`)
}
const containerMustRun: Verb['before'] = (kit, kind, call, guest) => {
  if (kind === 'lxc') mustRun(kit, kind, call, guest)
}

const verbs: Verb[] = [
  {
    name: 'start',
    type: vz('start'),
    request: 'hastart',
    rules: {
      lxc: { ...skiplock, debug: boolean },
      qemu: { ...skiplock, timeout: integer(0), machine: text(), 'force-cpu': text() },
    },
    before: ({ world }, kind, { values }, guest) => {
      if (!world.isQuorate()) throw noQuorum()
      if (kind === 'lxc' && guest && isRunning(guest))
        throw died(`CT ${values.vmid} already running`)
    },
    run: ({ world }, guest, { values }, work) =>
      startGuest(world, guest, work, values.debug === '1'),
  },
  {
    name: 'stop',
    type: vz('stop'),
    request: 'hastop',
    rules: {
      lxc: { ...skiplock, 'overrule-shutdown': boolean },
      qemu: { ...skiplock, 'overrule-shutdown': boolean, timeout: integer(0), keepActive: boolean },
    },
    before: containerMustRun,
    run: async ({ world }, guest, _, { take }) => {
      if (!isRunning(guest)) return
      guest.leaving = guest.kind === 'lxc'
      await take(900)
      guest.leaving = false
      world.become(guest, 'stopped')
    },
  },
  {
    name: 'shutdown',
    type: vz('shutdown'),
    request: 'hastop',
    rules: {
      lxc: { forceStop: boolean, timeout: integer(0) },
      qemu: { ...skiplock, forceStop: boolean, timeout: integer(0), keepActive: boolean },
    },
    before: (kit, kind, call, guest) => {
      containerMustRun(kit, kind, call, guest)
      if (guest && haltOf(guest) === 'paused' && call.values.forceStop !== '1')
        throw died('VM is paused - cannot shutdown')
    },
    run: (kit, guest, call, work) => goDown(kit, guest, call, work),
  },
  {
    name: 'reboot',
    type: vz('reboot'),
    ignoresLock: true,
    rules: same({ timeout: integer(0) }),
    // The message says VM for containers as well.
    before: (_, __, { values }, guest) => {
      if (!guest || !isRunning(guest)) throw died(`VM ${values.vmid} not running`)
    },
    run: async (kit, guest, call, work) => {
      const { world } = kit
      await goDown(kit, guest, call, work)
      // With a lock or without a majority a container stops and stays stopped (measured).
      if (!world.hasMajority() || guest.lock) throw notRunning(guest)
      await startGuest(world, guest, work)
    },
  },
  {
    name: 'suspend',
    type: vz('suspend', 'pause'),
    rules: { lxc: {}, qemu: { ...skiplock, todisk: boolean, statestorage: storageId } },
    before: mustRun,
    run: async ({ world }, guest, _, { take }) => {
      // Checkpoints of containers are experimental and do not work with this kernel.
      if (guest.kind === 'lxc')
        throw new Error(
          `command 'lxc-checkpoint -n ${guest.vmid} -s -D /var/lib/vz/dump' failed: exit code 1`,
        )
      await take(300)
      world.become(guest, 'running', 'paused')
    },
  },
  {
    name: 'resume',
    type: vz('resume'),
    rules: { lxc: {}, qemu: { ...skiplock, nocheck: boolean } },
    before: mustRun,
    run: async ({ world }, guest, _, { take }) => {
      await take(300)
      // The task ends well, but nothing has changed (recorded on PVE 9.2.11).
      const cause = haltOf(guest)
      const remains = cause === 'io-error' && world.storage(guest.disk.storage)?.full
      world.become(guest, 'running', remains ? cause : undefined)
    },
  },
  {
    name: 'reset',
    type: vz('reset'),
    rules: { lxc: {}, qemu: skiplock },
    before: mustRun,
    run: async ({ world }, guest, _, { take }) => {
      await take(300)
      // A machine that stood still waits for a resume (recorded with QEMU 10.0).
      if (haltOf(guest)) world.become(guest, 'running', 'prelaunch')
      else world.restart(guest)
    },
  },
]

/** The guest cannot react, because its disk or its kernel failed. */
const isStuck = (guest: Guest) => haltOf(guest) !== undefined && haltOf(guest) !== 'paused'

const goDown = async ({ world, disks }: Kit, guest: Guest, { values }: Call, { take }: Work) => {
  if (!isRunning(guest)) return
  guest.leaving = guest.kind === 'lxc'
  if (guest.ignoresShutdown || isStuck(guest)) {
    await take(seconds(Number(values.timeout ?? 60)))
    if (values.forceStop !== '1') throw new Error('VM quit/powerdown failed - got timeout')
  } else await (disks().shutDown?.(guest.vmid) ?? take(DOWN[guest.kind]))
  guest.leaving = false
  world.become(guest, 'stopped')
}

export const powerRoutes = (kit: Kit, kind: Kind): Route[] =>
  verbs
    .filter((v) => kind === 'qemu' || v.name !== 'reset')
    .map((verb) =>
      route(
        'POST',
        `/nodes/{node}/${kind}/{vmid}/status/${verb.name}`,
        ['/vms/{vmid}', ['VM.PowerMgmt']],
        (call) => begin(kit, kind, verb, call),
        { remote: true, privileged: true, rules: verb.rules[kind] },
      ),
    )

const begin = (kit: Kit, kind: Kind, verb: Verb, call: Call): string => {
  const { node, caller, values } = call
  // Compared with `root@pam`, which no token is.
  if (values.skiplock === '1' && caller.authid !== 'root@pam')
    throw wrongParameters({ skiplock: 'Only root may use this option.' })
  const guest = kit.world.guestOn(kind, node.name, values.vmid!)
  verb.before?.(kit, kind, call, guest)
  const type = verb.type[kind]
  const run = async (work: Work) => {
    if (!guest)
      throw new Error(
        `Configuration file '${configPath(kind, node.name, values.vmid!)}' does not exist`,
      )
    await work.locked(guest, async () => {
      if (guest.lock && !(kind === 'lxc' && verb.ignoresLock))
        throw new Error(`${inBrief(kind)} is locked (${guest.lock})`)
      await verb.run(kit, guest, call, work)
    })
  }
  if (guest && verb.request && isHaManaged(guest))
    return requestOfHa(kit, call, guest, verb.request, [{ type, run }])
  return kit.tasks.start({ node: node.name, type, id: values.vmid!, authid: caller.authid, run })
}
