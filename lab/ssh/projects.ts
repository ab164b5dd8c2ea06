/** The projects on simulated machines, as the scan script prints them. */
import type { Place } from '../world/place.ts'
import type { World } from '../world/world.ts'

type Fields = Record<string, string | number>
/** `on`: names of nodes, or VMIDs. */
type Sample = { on: string[]; path: string; about: string; daysOld: number; fields: Fields }

const DAY_S = 86_400
const SHARE = 'nas.lab:/export/code'

const repository = (name: string, uncommitted = 0, unpushed = 0): Fields => ({
  branch: 'main',
  commit: Buffer.from(name).toString('hex').padEnd(40, 'a').slice(0, 40),
  remote: `git@git.example.com:home/${name}.git`,
  uncommitted,
  unpushed,
})

const samples: Sample[] = [
  {
    on: ['Home'],
    path: '/root/cluster-scripts',
    about: 'Scripts for the UPS and the nightly shutdown.',
    daysOld: 2,
    fields: {
      markers: '.git Makefile',
      endings: 'sh:14',
      files: 19,
      ...repository('cluster-scripts', 3, 2),
    },
  },
  {
    on: ['agent1'],
    path: '/opt/speech-server',
    about: 'Turns speech into text on the graphics card.',
    daysOld: 12,
    fields: {
      markers: '.git pyproject.toml Dockerfile',
      endings: 'py:41',
      files: 73,
      ...repository('speech-server'),
    },
  },
  {
    on: ['pve'],
    path: '/opt/fan-control',
    about: 'Keeps the fans of the rack quiet.',
    daysOld: 140,
    fields: { markers: 'Cargo.toml', endings: 'rs:6', files: 9 },
  },
  {
    on: ['Home', 'pve'],
    path: '/srv/family-wiki',
    about: 'Recipes, manuals and the plan of the fuse box.',
    daysOld: 30,
    fields: {
      markers: '.git go.mod',
      endings: 'go:22',
      files: 412,
      share: SHARE,
      mount: '/srv',
      ...repository('family-wiki'),
    },
  },
  {
    on: ['103'],
    path: '/opt/monitoring',
    about: 'Grafana and Prometheus for the rack.',
    daysOld: 21,
    fields: { markers: 'compose.yaml', files: 12 },
  },
  {
    on: ['103'],
    path: '/home/alice/photo-gallery',
    about: 'A gallery for the holiday photos.',
    daysOld: 1,
    fields: {
      markers: '.git package.json Dockerfile',
      endings: 'ts:88',
      files: 164,
      ...repository('photo-gallery', 0, 4),
    },
  },
  {
    on: ['303'],
    path: '/opt/heating-rules',
    about: 'Sets the Zigbee thermostats by the weather forecast.',
    daysOld: 5,
    fields: {
      markers: '.git pyproject.toml',
      endings: 'py:17',
      files: 31,
      ...repository('heating-rules'),
    },
  },
]

/** Undefined: the script is not the scan. */
export const answerToScan = (script: string, place: Place, world: World): string | undefined => {
  if (!script.includes('# jarvis: scan projects')) return undefined
  const host =
    /^lxc-attach -n (\d+)/.exec(script)?.[1] ?? String(place.guest?.vmid ?? place.node.name)
  const today = Math.floor(world.now() / 1000 / DAY_S) * DAY_S
  const own = samples.filter(({ on }) => on.includes(host))
  const lines = own.map(({ path, about, daysOld, fields }) => {
    const modified = today - daysOld * DAY_S
    const readme = `# ${path.split('/').at(-1)}%0A%0A${about}%0A%0ASee the folder docs for the installation.`
    const bytes = Number(fields.files) * 7300
    const all = { path, mount: '/', modified, committed: modified, readme, bytes, ...fields }
    return `project ${Object.entries(all)
      .map((pair) => pair.join('='))
      .join('&')}\n`
  })
  const files = own.reduce((sum, { fields }) => sum + Number(fields.files), 24)
  return `share source=${SHARE}\n${lines.join('')}end files=${files}\n`
}
