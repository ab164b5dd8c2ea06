/** What the pages of a guest, a node and a storage read from Proxmox when they are opened. */
import { age, bytes, count } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import { guestLabel } from '../../../lib/chat/lookups/guests.ts'
import { type Asked, forEach, type Lookup, type Said } from '../../../lib/chat/lookups/lookup.ts'
import { asLines, formatUsage, joinNames, plainText } from '../../../lib/chat/lookups/saying.ts'
import { storeLabel } from '../../../lib/chat/lookups/stores.ts'
import type { GuestState, NodeState, StorageState } from '../../../lib/cluster/state/types.ts'
import type { GuestConfig } from '../../../lib/proxmox/guest-decode.ts'
import type { NodeStatus } from '../../../lib/proxmox/types.ts'
import { configPairs, disksOf, netsOf } from '../../../views/cluster/guest-config.ts'
import { diskWords, isFailing, machinePairs } from '../../../views/cluster/node.ts'
import { createReader } from '../../cluster/live-reads.ts'
import type { RouteServices } from '../../context.ts'

type App = Pick<RouteServices, 'proxmox' | 'clock' | 'log' | 'sites'>
type Options = { signal: AbortSignal }

const inWords = (pairs: [string, string][]): string[] =>
  pairs.map(([what, is]) => `${what}: ${plainText(is)}`)

/** `6.17.4-1-pve` and `9.2.11` */
const versionsOf = ({ pveversion, kernel }: NodeStatus): string =>
  `Proxmox VE ${plainText(pveversion.split('/')[1] ?? pveversion)}, kernel ${plainText(kernel)}`

const MAC = /\b(?:[\da-f]{2}:){5}[\da-f]{2}\b/gi

const networkOf = ({ all }: GuestConfig): string => {
  const cards = Object.keys(all).filter((key) => /^net\d+$/.test(key))
  const macs = cards.flatMap((key) => all[key]!.match(MAC) ?? [])
  return cards.length > 0
    ? `${inWords(netsOf(all)).join('; ')}; MAC ${joinNames(macs)}`
    : 'no network card'
}

const UPDATES = 'update upgrade patch patching patched outdated package'
const DEVICE = /^(usb|hostpci|dev)\d+$/

export const machineLookups = (app: App): Lookup[] => {
  const read = createReader(app)
  const { nodes, guests } = app.proxmox

  /** Sends no request to a node that is not online: it would only time out. */
  const live = <T>(
    asked: Asked,
    { node, label }: { node: string; label: string },
    get: (options: Options) => Promise<T>,
    say: (value: T) => string | string[],
  ): Said => {
    if (asked.snapshot.nodes.find(({ name }) => name === node)?.reach !== 'online')
      return `${label}: not known, because ${plainText(node)} is not online.`
    return async () => {
      const got = await read(get)
      if (got.error) return `${label}: not known. ${plainText(got.error.message)}`
      const said = say(got.value)
      return Array.isArray(said) ? asLines(label, said, 20) : `${label}: ${said}.`
    }
  }
  const onNode =
    <T>(
      get: (node: string, options: Options) => Promise<T>,
      say: (value: T, asked: Asked) => string | string[],
    ) =>
    (asked: Asked, { name }: NodeState): Said =>
      live(
        asked,
        { node: name, label: plainText(name) },
        (o) => get(name, o),
        (value) => say(value, asked),
      )
  const onGuest =
    <T>(
      get: (guest: GuestState, options: Options) => Promise<T>,
      say: (value: T, guest: GuestState) => string | string[],
    ) =>
    (asked: Asked, guest: GuestState): Said =>
      live(
        asked,
        { node: guest.node, label: guestLabel(guest) },
        (o) => get(guest, o),
        (value) => say(value, guest),
      )
  const ofStatus = (say: (status: NodeStatus) => string | string[]) =>
    onNode((node, o) => nodes.status(node, o), say)
  const ofConfig = (say: (config: GuestConfig, guest: GuestState) => string | string[]) =>
    onGuest((guest, o) => guests.config(guest, o), say)

  const updatesIn = (_: Asked, guest: GuestState): string => {
    const waiting = app.sites.find(guest.site)?.guestUpdates?.of(guest.vmid)
    const said =
      waiting === undefined
        ? 'not known; I count them only in running containers with apt'
        : count(waiting, 'waiting update')
    return `${guestLabel(guest)}: ${said}.`
  }

  const contentOf = (asked: Asked, store: StorageState): Said => {
    const online = asked.snapshot.nodes.find(
      (n) => n.reach === 'online' && store.nodes.includes(n.name),
    )
    const node = online?.name ?? store.nodes[0] ?? ''
    const kind = asked.says('iso') ? 'iso' : asked.says('template') ? 'vztmpl' : undefined
    if (kind && !store.content.includes(kind)) return `${storeLabel(store)}: none.`
    // The token for reading cannot see backups (lib/cluster/state/build.ts).
    const role = !kind && store.content.includes('backup') ? ({ role: 'operate' } as const) : {}
    return live(
      asked,
      { node, label: storeLabel(store) },
      (o) => nodes.storageContent(node, store.storage, kind, { ...o, ...role }),
      (rows) =>
        rows.length === 0
          ? 'none, as far as I may see'
          : rows
              .toSorted((a, b) => (b.size ?? 0) - (a.size ?? 0))
              .map(
                ({ volid, size }) => `${plainText(volid.replace(/^[^:]+:/, ''))}, ${bytes(size)}`,
              ),
    )
  }

  return [
    {
      title: 'Versions',
      words: 'version release kernel pveversion',
      beside: 'running',
      page: paths.nodes(),
      node: ofStatus(versionsOf),
    },
    {
      title: 'Hardware',
      words: 'processor cpu_model what_cpu which_cpu kind_of_cpu socket',
      weak: 'hardware spec',
      beside: 'cpu core',
      page: paths.nodes(),
      node: ofStatus((status) => inWords(machinePairs(status))),
    },
    {
      title: 'Load average',
      words: 'load_average load_avg loadavg',
      page: paths.nodes(),
      node: ofStatus(
        ({ loadavg, cpuinfo }) =>
          `load ${loadavg.map((l) => l.toFixed(2)).join(', ')} over 1, 5 and 15 min, with ${count(cpuinfo.cpus, 'thread')}`,
      ),
    },
    {
      title: 'Swap',
      words: 'swap swapping',
      beside: 'memory usage free full space',
      page: paths.nodes(),
      node: ofStatus(({ swap }) => (swap ? `swap ${formatUsage(swap)}` : 'no swap')),
    },
    {
      title: 'Services',
      words:
        'service daemon pveproxy pvedaemon pvestatd pvescheduler corosync chrony sshd postfix cron',
      beside: 'running up down stopped failed status ok',
      page: paths.nodes(),
      node: onNode(
        (node, o) => nodes.services(node, o),
        (list, { says }) => {
          const some = list.filter((s) => isFailing(s) || says(s.service))
          const states = some.map((s) => `${plainText(s.service)} ${plainText(s.state)}`)
          const failed = list.filter(isFailing).length
          const running = list.filter(({ state }) => state === 'running').length
          return [
            ...states,
            `${running} of ${count(list.length, 'service')} running, ${failed} failed`,
          ].join('; ')
        },
      ),
    },
    {
      title: 'Disks',
      words:
        'smart smartctl ssd nvme hdd hard_drive hard_disk physical_disk wear wearout worn life_left serial disks drive',
      weak: 'disk_health disk_status disk_ok dying wearing',
      beside: 'disk health ok status failed problem error life',
      page: paths.nodes(),
      node: onNode(
        (node, o) => nodes.disks(node, o),
        (list) =>
          list
            .map((d) =>
              plainText(
                `${d.path} ${d.model}${d.serial ? ` (${d.serial})` : ''}, ${bytes(d.size)}, SMART ${diskWords(d)}`,
              ),
            )
            .join('; ') || 'no disks reported',
      ),
    },
    {
      title: 'Configuration',
      words:
        'config configuration conf unprivileged privileged guest_agent qemu_agent nesting os operating_system distro notes',
      weak: 'setting spec hardware',
      beside: 'running',
      page: paths.guests(),
      tainted: true,
      guest: ofConfig((config, { kind }) => inWords(configPairs(kind, config))),
      all: () => undefined,
    },
    {
      title: 'Start at boot',
      words: `autostart auto_start auto-start onboot at_boot on_boot start_at_boot start_on_boot start_automatically
        start_with_host boot_order startup comes_back_by_it`,
      beside: 'start boot reboot restart power',
      page: paths.guests(),
      guest: ofConfig(({ onboot }) => (onboot ? 'starts at boot' : 'does not start at boot')),
    },
    {
      title: 'Network cards',
      words: 'vlan mac mac_address',
      weak: 'bridge nic network interface',
      beside: 'config setting',
      page: paths.guests(),
      guest: ofConfig(networkOf),
      all: (asked) =>
        asked.says('vlan mac') || asked.has('guest', 'vm', 'ct')
          ? forEach(asked.snapshot.guests, (g) => ofConfig(networkOf)(asked, g))
          : undefined,
    },
    {
      title: 'Virtual disks',
      words: 'virtual_disk disk_size mount_point',
      weak: 'which_storage what_storage disks how_big',
      beside: 'disk storage where',
      page: paths.guests(),
      guest: ofConfig(({ all }) => inWords(disksOf(all)).join('; ') || 'no disks'),
      all: () => undefined,
    },
    {
      title: 'Devices',
      words: 'usb pci pcie gpu passthrough passed_through device',
      page: paths.guests(),
      tainted: true,
      guest: ofConfig(
        ({ all }) =>
          inWords(Object.entries(all).filter(([key]) => DEVICE.test(key))).join('; ') ||
          'no USB or PCI device',
      ),
    },
    {
      title: 'Updates in guests',
      words: UPDATES,
      beside: 'pending waiting',
      page: paths.guests(),
      guest: updatesIn,
      all: (asked) =>
        asked.has('guest', 'vm', 'ct')
          ? forEach(asked.snapshot.guests, (g) => updatesIn(asked, g))
          : undefined,
    },
    {
      title: 'Snapshots',
      words: 'snapshot',
      page: paths.guests(),
      knowsPast: true,
      tainted: true,
      guest: onGuest(
        (guest, o) => guests.snapshots(guest, o),
        (list) =>
          joinNames(
            list
              .toSorted((a, b) => (b.at ?? 0) - (a.at ?? 0))
              .map(
                ({ name, at }) =>
                  `${plainText(name)}${at ? ` (${age(at * 1000, app.clock.now())} ago)` : ''}`,
              ),
          ) || 'no snapshots',
      ),
    },
    {
      title: 'Content',
      words: 'iso content stored',
      weak: 'what_is_on what_is_in template image file volume what_most',
      beside: 'storage room space container',
      page: paths.storages(),
      tainted: true,
      store: (asked, stores) => forEach(stores, (store) => contentOf(asked, store)),
      all(asked) {
        const kind = asked.says('iso') ? 'iso' : asked.says('template') && 'vztmpl'
        const stores = asked.snapshot.storages.filter(
          ({ content }) => kind && content.includes(kind),
        )
        return kind ? forEach(stores, (store) => contentOf(asked, store)) : undefined
      },
    },
  ]
}
