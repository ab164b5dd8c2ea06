import type { OnStop } from '../../base/cleanup.ts'
import { minutes } from '../../base/clock.ts'
import { type SiteConfig, tokenFor } from '../../base/config/cluster.ts'
import type { Bus, News } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { keyOf } from '../../base/keys.ts'
import { openKnownSecrets } from '../../base/mask/mask.ts'
import {
  DEFAULT_SITE,
  keyIn,
  keysOf,
  parseRef,
  type SiteId,
  splitKey,
  unknownSite,
} from '../../base/sites.ts'
import { type BackupOwners, createBackupOwners } from '../../cluster/backup-owners.ts'
import { createChanges } from '../../cluster/changes/changes.ts'
import { createFileCopies } from '../../cluster/changes/copies.ts'
import { isWebServer } from '../../cluster/checks/names.ts'
import { createCluster } from '../../cluster/cluster.ts'
import { createGuestAddresses } from '../../cluster/guest-addresses.ts'
import { createInventory } from '../../cluster/guest-inventory.ts'
import { createGuestUpdates } from '../../cluster/guest-updates.ts'
import { createInsides } from '../../cluster/inside/insides.ts'
import { createVirtualHosts } from '../../cluster/inside/virtual-hosts.ts'
import { createSelf, type Self } from '../../cluster/own-location.ts'
import { createProxmox } from '../../cluster/proxmox/client.ts'
import { clusterAcross, locate, proxmoxAcross } from '../../cluster/sites/across-sites.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import type { Site, Sites } from '../../cluster/sites/types.ts'
import { createMacs } from '../../cluster/wake-on-lan/mac-addresses.ts'
import { findRejection } from '../../incidents/diagnosis/suspects/rejection.ts'
import { ownProbes } from '../../incidents/problems/registry.ts'
import type { Needs } from './services.ts'

type ForSites = Needs<'config' | 'clock' | 'log' | 'db' | 'bus' | 'buffer' | 'schedule'> &
  Needs<'machines' | 'ssh' | 'hasSshKey'>
type Readers = Needs<'sites' | 'proxmox' | 'cluster' | 'macOf' | 'self'>

/** An address that never answers: it has no token, so nothing is sent to it. */
const noCluster: SiteConfig = {
  nodes: [{ name: 'none', address: '127.0.0.1:9', aliases: [] }],
  tokens: [],
}

/** What reads each site, and all of them as one; polling starts with `cluster.start()`. */
export const openSites = (needs: ForSites, onStop: OnStop): Readers => {
  const { cluster: unnamed, namedSites = [] } = needs.machines
  const home = openSite(needs, unnamed, onStop)
  const named = namedSites.map((place) => openSite(needs, place, onStop))
  const all = unnamed || named.length === 0 ? [home, ...named] : named
  const find = (id: SiteId): Site | undefined => all.find((site) => site.id === id)
  const of = (id: SiteId): Site => {
    const site = find(id)
    if (!site) throw unknownSite(id, all)
    return site
  }
  const sites: Sites = { all, home, find, of }
  needs.schedule.at('history: delete old samples', '27 * * * *', () =>
    all.reduce((rows, { cluster }) => rows + cluster.history.sweep(), 0),
  )
  needs.schedule.at('changes: delete old ones', '49 4 * * *', () => home.changes.sweep())
  const isOne = named.length === 0
  return {
    sites,
    cluster: isOne ? home.cluster : clusterAcross(sites),
    proxmox: isOne ? home.proxmox : proxmoxAcross(sites),
    macOf(node) {
      const { site, name } = locate(sites, node)
      return site.macs.of(name)?.mac
    },
    self: selfAcross(all, needs.machines.marks.self),
  }
}

const selfAcross = (all: readonly Site[], told: string | undefined): Self => {
  const found: Self['found'] = () =>
    all
      .flatMap(({ id, self }) => {
        const here = self.found()
        return here ? [{ ...here, key: keyIn(id, here.key) }] : []
      })
      // Private addresses repeat from site to site.
      .sort((a, b) => Number(b.by !== 'address') - Number(a.by !== 'address'))[0]
  return { found, told: () => told, disagrees: () => all.some(({ self }) => self.disagrees()) }
}

/** All sites share the key. Among several, one whose host keys nobody has accepted is not meant to get it. */
const usesSsh = ({ hasSshKey, ssh, machines }: ForSites, id: SiteId): boolean =>
  hasSshKey &&
  (!machines.namedSites?.length ||
    ssh.state().some(({ name, accepted }) => accepted && parseRef(name).site === id))

/** The bus as one site sees it: what it emits names the site, and it hears nothing about others. */
const busOfSite = (bus: Bus<Events>, site: SiteId): Bus<Events> => {
  const own = <Payload extends object>(payload: Payload): Payload | undefined => {
    if (!('target' in payload))
      return (payload as { site?: SiteId }).site === site ? payload : undefined
    const target = splitKey(String(payload.target))
    return target.site === site ? { ...payload, target: target.key } : undefined
  }
  return {
    emit: (kind, payload) => bus.emit(kind, site === undefined ? payload : { ...payload, site }),
    on: (kind, listener) =>
      bus.on(kind, (told) => {
        const payload = own(told)
        if (payload) listener(payload)
      }),
    onAny: (listener) =>
      bus.onAny((news) => {
        const payload = own(news.payload)
        if (payload) listener({ kind: news.kind, payload } as News<Events>)
      }),
  }
}

const openSite = (needs: ForSites, given: SiteConfig | undefined, onStop: OnStop): Site => {
  const { config, clock, log, db, buffer, machines } = needs
  const place = given ?? noCluster
  const { id } = place
  const secrets = openKnownSecrets()
  secrets.add(place.tokens.map(({ secret }) => secret))
  onStop(secrets.close)
  const proxmox = createProxmox({
    nodes: place.nodes,
    ...(place.ca ? { ca: place.ca } : {}),
    token: (role) => tokenFor(place, role),
    // A busy node misses the usual 5 s just when it needs a repair, and no other can answer for the only one.
    ...(place.nodes.length === 1 && { timeouts: { read: 20_000 } }),
    clock,
    log,
  })
  onStop(() => proxmox.close())
  const bus = busOfSite(needs.bus, id)
  const ssh = sshOfSite(needs.ssh, id)
  const hasSsh = usesSsh(needs, id)
  const nodes = given?.nodes ?? []
  const containerHosts = machines.containerHosts
    .map(parseRef)
    .flatMap(({ site, name }) => (site === id ? [name] : []))
  const owners: BackupOwners = createBackupOwners({
    proxmox,
    clock,
    guest: (vmid) => cluster.guest(vmid),
    hardwareOf: (vmid) => inventory.of(vmid),
  })
  const cluster = createCluster({
    owners,
    ...{ site: id, proxmox, bus, clock, log, db, nodes, buffer, ownProbes },
    scheduledProbes: machines.probes,
    sites: (machines.namedSites?.length ?? 0) + 1,
    poll: { ...config.poll, ...place.poll },
    ...(hasSsh ? { ssh, follow: ssh.follow, containerHosts } : {}),
  })
  onStop(() => cluster.stop())
  const snapshot = () => cluster.snapshot()
  const known = { clock, log, bus, snapshot }
  const macs = createMacs({
    ...{ ...known, site: id, db, nodes },
    source: proxmox.nodes,
    neighbours: machines.neighbours,
    seen: () => snapshot().nodes,
  })
  onStop(() => macs.close())
  const inventory = createInventory({ ...known, source: proxmox.guests })
  onStop(() => inventory.close())
  const changes = createChanges({
    findRejection,
    ...known,
    site: id,
    db,
    inventory,
    cluster,
    source: proxmox.guests,
    copies: createFileCopies(config.data),
    ssh: hasSsh ? ssh : undefined,
  })
  onStop(() => changes.close())
  const guestAddresses = createGuestAddresses({ ...known, inventory, source: proxmox.guests })
  onStop(() => guestAddresses.close())
  const { insideMinutes } = { ...config.poll, ...place.poll }
  const insides =
    hasSsh && insideMinutes
      ? createInsides({
          ...{ ...known, ssh, site: id, actions: needs.bus, source: proxmox.guests },
          db,
          surveyor: changes.surveyor,
          isWindows: (vmid) => inventory.of(vmid)?.isWindows === true,
          everyMs: minutes(insideMinutes),
          onRead(): void {
            self.lookAgain()
            cluster.lookInBatch()
          },
        })
      : undefined
  onStop(() => insides?.close())
  const canEnter = (vmid: number): boolean =>
    insides?.of(keyOf('guest', vmid)) !== undefined &&
    insides.obstacleOf(keyOf('guest', vmid)) === undefined
  const isOci = (vmid: number): boolean => inventory.of(vmid)?.isOci === true
  const guestUpdates = hasSsh ? createGuestUpdates({ ...known, ssh, canEnter, isOci }) : undefined
  const self = createSelf({
    interfaces: machines.networkCards,
    container: machines.ownContainer,
    insideOf: insides?.of,
    inventory,
    nodes: () => snapshot().nodes,
    told: keysOf(id, machines.marks.self ? [machines.marks.self] : [])[0],
    bus,
  })
  const name = place.name ?? id ?? DEFAULT_SITE
  return {
    ...{ id, name, place, bus, proxmox, cluster, macs, inventory, changes },
    ...{ guestAddresses, guestUpdates, insides, self, containerHosts, hasSsh },
    owners,
    virtualHosts: insides && createVirtualHosts(ssh, known.clock, insides.of, isWebServer),
  }
}
