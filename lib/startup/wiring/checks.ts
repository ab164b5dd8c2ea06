import type { OnStop } from '../../base/cleanup.ts'
import { parseKey } from '../../base/keys.ts'
import { splitKey } from '../../base/sites.ts'
import { type Checks, createChecks } from '../../cluster/checks/checks.ts'
import { machineOf } from '../../cluster/checks/define.ts'
import { runCheck } from '../../cluster/checks/run/run.ts'
import type { Check, CheckState, GuestSighting } from '../../cluster/checks/types.ts'
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import type { Site } from '../../cluster/sites/types.ts'
import { findMachine } from '../../cluster/state/machines.ts'
import {
  createLockedRedis,
  type RedisPlace,
} from '../../incidents/diagnosis/evidence/locked-redis.ts'
import {
  ailingIn,
  isSameService,
  onlyServiceIn,
  ownerOfPort,
  serviceOf,
} from '../../incidents/diagnosis/evidence/target.ts'
import type { Needs } from './services.ts'

type ForChecks = Needs<
  'config' | 'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'machines' | 'sites' | 'auditLog' | 'ssh'
>

/** Changes are judged together, because hundreds of checks can fail at once. */
const COLLECT_MS = 200

const locate = ({ sites }: Needs<'sites'>, check: Check) => {
  const { site: id, key } = splitKey(machineOf(check) ?? '')
  const site = key ? sites.find(id) : undefined
  return site && { site, key, vmid: check.guest ? Number(parseKey(key).ref) : 0 }
}

const suspectIn = (inside: Inside, check: Check, checks: Checks): ServiceOwner | undefined => {
  const isWatched = (service: ServiceOwner): boolean =>
    checks.ofMachine(machineOf(check)).some((one) => isSameService(serviceOf(one), service))
  const [first, ...others] = ailingIn(inside).filter((service) => !isWatched(service))
  return others.length === 0 ? first : undefined
}

const sightingOf = (needs: Needs<'sites'>, check: Check, checks: Checks): GuestSighting => {
  const { site, key = '', vmid = 0 } = locate(needs, check) ?? {}
  if (!site) return {}
  const name = site.cluster.guest(vmid)?.name
  const macs = site.inventory.of(vmid)?.macs
  const inside = site.insides?.of(key)
  const owner = inside && ownerOfPort(check, inside)
  const isProxied = inside && !owner && check.type === 'http'
  return {
    identity: name && macs ? { name, macs } : undefined,
    address: site.guestAddresses.of(vmid),
    isSeen: inside !== undefined,
    owner,
    likelyOwner: isProxied ? onlyServiceIn(inside) : undefined,
    suspect: isProxied ? suspectIn(inside, check, checks) : undefined,
  }
}

const locateRedis = (needs: Needs<'sites' | 'ssh'>, check: Check): RedisPlace | undefined => {
  const { site, key = '', vmid = 0 } = locate(needs, check) ?? {}
  const inside = site?.insides?.of(key)
  const owner = inside && ownerOfPort(check, inside)
  const machine = site && findMachine(site.cluster.snapshot(), key)
  if (!site || !machine || !owner) return undefined
  const address = site.guestAddresses.of(vmid) ?? '127.0.0.1'
  return { ssh: sshOfSite(needs.ssh, site.id), machine, service: owner, address }
}

/** The checks run after `checks.start()`. */
export const openChecks = (needs: ForChecks, onStop: OnStop): Checks => {
  const { config, db, clock, log, bus, schedule, machines, sites } = needs
  let cancel: (() => void) | undefined
  /** Also into the guest of a proxy, to whose address the check goes. */
  const lookInside = ({ check, last }: CheckState): void => {
    if (check.type === 'push') return
    const { site = sites.all[0]!, key = '', vmid } = locate(needs, check) ?? {}
    site.guestAddresses.askAgain(vmid ?? 0)
    void site.guestAddresses.watch()
    const address = last?.address ?? check.host
    void site.insides?.look(key)
    for (const guest of site.cluster.snapshot().guests)
      if (guest.vmid !== vmid && address && site.guestAddresses.of(guest.vmid) === address)
        void site.insides?.look(machineKey(guest))
    // A mount, a pool or a bridge of its node may be the cause, and their regular readings are minutes apart.
    const node = site.cluster.guest(vmid ?? 0)?.node
    if (!node) return
    void site.cluster.readNow('failedUnits', node)
    // A refusal has come over the bridge. Reading that costs the node seconds, for which a repair would wait.
    if (last?.code === 'refused') return
    if (last?.code === 'timeout') void site.cluster.readNow('zfsPools', node)
    for (const topic of ['loosePorts', 'dockerBlocksGuests', 'bridgePorts'])
      void site.cluster.readNow(topic, node)
  }
  const judgeLocked = createLockedRedis(clock, (check) => locateRedis(needs, check))
  const checks: Checks = createChecks({
    ...{ db, clock, log, configured: config.checks },
    timeZone: config.timeZone,
    run: async (check) =>
      machines.simulateCheck?.(check) ?? judgeLocked(check, await runCheck(check, clock)),
    guestOf: (check) => sightingOf(needs, check, checks),
    onDown: lookInside,
    onBack: lookInside,
    onNew({ check, owner }) {
      const { site, key = '' } = locate(needs, check) ?? {}
      void site?.guestAddresses.watch()
      if (!owner) void site?.insides?.look(key)
    },
    onCorrected({ name, type }) {
      const entry = { who: 'jarvis', from: 'local', verdict: 'run', outcome: 'done' }
      needs.auditLog.write({ ...entry, what: 'check.change', args: { name, type } })
    },
    onChange() {
      cancel ??= clock.after(COLLECT_MS, () => {
        cancel = undefined
        bus.emit('checks.changed', {})
        for (const { cluster } of sites.all) cluster.lookInBatch()
      })
    },
  })
  onStop(() => {
    checks.close()
    cancel?.()
  })
  onStop(
    bus.on('action.finished', ({ target }) => {
      checks.afterAction(target)
    }),
  )
  schedule.every('checks: store results', { seconds: 900 }, checks.save)
  schedule.at('checks: delete old results', '53 4 * * *', checks.sweep)
  return checks
}

/**
 * In maintenance a check raises nothing, and resolves nothing. Rules keep an outage open while a result
 * is awaited, so only a check that was down awaits one.
 */
const withoutResult = (state: CheckState): CheckState => ({
  ...state,
  last: state.wasDown ? undefined : { code: 'cannot-run', text: 'in maintenance', at: state.since },
})

/** As the rules of a site see them. The first site also gets those whose failure concerns no guest. */
export const checksIn = (needs: Needs<'sites' | 'checks'>, site: Site): CheckState[] =>
  needs.checks.list().flatMap((known) => {
    if (known.isPaused) return []
    const state = known.isInMaintenance ? withoutResult(known) : known
    const found = state.last?.code === 'no-resolver' ? undefined : locate(needs, state.check)
    if ((found?.site ?? needs.sites.all[0]) !== site) return []
    if (found?.key === machineOf(state.check)) return state
    const place = state.check.guest ? 'guest' : 'node'
    return { ...state, check: { ...state.check, [place]: found && parseKey(found.key).ref } }
  })
