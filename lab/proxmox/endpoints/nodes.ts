/** State, identity and certificates of nodes. */
import { createHash } from 'node:crypto'
import { days } from '../../../lib/base/clock.ts'
import { hasAilment } from '../../world/ailments.ts'
import { replicationJobsOn } from '../../world/replication.ts'
import { integer } from '../parameters.ts'
import { type Call, type Kit, type Route, remote, route } from '../routing.ts'
import { certificateRow, pciDevices, statusOf, templates, updates } from './hardware.ts'
import { nodeRow } from './rows.ts'

const audit = ['/nodes/{node}', ['Sys.Audit']] as const

export const nodeRoutes = (kit: Kit): Route[] => {
  const { world, certificates } = kit

  const list = ({ caller }: Call) =>
    world.nodes.map((n) => ({
      ...nodeRow(kit, n, caller),
      ssl_fingerprint: certificates.nodes.get(n.name)!.fingerprint,
    }))
  const status = ({ node }: Call) => statusOf(world, node, world.figures.node(node, world.now())!)
  const certificateInfo = ({ node }: Call) => {
    const own = certificateRow('pve-ssl.pem', certificates.nodes.get(node.name)!.pem)
    const soon = Math.floor((world.now() + days(5)) / 1000)
    const served = node.options.acmedomain0 ? { ...own, filename: 'pveproxy-ssl.pem' } : own
    return [
      certificateRow('pve-root-ca.pem', certificates.ca),
      ...(served === own ? [] : [own]),
      hasAilment(node, 'certificate-old') ? { ...served, notafter: soon } : served,
    ]
  }
  const hosts = () => {
    const names = world.nodes.map((n) => `${n.ip} ${n.name}`)
    const data = ['127.0.0.1 localhost', ...names].join('\n')
    return { data: `${data}\n`, digest: createHash('sha1').update(data).digest('hex') }
  }

  return [
    route('GET', '/nodes', 'all', list),
    route('GET', '/nodes/{node}', 'all', () => below.map((name) => ({ name }))),
    remote('status', audit, status),
    remote('version', 'all', () => world.datacenter.version),
    remote('time', audit, ({ node }) => ({
      time: seconds(world.now() + (node.clockOff ?? 0)),
      localtime: seconds(world.now() + (node.clockOff ?? 0)),
      timezone: 'Etc/UTC',
    })),
    remote('dns', audit, () => ({ search: 'lab.test', dns1: '127.0.0.53' })),
    remote('hosts', ['/', ['Sys.Audit']], hosts, { privileged: true }),
    remote('certificates/info', 'all', certificateInfo),
    remote('subscription', 'all', () => ({
      status: 'notfound',
      message: 'There is no subscription key',
      serverid: '00000000000000000000000000000000',
      url: 'https://www.proxmox.com/en/proxmox-virtual-environment/pricing',
    })),
    remote('aplinfo', 'all', () => templates),
    remote(
      'apt/update',
      ['/nodes/{node}', ['Sys.Modify']],
      ({ node }) => (node.waiting?.length === 0 ? [] : updates),
      { privileged: true },
    ),
    remote('hardware/pci', ['/', ['Sys.Audit', 'Sys.Modify'], 'any'], () => pciDevices, {
      privileged: true,
    }),
    remote('replication', 'all', ({ node }) => replicationJobsOn(node, world), {
      privileged: true,
      rules: { guest: integer(100) },
    }),
    // The state of a simulated job names its cause, so its log adds nothing.
    remote('replication/{id}/log', 'all', () => [], {
      privileged: true,
      rules: { limit: integer(0), start: integer(0) },
    }),
  ]
}

const below = [
  'aplinfo',
  'certificates',
  'config',
  'disks',
  'dns',
  'hosts',
  'journal',
  'lxc',
  'network',
  'qemu',
  'rrddata',
  'services',
  'status',
  'storage',
  'subscription',
  'syslog',
  'tasks',
  'time',
  'version',
  'wakeonlan',
]

const seconds = (ms: number) => Math.floor(ms / 1000)
