/** Which units and containers make one application, and what that is called. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { assembleApplications } from '../../../../lib/cluster/applications/assemble.ts'
import { updateMembers } from '../../../../lib/cluster/applications/members.ts'
import { parseServiceStates } from '../../../../lib/cluster/changes/services/parse.ts'
import { HOSTS } from '../../../../lib/cluster/changes/services/traits.ts'

const test = suite('grouping of applications')

const container = (service, image, uses = [], project = 'home') => ({
  kind: 'container',
  name: `${project}-${service}-1`,
  traits: { project, service, image, uses, networks: [`${project}_default`] },
  uses,
  isServing: false,
  files: [],
})
const assemble = (members, ids = [], checks = []) =>
  assembleApplications({ key: 'guest/100', name: 'box' }, { members, ids }, checks)
const summarise = (members) =>
  assemble(members).applications.map(({ name, services }) => `${name}: ${services.length}`)

/** The recordings are surveys of the guests of the test bed. */
const learnFrom = (recording, kind, names, known = [], running = names) => {
  const text = readFileSync(
    new URL(`../../../recordings/survey/${recording}.txt`, import.meta.url),
    'utf8',
  )
  const servers = names.map((name) => ({ kind, name, ports: [] }))
  const units = running.map((name) => ({ name, state: 'active' }))
  const containers = running.map((name) => ({ name, state: 'running' }))
  const inside = { at: 1, ports: [], servers, units, containers }
  const services = parseServiceStates(text, servers, 1)
  return updateMembers(known, { inside, services, files: {}, connections: [] })
}

test('what Docker tells of Miniflux makes one application, with its database last', () => {
  const members = learnFrom('compose', 'container', ['miniflux-db-1', 'miniflux-miniflux-1'])
  const found = assemble(members).applications.map(({ name, version, services }) => [
    name,
    version,
    services.at(-1).name,
  ])
  assert.equal(found, [['Miniflux', '2', 'miniflux-db-1']])
})

test('nginx and PHP are named after their site', () => {
  assert.equal(summarise(learnFrom('web', 'unit', ['nginx.service', 'php8.4-fpm.service'])), [
    'WordPress: 2',
  ])
})

test('a site does not get the version of its PHP', () => {
  const members = learnFrom('web', 'unit', ['nginx.service', 'php8.4-fpm.service'])
  assert.equal(
    [members[1].version, assemble(members).applications[0].version],
    ['8.4.27', undefined],
  )
})

test('a purged unit is removed, and does not return once it is forgotten', () => {
  const known = { kind: 'unit', name: 'mosquitto.service', uses: [], files: [] }
  const members = learnFrom('purged', 'unit', [known.name], [known], [])
  assert.is(assemble(members).applications[0].isRemoved, true)
  assert.equal(learnFrom('purged', 'unit', [known.name], [], []), [])
})

test('sixteen applications in one file stay apart, although they wait for each other', () => {
  const names = [...'abcdefghijklmnop'].map((letter) => `${letter}box`)
  const members = names.map((name, at) =>
    container(name, `linuxserver/${name}`, names.slice(at - 1, at)),
  )
  assert.equal(
    summarise(members),
    names.map((name) => `${name}: 1`),
  )
})

test('an unknown application finds its parts among others', () => {
  const members = [
    container('plums-server', 'ghcr.io/orchard/plums-server:v2', ['database']),
    container('plums-machine-learning', 'ghcr.io/orchard/plums-machine-learning:v2'),
    container('plums-cache', 'valkey/valkey:8'),
    container('database', 'postgres:17'),
    container('adminer', 'adminer', ['database']),
    container('jellyfin', 'jellyfin/jellyfin'),
  ]
  assert.equal(summarise(members), ['adminer: 1', 'Jellyfin: 1', 'plums: 4'])
})

test('a database becomes an application when a second one uses it, and the first keeps its id', () => {
  const members = [container('db', 'mariadb'), container('blog', 'wordpress', ['db'])]
  const [{ marks }] = assemble(members).ids
  const { applications } = assemble(
    [...members, container('git', 'gitea/gitea', ['db'])],
    [{ id: 'first', marks }],
  )
  assert.equal(
    applications.map(({ id, name, needs }) => [id, name, needs]),
    [
      ['100-gitea', 'Gitea', ['100-mariadb']],
      ['100-mariadb', 'MariaDB', []],
      ['first', 'WordPress', ['100-mariadb']],
    ],
  )
})

test('a database with clients on other machines is not a part of its neighbour', () => {
  const database = { ...container('db', 'mariadb'), hasRemoteClients: true }
  assert.equal(summarise([database, container('blog', 'wordpress', ['db'])]), [
    'MariaDB: 1',
    'WordPress: 1',
  ])
})

test('two applications of one image are told apart', () => {
  const sites = ['anna', 'bert'].flatMap((project) => [
    container('app', 'wordpress', ['db'], project),
    container('db', 'mariadb', [], project),
  ])
  const series = ['sonarr', 'sonarr-4k'].map((name) => container(name, 'linuxserver/sonarr'))
  assert.equal(summarise([...sites, ...series]), [
    'Sonarr: 1',
    'sonarr-4k: 1',
    'WordPress anna: 2',
    'WordPress bert: 2',
  ])
})

test('a check through a proxy belongs to the application that it names', () => {
  const members = [container('traefik', 'traefik'), container('grafana', 'grafana/grafana')]
  const checks = ['grafana.example.com', 'nas.example.com'].map((name) => ({
    check: { name },
    owner: members[0],
  }))
  assert.equal(
    assemble(members, [], checks).applications.map((one) => [one.name, ...one.checks]),
    [
      ['Grafana', 'grafana.example.com'],
      ['Traefik', 'nas.example.com'],
    ],
  )
})

test('an init container leaves its application when it has finished, but not when it fails', () => {
  const member = container('migrate', 'plums')
  const countAfter = (exitCode) => {
    const containers = [{ name: member.name, state: 'exited', exitCode, end: { isByHand: false } }]
    const inside = { at: 1, ports: [], containers }
    return updateMembers([member], { inside, services: [], files: {}, connections: [] }).length
  }
  assert.equal([countAfter(0), countAfter(1)], [0, 1])
})

test('of an environment, only the names of hosts leave the guest', () => {
  const input = [
    'URL=postgres://wiki:wiki@db:5432/wiki',
    'CACHE_HOST=cache',
    'SERVER_PASSWORD=wiki',
    'DB_NAME=wiki',
    'MAIL_HOST=example.com',
    'NOTE=a\nsecret',
  ]
    .map((line) => `env ${JSON.stringify(line)}\n`)
    .join('')
  const script = `peers='db cache wiki postgres'\n${HOSTS}\nhosts`
  assert.is(
    execFileSync('sh', ['-c', script], { input, encoding: 'utf8' }),
    'after db\nafter cache\n',
  )
})

test('an agent is not named as its server, and an image is not named after its processor', () => {
  const members = [
    container('runner', 'forgejo/runner'),
    container('caddy', 'some/arm-caddy', [], 'web'),
  ]
  assert.equal(summarise(members).sort(), ['Caddy: 1', 'Forgejo runner: 1'])
})

test("Docker's proxy among several applications belongs to none of them", () => {
  const members = [
    container('socket-proxy', 'tecnativa/docker-socket-proxy'),
    container('portainer', 'portainer/portainer-ce', ['socket-proxy']),
    container('homepage', 'gethomepage/homepage'),
  ]
  assert.is(summarise(members).length, 3)
})

test('a tunnel belongs to its only user, and a component to the application of its maker', () => {
  const members = [
    container('vpn', 'qmcgaw/gluetun'),
    container('slskd', 'slskd/slskd', ['vpn']),
    container('server', 'goauthentik/server'),
    container('ldap', 'goauthentik/ldap'),
  ]
  assert.equal(summarise(members).sort(), ['authentik: 2', 'slskd: 2'])
  members.push(container('sonarr', 'linuxserver/sonarr', ['vpn']))
  assert.ok(summarise(members).includes('Gluetun: 1'))
})

test.run()
