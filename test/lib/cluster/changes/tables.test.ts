/** Which migrations of a database server bar a former version. The bed's faults `table-*` read real servers. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours } from '../../../../lib/base/clock.ts'
import {
  inspectData,
  inspectElsewhere,
  warnOfDataElsewhere,
} from '../../../../lib/cluster/changes/data/inspect.ts'
import { recordData } from '../../../../lib/cluster/changes/data/recorder.ts'
import { createVersionStore } from '../../../../lib/cluster/changes/version-store.ts'
import { requireDataOfProgram } from '../../../../lib/jobs/trials/files/data.ts'
import { refuseLoss } from '../../../../lib/jobs/trials/versions/data.ts'
import { openTestDb } from '../../../support/database.ts'

const test = suite('the tables of an application')

const guests = [
  { vmid: 100, node: 'pve', kind: 'lxc', name: 'shop' },
  { vmid: 101, node: 'pve', kind: 'lxc', name: 'db' },
]
const toService = (name, networks) => ({
  kind: networks ? 'container' : 'unit',
  name,
  roots: [],
  traits: { networks },
})
const SEED = { shop: { products: 'c1 a,b', sessions: 'c2 x' }, blog: { posts: 'c3 p' } }

/** The server runs in `host`. `named` are the words that the settings of the shop hold. */
const open = async ({ host = 100, named = ['shop'], networks = [], ...known } = {}) => {
  const [shop, server] = [toService('shop', networks[0]), toService('sql', networks[1])]
  const listServices = (key) => [
    ...(key === 'guest/100' ? [shop] : []),
    ...(key === `guest/${host}` ? [server] : []),
  ]
  const t = { now: days(100), tables: structuredClone(SEED), isReadable: known.isReadable ?? true }
  const answers = {
    'data-list': (words) => [words.some((one) => one.endsWith(':sql')) ? 'server postgres 7' : ''],
    'data-words': () => named.map((word) => `named ${word}`),
    'data-tables': () =>
      Object.entries(t.tables).flatMap(([database, tables]) => [
        `database ${database}`,
        ...Object.entries(tables).map(([name, sums]) => `table ${sums} ${name}`),
      ]),
  }
  const exec = async (_, words) => {
    const [, script] = /# jarvis (\S+)/.exec(words.join(' '))
    if (script === t.unanswered) throw new Error('The connection has timed out.')
    if (script === 'data-tables' && t.isDown) return { code: 1, stdout: 'down\n' }
    const end = script === 'data-tables' && !t.isReadable ? '' : 'end\n'
    return { code: 0, stdout: `${(answers[script]?.(words) ?? []).join('\n')}\n${end}` }
  }
  const versions = createVersionStore(await openTestDb(), undefined)
  const site = {
    ssh: { exec },
    clock: { now: () => t.now },
    cluster: { snapshot: () => ({ guests, nodes: [] }) },
    changes: { versions, surveyOf: (key) => ({ services: listServices(key) }) },
    insideOf: () => ({ servers: [shop, { ...server, ports: [5432] }] }),
    applicationsOf: () => known.applications ?? [],
    connectionsOf: (key) => (key === 'guest/100' && known.connections) || [],
    addressOf: (vmid) => `10.0.0.${vmid}`,
    bindTargetsOf: () => [],
  }
  const note = async (machines = guests) => {
    t.now += hours(1)
    for (const machine of machines) {
      const services = listServices(`guest/${machine.vmid}`)
      const working = services.map((service) => ({ service, isProved: true }))
      const options = { versions, clock: site.clock }
      await recordData({ ssh: site.ssh, machine }, options, { services }, working, t.now)
    }
  }
  /** Plays the update, and returns what going back would find an hour later. */
  const update = async (migrate, { failing = ['shop'], services = ['shop'] } = {}) => {
    const span = { earliest: t.now + 1, latest: t.now + 2 }
    await migrate(t.tables)
    t.now += hours(1)
    return inspectData(site, guests[0], { ...span, services, failing })
  }
  await note()
  return Object.assign(t, { note, update, site })
}

const alter = ({ shop }) => Object.assign(shop, { products: 'c9 a,b' })
const convert = ({ shop }) => Object.assign(shop, { products: 'c1 y,z' })

for (const [what, migrate, path] of [
  ['changes a column', alter, 'shop.products'],
  ['converts all rows', convert, 'shop.products'],
  ['empties a table', ({ shop }) => Object.assign(shop, { products: 'c1 -' }), 'shop.products'],
  ['drops a table', ({ shop }) => delete shop.products, 'shop.products'],
  ['drops its database', (all) => delete all.shop, 'shop.products'],
  ['adds an empty table', ({ shop }) => Object.assign(shop, { orders: 'c4 -' })],
  ['fills a new table', ({ shop }) => Object.assign(shop, { orders: 'c4 o' }), 'shop.orders'],
  ['follows a post', ({ shop }) => Object.assign(shop, { products: 'c1 a,b,n' })],
  ['coincides with the migration of a neighbour', (all) => delete all.blog.posts],
])
  test(`an update that ${what} ${path ? 'bars' : 'allows'} the former version`, async () => {
    const { loss, unrecorded } = await (await open()).update(migrate)
    assert.equal([loss?.path, unrecorded], [path, []])
  })

test('a change of some rows needs a click, unless it is a habit or the work of a working version', async () => {
  const edit = (rows) => (tables) => Object.assign(tables.shop, { products: `c1 ${rows}` })
  const t = await open()
  const { loss, unrecorded } = await t.update(edit('a,z'))
  assert.equal([loss, unrecorded], [undefined, ['the table shop.products']])
  assert.equal((await t.update(edit('a,z'), { failing: [] })).unrecorded, [])
  await t.note()
  assert.equal((await t.update(edit('a,y'))).unrecorded, [])
})

test('a migration still counts after the next reading, but not for a later update', async () => {
  const t = await open({ host: 101, named: ['shop', 'db'] })
  const first = await t.update((tables) => alter(tables) && t.note([guests[1]]))
  assert.is(first.loss.path, 'shop.products')
  assert.is((await t.update(() => {})).loss, undefined)
})

test('rows do not count in a table that turns them over, nor after the new version has worked', async () => {
  const t = await open()
  t.tables.shop.sessions = 'c2 y'
  await t.note()
  await t.note()
  const turnOver = ({ shop }) => Object.assign(shop, { sessions: 'c2 z' })
  assert.is((await t.update(turnOver)).loss, undefined)
  assert.is((await t.update(convert, { failing: [] })).loss, undefined)
  assert.is((await t.update(alter, { failing: [] })).loss.path, 'shop.products')
})

test('rows that have moved to a new table count although the new version has worked', async () => {
  const move = ({ shop }) => Object.assign(shop, { products: 'c1 -', products_v2: 'c5 m,n' })
  assert.is((await (await open()).update(move, { failing: [] })).loss?.path, 'shop.products')
  const drain = ({ shop }) => Object.assign(shop, { sessions: 'c2 -' })
  assert.is((await (await open()).update(drain, { failing: [] })).loss, undefined)
})

test('the conversion of last night makes no habit', async () => {
  const t = await open()
  await t.update((tables) => convert(tables) && t.note(), { failing: [] })
  t.now += hours(21)
  await t.note()
  const again = ({ shop }) => Object.assign(shop, { products: 'c1 v,w' })
  assert.is((await t.update(again)).loss?.path, 'shop.products')
})

test('a group of keys in Redis counts as migrated only if another takes its place', async () => {
  const t = await open()
  const hold = (...groups) => {
    t.tables.shop = Object.fromEntries(groups.map((group) => [group, 'keys 1']))
  }
  const findPath = async (...groups) => {
    hold('link:*', 'queue:*')
    await t.note()
    await t.note()
    return (await t.update(() => hold(...groups))).loss?.path
  }
  assert.is(await findPath('link:*'), undefined)
  assert.is(await findPath('link:*', 'queue:*', 'cache:*'), undefined)
  assert.is(await findPath('v2:*', 'queue:*'), 'shop.link:*')
})

test('keys that are all renamed within their group count although the new version has worked', async () => {
  const t = await open()
  const hold = (rows) => Object.assign(t.tables, { shop: { 'app:*': `keys ${rows}` } })
  hold('a,b')
  await t.note()
  assert.is((await t.update(() => hold('b,c'), { failing: [] })).loss, undefined)
  assert.is((await t.update(() => hold('x,y'), { failing: [] })).loss?.path, 'shop.app:*')
})

test('new keys that push the old ones out of the sample, and a single renamed key, only need a click', async () => {
  for (const [before, after] of [
    ['x,y,z', 'a,b,c,d,e,f,g,h'],
    ['a', 'b'],
  ]) {
    const t = await open()
    const hold = (rows) => Object.assign(t.tables, { shop: { 'app:*': `keys ${rows}` } })
    hold(before)
    await t.note()
    const { loss, unrecorded } = await t.update(() => hold(after), { failing: [] })
    assert.equal([loss, unrecorded.length], [undefined, 1])
  }
})

const connect = (port, client) => [{ direction: 'to', address: '10.0.0.101', port, client }]
const APPLICATIONS = [{ id: 'a', services: [{ name: 'shop' }, { name: 'sql' }], needs: [] }]

for (const [what, scene, isOwn] of [
  ['a part of the application', { named: [], applications: APPLICATIONS }, true],
  ['a neighbour whose databases it does not name', { named: [] }, false],
  ['a container in its network', { networks: [['a'], ['a', 'b']] }, true],
  ['a container in another network', { networks: [['a'], ['b']] }, false],
  ['in a guest that it names by its address', { host: 101, named: ['shop', '10.0.0.101'] }, true],
  ['in a guest that it neither names nor calls', { host: 101 }, false],
  ['in a guest that it calls', { host: 101, named: [], connections: connect(5432) }, true],
  ['in a guest that it calls on another port', { host: 101, connections: connect(1883) }, false],
  [
    'in a guest that only its neighbour calls',
    { host: 101, named: [], connections: connect(5432, { name: 'blog' }) },
    false,
  ],
])
  test(`a server that is ${what} ${isOwn ? 'counts' : 'does not count'}`, async () => {
    assert.is((await (await open(scene)).update(alter)).loss !== undefined, isOwn)
  })

test('only a migration in the same guest leads to its snapshot', async () => {
  const here = await (await open()).update(alter)
  const there = await (await open({ host: 101, connections: connect(5432) })).update(alter)
  assert.is(refuseLoss(here.loss).details.rule, 'moved-data')
  assert.is(refuseLoss(there.loss).details.rule, 'data-elsewhere')
  assert.match(refuseLoss(there.loss).message, /shop\.products in 101 db.*backup of 101 db/)
})

test('a migration in another guest is named before one in its own, which its snapshot would undo', async () => {
  const t = await open({ host: 101, connections: connect(5432) })
  const { versions } = t.site.changes
  versions.saveServers('guest/100', versions.serversOf('guest/101'))
  assert.is((await t.update(alter)).loss.elsewhere, '101 db')
})

test('a server that cannot be read, before or after the update, proves nothing', async () => {
  const down = await open()
  const stop = () => Object.assign(down, { isReadable: false })
  assert.equal((await down.update(stop)).unrecorded, ['sql'])
  const both = { services: ['shop', 'sql'] }
  assert.equal((await down.update(stop, both)).unrecorded, ['sql'])
  const end = () => Object.assign(down, { isDown: true })
  assert.equal((await down.update(end)).unrecorded, ['sql'])
  assert.equal((await down.update(end, both)).unrecorded, [])

  const locked = await open({ isReadable: false, applications: APPLICATIONS })
  const unlock = () => Object.assign(locked, { isReadable: true })
  assert.equal((await locked.update(unlock)).unrecorded, ['sql'])

  const late = await open({ isReadable: false, host: 101, connections: connect(5432) })
  const noteLate = () => Object.assign(late, { isReadable: true }).note([guests[1]])
  assert.equal((await late.update(noteLate)).unrecorded, ['sql in 101 db'])

  const silent = Object.assign(await open(), { unanswered: 'data-words' })
  assert.equal((await silent.update(alter)).unrecorded, ['shop'])

  const connections = [{ direction: 'to', address: '10.0.0.9', port: 3306 }]
  assert.equal((await (await open({ connections })).update(() => {})).unrecorded, [
    'the database server at 10.0.0.9',
  ])
})

test('a server in another guest that has never let Jarvis in counts if the settings name that guest', async () => {
  const t = await open({ host: 101, named: ['db'], isReadable: false })
  assert.equal((await t.update(() => {})).unrecorded, ['sql in 101 db'])
})

test('an empty database that is named like the user does not hide the real one', async () => {
  const t = await open({ named: ['postgres'], applications: APPLICATIONS })
  t.tables.postgres = {}
  await t.note()
  assert.is((await t.update(alter)).loss?.path, 'shop.products')
})

for (const migrate of [alter, convert])
  test(`a restore undoes "${migrate.name}", and a second try counts again`, async () => {
    const t = await open()
    const first = { earliest: t.now + 1, latest: t.now + 2, services: ['shop'], failing: ['shop'] }
    await t.update((tables) => migrate(tables) && t.note())
    t.tables = structuredClone(SEED)
    await t.note()
    assert.is((await inspectData(t.site, guests[0], first)).loss, undefined)
    assert.is((await t.update(migrate)).loss?.path, 'shop.products')
  })

const inspectRollback = (t) => inspectElsewhere(t.site, guests[0], t.now + 1)

test('a guest that does not answer holds back no rollback, but its database elsewhere does', async () => {
  const t = await open({ host: 101, connections: connect(5432) })
  t.unanswered = 'data-words'
  assert.equal(await inspectRollback(t), { loss: undefined, unread: [] })
  t.unanswered = 'data-tables'
  assert.equal((await inspectRollback(t)).unread, ['sql in 101 db'])
  t.unanswered = undefined
  alter(t.tables)
  const found = inspectRollback(t)
  t.now += hours(1)
  assert.is((await found).loss.elsewhere, '101 db')
})

test('a container in a guest that does not answer may use each server that its guest calls', async () => {
  const t = await open({ host: 101, networks: [['a']], connections: connect(5432) })
  t.unanswered = 'data-words'
  alter(t.tables)
  const found = inspectRollback(t)
  t.now += hours(1)
  assert.is((await found).loss?.elsewhere, '101 db')
})

test('the confirmation of a rollback takes the work of a working version for no migration', async () => {
  const t = await open({ host: 101, connections: connect(5432) })
  const at = t.now + 1
  t.now += hours(1)
  convert(t.tables)
  assert.equal(await warnOfDataElsewhere(t.site, guests[0], at, true), [])
  assert.match((await warnOfDataElsewhere(t.site, guests[0], at, false))[0], 'shop.products')
})

test('an unknown server holds back a rollback only if it lies outside the guest', async () => {
  for (const [address, unread] of [
    ['10.0.0.9', ['the database server at 10.0.0.9']],
    ['10.0.0.100', []],
    ['127.0.0.1', []],
    ['172.17.0.2', []],
  ]) {
    const t = await open({ connections: [{ direction: 'to', address, port: 3306 }] })
    assert.equal((await inspectRollback(t)).unread, unread, address)
  }
})

test('a file of code goes back unasked only if its tables are read and unchanged', async () => {
  const t = await open({ host: 101, connections: connect(5432) })
  const changes = [{ kind: 'files', earliest: t.now + 1, latest: t.now + 2 }]
  const request = { site: t.site, guest: { ref: guests[0] }, changes, service: { name: 'shop' } }
  const revert = async (path) =>
    (await requireDataOfProgram(request, [{ path, services: ['shop'] }])).warnings
  t.now += hours(1)
  assert.equal(await revert('/etc/shop/plugin.py'), [])
  t.isReadable = false
  assert.match((await revert('/etc/shop/plugin.py'))[0], 'done to the data of sql in 101 db')
  assert.equal(await revert('/etc/shop/shop.conf'), [])
  t.isReadable = true
  alter(t.tables)
  assert.match((await revert('/etc/shop/plugin.py').catch((e) => e)).message, 'has migrated')
})

test.run()
