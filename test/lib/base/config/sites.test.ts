/** Several clusters in jarvis.yaml. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Config,
  loadConfig,
  type ProcessVariables,
} from '../../../../lib/base/config/config.ts'
import { unknownNames } from '../../../../lib/cluster/config-names.ts'
import { withoutSite } from '../../../../lib/startup/setup/config-text.ts'

const sites = suite<{ dir: string }>('sites in the configuration')
sites.before.each((t) => {
  t.dir = mkdtempSync(join(tmpdir(), 'jarvis-config-'))
  for (const name of ['home', 'berlin', 'paris'])
    writeFileSync(join(t.dir, `${name}.pem`), `-----BEGIN CERTIFICATE-----\n${name}\n-----END`)
})
sites.after.each((t) => rmSync(t.dir, { recursive: true, force: true }))

const entry = (ca: string, address: string, more = '') =>
  `{ ${more}ca: ${ca}.pem, nodes: [{ name: pve, address: "${address}", aliases: [master] }], tokens: [{ id: a@pve!b, secret: s, roles: [audit] }] }`
const HOME = entry('home', '127.0.0.1')
const BERLIN = entry('berlin', '127.0.0.2', 'id: berlin, ')
const list = (...entries: string[]) => `clusters:\n${entries.map((e) => `  - ${e}\n`).join('')}`

const load = (dir: string, yaml: string, env: ProcessVariables = {}): Config => {
  writeFileSync(join(dir, 'jarvis.yaml'), yaml)
  return loadConfig({ root: dir, env })
}

sites('the site without an id comes first, under either key', ({ dir }) => {
  const far = entry('paris', '127.0.0.3', 'id: paris-2, name: Paris, poll: { seconds: 1min }, ')
  for (const yaml of [list(far, HOME, BERLIN), `${list(far, BERLIN)}cluster: ${HOME}`]) {
    const { clusters, cluster, ssh } = load(dir, yaml)
    assert.equal(
      clusters.map(({ id, name, poll, ca }) => [id, name, poll, ca?.split('\n')[1]]),
      [
        [undefined, undefined, undefined, 'home'],
        ['paris-2', 'Paris', { seconds: 60 }, 'paris'],
        ['berlin', undefined, undefined, 'berlin'],
      ],
    )
    assert.is(cluster, clusters[0])
    assert.equal(
      ssh.hosts.flatMap(({ name, aliases }) => [name, ...aliases]),
      ['pve', 'master', 'paris-2:pve', 'paris-2:master', 'berlin:pve', 'berlin:master'],
    )
  }
})

sites('a file with only named sites is a real configuration', ({ dir }) => {
  const { mode, cluster, clusters } = load(dir, list(BERLIN))
  assert.equal([mode, cluster, clusters.length], ['real', undefined, 1])
})

sites('each site has its own variables', ({ dir }) => {
  const yaml = list(HOME, BERLIN, entry('paris', '127.0.0.3', 'id: paris-2, '))
  const env = { JARVIS_TOKEN_AUDIT: 'plain', JARVIS_TOKEN_PARIS_2_AUDIT: 'far' }
  const secrets = load(dir, yaml, env).clusters.map(({ tokens }) => tokens[0]?.secret)
  assert.equal(secrets, ['plain', 's', 'far'])
})

sites('settings name things of a site', ({ dir }) => {
  const { safety, containers } = load(
    dir,
    `${list(HOME, BERLIN)}containers: { hosts: ["berlin:master"] }
projects: { backedUp: ["berlin:pve:/opt"] }
safety: { runsIn: "guest/berlin:303", roles: { dns: ["guest/default:100", "Node/Berlin:pve"] } }`,
  )
  assert.equal(
    [safety.runsIn, safety.roles.dns, containers.hosts],
    ['guest/berlin:303', ['guest/100', 'node/berlin:pve'], ['berlin:master']],
  )
})

sites('names that refer to nothing are looked up in their own site', ({ dir }) => {
  const config = load(
    dir,
    `${list(HOME, BERLIN)}projects: { backedUp: ["berlin:master:/opt", "berlin:nas:/opt"] }
safety: { roles: { dns: [guest/100, "guest/berlin:100", "guest/berlin:101"] } }`,
  )
  const objects = { guests: [{ vmid: 100, name: 'dns' }], nodes: [], storages: [] } as never
  assert.equal(unknownNames(config, objects), [])
  assert.equal(unknownNames(config, objects, 'berlin'), [
    'safety.roles.dns, site berlin: there is no guest 101',
    'projects.backedUp, site berlin: there is no host nas',
  ])
})

sites('removing the first site keeps the comment at the top', () => {
  const after = withoutSite(`# mine\ncluster: ${HOME}\n${list(BERLIN)}`, undefined)
  assert.match(after, /^# mine\n+clusters:/)
})

const pinned = (id: string, address: string, fingerprint: string) =>
  entry('x', address, `id: ${id}, `)
    .replace('ca: x.pem, ', '')
    .replace('aliases: [master]', `fingerprint: "${fingerprint}"`)

const MISTAKES: [yaml: string, told: string][] = [
  ['poll: { seconds: 5 }', 'cluster: expected the cluster'],
  ['clusters: []', 'cluster: expected the cluster'],
  [list(HOME, entry('berlin', '127.0.0.2')), 'line 3: clusters.1: needs an id'],
  [`cluster: ${HOME}\n${list(entry('berlin', '127.0.0.2'))}`, 'default (cluster, line 1)'],
  [
    list(BERLIN, entry('paris', '127.0.0.3', 'id: berlin, ')),
    'line 3: clusters.1: the id is already used by berlin (clusters.0, line 2)',
  ],
  [
    list(BERLIN, entry('berlin', '127.0.0.3', 'id: b, ')),
    'b is the same cluster as berlin (clusters.0, line 2): they have the same CA',
  ],
  [list(BERLIN, entry('paris', 'https://127.0.0.2:8006/', 'id: b, ')), 'the same address'],
  [
    list(pinned('a', '127.0.0.2', 'ab'.repeat(32)), pinned('b', '127.0.0.3', 'AB:'.repeat(32))),
    'the same node fingerprint',
  ],
  [list(BERLIN.replace('id: berlin', 'id: default')), 'clusters.0.id: this id is reserved'],
  [list(BERLIN.replace('id: berlin', 'id: upid')), 'clusters.0.id: this id is reserved'],
  [list(BERLIN.replace('id: berlin', 'id: Ber.lin')), 'clusters.0.id: an id has up to 24'],
  [
    list(HOME, BERLIN.replace('secret: s, ', '')),
    'line 3: clusters.1.tokens.0.secret: a@pve!b has no secret (for example: secretFile: secrets/berlin-audit, or the variable JARVIS_TOKEN_BERLIN_AUDIT_FILE)',
  ],
  [
    `${list(BERLIN)}safety: { runsIn: "guest/berlim:303" }`,
    'line 3: safety.runsIn: there is no site berlim; did you mean berlin?',
  ],
  [
    `${list(BERLIN)}safety: { runsIn: guest/303 }`,
    'guest/303 names no site (for example: guest/berlin:303)',
  ],
  [`${list(BERLIN)}containers: { hosts: ["rome:pve"] }`, 'hosts.0: there is no site rome'],
]
for (const [yaml, told] of MISTAKES)
  sites(`a mistake: ${told}`, ({ dir }) => {
    assert.throws(
      () => load(dir, yaml, { JARVIS_TOKEN_AUDIT: 'plain' }),
      (error: Error) => {
        assert.match(error.message, 'has one mistake')
        assert.match(error.message, told)
        return true
      },
    )
  })

sites.run()
