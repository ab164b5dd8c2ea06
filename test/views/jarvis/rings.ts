/** Clusters of the sizes that the ring must suit. */
import { calmEvening, guest, HEARD } from '../../support/snapshots.ts'

const APPS =
  'jellyfin immich adguard paperless nextcloud grafana mosquitto vaultwarden proxy'.split(' ')

export const buildScene = ({
  guests = 3,
  sites = 1,
  nodes = 1,
  down = [],
  nameLength = 0,
  checksEach = 0,
}) => {
  const calm = calmEvening()
  const hosts = Array.from({ length: sites * nodes }, (_, i) => {
    const site = sites > 1 ? `site-${Math.floor(i / nodes)}` : undefined
    return { ...calm.nodes[0], site, name: `${site ? `${site}:` : ''}pve${i}` }
  })
  const all = Array.from({ length: guests }, (_, i) => {
    const { name: node, site } = hosts[Math.floor((i * hosts.length) / guests)]
    const name = `${APPS[i % APPS.length]}${i < APPS.length ? '' : i}`.padEnd(
      nameLength,
      '-of-the-household',
    )
    return guest(100 + i, name, { node, site, condition: down.includes(i) ? 'stopped' : 'running' })
  })
  const refOf = ({ site, vmid }) => (site ? `${site}:${vmid}` : `${vmid}`)
  const problems = down.map((i) => ({
    incident: i + 1,
    kind: 'guest.crashed',
    object: `guest/${refOf(all[i])}`,
    name: `${refOf(all[i])} ${all[i].name}`,
    says: 'has crashed',
    severity: 'crit',
    evidence: [],
    step: { button: { text: 'Start', path: `/incidents/${i + 1}/repair`, runbook: 'start' } },
  }))
  const checks = all.flatMap((one) =>
    Array.from({ length: checksEach }, (_, k) => ({
      check: { name: `${one.name} ${k + 1}`, guest: refOf(one) },
      status: one.condition === 'running' ? 'up' : 'down',
    })),
  )
  const extra = { now: HEARD, timeZone: 'UTC', events: [], problems, checks: () => checks }
  return [{ ...calm, nodes: hosts, guests: all }, extra]
}

export const SIZES = {
  'three guests without checks': { guests: 3 },
  'one node with 25 guests': { guests: 25, checksEach: 1, down: [7] },
  'long names and five outages': {
    guests: 14,
    nodes: 2,
    checksEach: 1,
    nameLength: 60,
    down: [0, 1, 2, 3, 9],
  },
  'many checks': { guests: 30, nodes: 3, checksEach: 4, down: [4] },
  '20 sites with 800 guests': { guests: 800, sites: 20, nodes: 4, down: [1, 2, 3, 4, 500] },
}
