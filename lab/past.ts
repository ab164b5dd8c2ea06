/** What Jarvis would have learnt in a month with the demo cluster: checks, their history, and a restore test. */
import { days, hours, minutes } from '../lib/base/clock.ts'
import type { CheckHour } from '../lib/cluster/checks/types.ts'
import type { DemoPast } from '../lib/startup/wiring/demo.ts'
import type { World } from './world/world.ts'

/** As Jarvis proposes them. A few more ports are left for the visitor. */
const WEB_SERVICES = [
  ['AdGuard Home (web)', 302, 80],
  ['Home Assistant', 303, 8123],
  ['Open WebUI', 103, 3000],
  ['Prometheus', 103, 9090],
  ['Immich', 103, 2283],
  ['Paperless-ngx', 103, 8000],
  ['Vaultwarden', 103, 8222],
  ['Nginx Proxy Manager (web)', 103, 81],
] as const
const ON_NODES = [
  ['Jellyfin', 'Home', 8096],
  ['Syncthing', 'agent', 8384],
] as const
const TESTED = 103
const ONCE_DOWN = 303
const OUTAGE_S = 240

const monthUntil = (now: number, ms: number, outageAt?: number): CheckHour[] => {
  const month: CheckHour[] = []
  for (let at = now - (now % hours(1)) - days(30); at + hours(1) <= now; at += hours(1)) {
    const down = outageAt !== undefined && outageAt >= at && outageAt < at + hours(1) ? OUTAGE_S : 0
    const answers = (3600 - down) / 60
    const daytime = 1 + Math.sin((2 * Math.PI * at) / days(1)) / 5
    month.push({ at, up: 3600 - down, down, answers, ms: Math.round(answers * ms * daytime) })
  }
  return month
}

export const pastOf = (world: World, now: number): DemoPast => {
  const ipOf = (vmid: number): string => world.guest(vmid)!.net.ip
  const timing = { everySeconds: 60, timeoutSeconds: 10 }
  const from = now - (now % hours(1)) - days(2) + minutes(12)
  const outage = { from, until: from + OUTAGE_S * 1000, reason: 'connection refused' }
  const checks: DemoPast['checks'] = WEB_SERVICES.map(([name, vmid, port]) => ({
    definition: { name, guest: `${vmid}`, http: `http://${ipOf(vmid)}:${port}/`, ...timing },
    hours: monthUntil(now, 5 * (2 + (vmid % 7)), vmid === ONCE_DOWN ? from : undefined),
    outages: vmid === ONCE_DOWN ? [outage] : [],
  }))
  for (const [name, node, port] of ON_NODES) {
    const definition = { name, node, http: `http://${world.node(node)!.ip}:${port}/`, ...timing }
    checks.push({ definition, hours: monthUntil(now, 10), outages: [] })
  }
  checks.push({
    definition: {
      name: 'AdGuard Home (DNS)',
      guest: '302',
      dns: 'localhost',
      server: ipOf(302),
      ...timing,
    },
    hours: monthUntil(now, 3),
    outages: [],
  })
  const backups = world.storages
    .flatMap(({ volumes }) => volumes)
    .filter(({ vmid }) => vmid === TESTED)
  const { volid, at } = backups.sort((a, b) => b.at - a.at)[0]!
  const text = '2 checks passed'
  const test = { backup: volid, backupAt: at, at: Math.min(now, at + hours(3)), text, recoverS: 48 }
  return { checks, tested: { vmid: TESTED, test: { ...test, outcome: 'passed', proof: 'checks' } } }
}
