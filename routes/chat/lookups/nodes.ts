/** What the page of a node reads when it is opened. */

import type { Asked, Lookup, Said } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { formatUsage, plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { bytes, count } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { NodeStatus } from '../../../lib/cluster/proxmox/types.ts'
import type { NodeState } from '../../../lib/cluster/state/types.ts'
import { diskWords, isFailing, machinePairs } from '../../../views/cluster/node.ts'
import { type ServiceContext, withChecks } from './checks.ts'
import { createLive, inWords, type LiveLookupContext, type LiveReadOptions } from './live.ts'

/** `6.17.4-1-pve` and `9.2.11` */
const versionsOf = ({ pveversion, kernel }: NodeStatus): string =>
  `Proxmox VE ${plainText(pveversion.split('/')[1] ?? pveversion)}, kernel ${plainText(kernel)}`

export const nodeLookups = (app: LiveLookupContext & ServiceContext): Lookup[] => {
  const live = createLive(app)
  const { nodes } = app.proxmox
  const onNode =
    <T>(
      get: (node: string, options: LiveReadOptions) => Promise<T>,
      say: (value: T, asked: Asked) => string | string[],
    ) =>
    (asked: Asked, { name }: NodeState): Said =>
      live(
        asked,
        { node: name, label: plainText(name) },
        (o) => get(name, o),
        (value) => say(value, asked),
      )
  const ofStatus = (say: (status: NodeStatus) => string | string[]) =>
    onNode((node, o) => nodes.status(node, o), say)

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
    withChecks(app, {
      title: 'Services',
      words:
        'service unit systemd daemon pveproxy pvedaemon pvestatd pvescheduler corosync chrony sshd postfix cron',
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
    }),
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
  ]
}
