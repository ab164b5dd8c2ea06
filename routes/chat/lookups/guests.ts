/** What the page of a guest reads when it is opened. */

import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import {
  type Asked,
  forEach,
  type Lookup,
  type Said,
} from '../../../lib/assistant/chat/lookups/lookup.ts'
import { joinNames, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { age } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { GuestConfig } from '../../../lib/cluster/proxmox/guest-decode.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { configPairs, disksOf, netsOf } from '../../../views/cluster/guest-config.ts'
import { createLive, inWords, type LiveLookupContext, type LiveReadOptions } from './live.ts'

const MAC = /\b(?:[\da-f]{2}:){5}[\da-f]{2}\b/gi

const networkOf = ({ all }: GuestConfig): string => {
  const cards = Object.keys(all).filter((key) => /^net\d+$/.test(key))
  const macs = cards.flatMap((key) => all[key]!.match(MAC) ?? [])
  return cards.length > 0
    ? `${inWords(netsOf(all)).join('; ')}; MAC ${joinNames(macs)}`
    : 'no network card'
}

const DEVICE = /^(usb|hostpci|dev)\d+$/

export const guestLookups = (app: LiveLookupContext): Lookup[] => {
  const live = createLive(app)
  const { guests } = app.proxmox
  const onGuest =
    <T>(
      get: (guest: GuestState, options: LiveReadOptions) => Promise<T>,
      say: (value: T, guest: GuestState) => string | string[],
    ) =>
    (asked: Asked, guest: GuestState): Said =>
      live(
        asked,
        { node: guest.node, label: guestLabel(guest) },
        (o) => get(guest, o),
        (value) => say(value, guest),
      )
  const ofConfig = (say: (config: GuestConfig, guest: GuestState) => string | string[]) =>
    onGuest((guest, o) => guests.config(guest, o), say)

  return [
    {
      title: 'Configuration',
      covers: ['guest_config'],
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
  ]
}
