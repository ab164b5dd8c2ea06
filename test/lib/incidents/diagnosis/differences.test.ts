/** Which differences from the baseline become suspects, and which never do. */
import * as assert from 'uvu/assert'
import { hours } from '../../../../lib/base/clock.ts'
import { parseComparison } from '../../../../lib/cluster/changes/baseline/comparisons.ts'
import { joinDifferences } from '../../../../lib/incidents/diagnosis/suspects/differences.ts'
import {
  describeStateDifferences,
  isOfDocker,
  selectStateDifferences,
} from '../../../../lib/incidents/diagnosis/suspects/running-state.ts'
import { decideStep } from '../../../../lib/incidents/repairs/decide.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('differences from the baseline')

const NOW = hours(100)
const service = {
  kind: 'unit',
  name: 'shop.service',
  packages: ['shop'],
  libraries: [],
  roots: [{ scope: 'top', path: '/var/lib/shop' }],
  provedAt: hours(1),
}
const differ = (how, path, more = {}) => ({
  how,
  path,
  at: NOW,
  count: 1,
  lacking: 0,
  loadedBy: [],
  ...more,
})
const join = (differences, clues = {}, recorded = []) =>
  joinDifferences(recorded, { service, differences, error: '', log: '', ...clues }).map(
    ({ kind, subject, difference, naming, isOwn }) =>
      [kind, difference?.paths ?? subject, naming, isOwn ? 'own' : 'other'].join(' '),
  )

test('the error names a library by its link, and a module by its dots', () => {
  const library = differ('changed', '/usr/lib/libz.so.1.3')
  const module = differ('deleted', '/usr/lib/python3/yaml/reader.py')
  assert.equal(join([library, module], { error: '/lib/libz.so.1: file too short' }), [
    'difference /usr/lib/libz.so.1.3 2 own',
  ])
  assert.equal(join([library, module], { error: "No module named 'yaml.reader'" }), [
    'difference /usr/lib/python3/yaml/reader.py 2 own',
  ])
})

test('a file in a container is a suspect only for that container, which names it by its own path', () => {
  const lost = ['wiki', 'db'].map((name) =>
    differ('deleted', `/run/jarvis-containers/${name}/srv/index`),
  )
  const wiki = { ...service, kind: 'container', name: 'wiki' }
  assert.equal(join(lost, { service: wiki, error: 'cannot open /srv/index' }), [
    'difference /run/jarvis-containers/wiki/srv/index 2 own',
  ])
  assert.equal(join(lost, { failsInside: true, error: 'cannot open /srv/index' }), [])
})

test('the losses of a container go back together, because one alone would be undone as no help', () => {
  const [program, settings] = ['bin/wiki', 'etc/wiki'].map(
    (one) => `/run/jarvis-containers/wiki/${one}`,
  )
  const lost = [
    differ('deleted', program),
    differ('changed', settings, { hasShrunk: true, at: hours(99) }),
  ]
  assert.equal(join(lost, { service: { ...service, kind: 'container', name: 'wiki' } }), [
    `difference ${program},${settings} 0 own`,
  ])
})

test('code that only a backup has goes back if the log names it, and is no guess otherwise', () => {
  const lost = [differ('deleted', '/usr/local/share/jars.rb', { lacking: 1 })]
  const inquiry = { service, differences: lost, error: '', log: '', failsInside: true }
  const list = (more) =>
    joinDifferences([], { ...inquiry, isInBackup: () => true, ...more }).map((one) => one.canRevert)
  assert.equal([list({}), list({ log: 'cannot load /usr/local/share/jars.rb' })], [[], [true]])
})

test('a cut file that its service may have written is named only within the program, and only if it cannot be read', () => {
  const shop = { ...service, program: { places: { '/opt/shop': '' } } }
  const name = (path: string, kind: string, error = `${path}: unexpected end`) =>
    join([differ('changed', path, { hasShrunk: true, lacking: 1 })], {
      service: shop,
      flaw: { kind },
      error,
      failsInside: true,
    })
  assert.equal(name('/opt/shop/words.lex', 'other'), ['difference /opt/shop/words.lex 2 own'])
  assert.equal(name('/opt/shop/words.lex', 'other', 'it has ended'), [])
  assert.equal(name('/var/lib/shop/orders.json', 'other'), [])
  for (const kind of ['denied', 'damaged-data', 'missing-file'])
    assert.equal(name('/opt/shop/orders.json', kind), [], kind)
})

test('what is moved or closed in a volume is a suspect of its container, and a database names it by its end', () => {
  const db = { ...service, kind: 'container', name: 'db', volumes: ['/docker/db'] }
  const found = [differ('moved', '/docker/db/base/5'), differ('deleted', '/docker/db/empty')]
  const find = (error: string): string[] =>
    join(found, { service: db, error, isInStore: () => true })
  assert.equal(find('"base/5" is not valid'), ['difference /docker/db/base/5 2 own'])
  assert.equal(find('cannot open "base/5/1247"'), ['difference /docker/db/base/5 2 own'])
  assert.equal(find('"se/5" or "base/51"'), ['difference /docker/db/base/5 0 own'])
  assert.equal(join(found, { error: '"base/5" is not valid' }), [])
})

test("a user's renamed folder in a volume hides no loss, and is the service's own only if its log names it", () => {
  const roots = [{ scope: 'top', path: '/srv/web' }]
  const web = { ...service, kind: 'container', name: 'web', volumes: ['/srv/web'], roots }
  const renamed = differ('moved', '/srv/web/anna/Holiday', { movedTo: '/srv/web/anna/Italy' })
  const loss = differ('deleted', '/etc/shop.conf')
  assert.equal(join([renamed, loss], { service: web, error: 'exit 1', failsInside: true }), [
    'difference /srv/web/anna/Holiday 0 other',
    'difference /etc/shop.conf 0 other',
  ])
  assert.equal(join([renamed], { service: web }), [])
  assert.equal(join([renamed], { service: web, log: 'cannot open anna/Holiday/1.jpg' }), [
    'difference /srv/web/anna/Holiday 1 own',
  ])
  for (const one of [differ('moved', '/srv/web'), differ('closed', renamed.path)])
    assert.equal(join([one], { service: web }), [`difference ${one.path} 0 own`])
})

test('an empty disk is named only if it hides files of the service, of a package, or what the error names', () => {
  const cover = { kind: 'mount', isNew: true, text: '/mnt/backup', isCover: true }
  const isNamed = (one, clues = {}): boolean =>
    selectStateDifferences(
      { state: [one] },
      { diagnosis: { cause: 'crashed' }, paths: ['/opt/shop'], ...clues },
    ).length > 0
  assert.not.ok(isNamed(cover))
  assert.not.ok(isNamed(cover, { error: 'cannot open /mnt/backups/a, /srv/mnt/backup or /mnt' }))
  assert.ok(isNamed(cover, { error: 'cannot open "/mnt/backup/a b".' }))
  assert.ok(isNamed(cover, { error: 'there is nothing in /mnt/backup.' }))
  assert.ok(isNamed(cover, { paths: ['/mnt/backup/shop'] }))
  assert.ok(isNamed({ ...cover, hidesPackage: true }))
  assert.not.ok(isNamed({ ...cover, hidesPackage: true }, { diagnosis: { cause: 'blocked' } }))
})

test('a folder that has taken the accounts along is the suspect of any service, in place of its single files', () => {
  const single = { kind: 'files', subject: '/etc/crontab', how: 'deleted', canRevert: true }
  const state = [{ kind: 'user', text: 'bin 2', isNew: false }]
  assert.equal(join([differ('moved', '/etc')], { state, failsInside: true }, [single]), [
    'difference /etc 0 own',
  ])
})

test('noise, deleted data and what a start has proved are no suspects', () => {
  const noise = [
    differ('deleted', '/usr/share/doc/shop/README', { package: 'shop' }),
    differ('changed', '/etc/motd'),
    differ('deleted', '/var/lib/shop/wal/7', { lacking: 1 }),
    differ('deleted', '/usr/bin/shop-old', { package: 'shop', at: hours(0.5) }),
  ]
  assert.equal(join(noise, { failsInside: true, error: 'cannot lock /var/lib/shop/wal/7' }), [])
})

test('a library that an upgrade has replaced is a suspect only if the loader misses it', () => {
  const old = differ('deleted', '/usr/lib/libz.so.1.2', { lacking: 1, loadedBy: ['shop.service'] })
  assert.equal(join([old], { failsInside: true, error: 'out of memory' }), [])
  const error = 'libz.so.1: cannot open shared object file'
  assert.equal(join([old], { error }), ['difference /usr/lib/libz.so.1.2 2 own'])
})

test('an unrelated loss is a suspect only if the service fails by itself and nothing else has changed', () => {
  const loss = differ('changed', '/usr/share/lexer.js', { hasShrunk: true })
  const own = differ('closed', '/var/lib/shop/db')
  assert.equal(join([loss]), [])
  assert.equal(join([loss], { failsInside: true }), ['difference /usr/share/lexer.js 0 other'])
  assert.equal(join([loss, own], { failsInside: true }), ['difference /var/lib/shop/db 0 own'])
})

test('what was lost together goes back together', () => {
  const lost = ['a', 'b'].map((name) => differ('deleted', `/usr/lib/${name}`, { package: 'shop' }))
  assert.equal(join(lost), ['difference /usr/lib/a,/usr/lib/b 0 own'])
})

test('a recorded change stays unless it cannot go back, or is part of a moved folder', () => {
  const saved = { kind: 'files', subject: '/var/lib/shop/a.conf', naming: 0, isOwn: true }
  const deleted = differ('deleted', saved.subject)
  const moved = differ('moved', '/var/lib/shop', { movedTo: '/var/lib/old' })
  const listKinds = (one, canRevert) =>
    join([one], {}, [{ ...saved, canRevert }]).map((row) => row.split(' ')[0])
  assert.equal(listKinds(deleted, true), ['files'])
  assert.equal(listKinds(deleted, false), ['difference'])
  assert.equal(listKinds(moved, true), ['difference'])
})

test('a file beside the code is a suspect only if the error names it', () => {
  const rules = differ('changed', '/var/lib/shop/till.rules', { isBeside: true, hasShrunk: true })
  assert.equal(join([rules], { failsInside: true, log: 'reading till.rules' }), [])
  assert.equal(join([rules], { error: 'bad line in till.rules' }), [
    'difference /var/lib/shop/till.rules 2 own',
  ])
})

test('lost code stays a suspect although it has such a copy', () => {
  const routes = differ('deleted', '/var/lib/shop/routes.js', { isBeside: true })
  assert.equal(join([routes], { failsInside: true, error: "Cannot find module './routes'" }), [
    'difference /var/lib/shop/routes.js 0 own',
  ])
})

test('a lost account outranks the files that the error names, if the service has files of its number', () => {
  const state = [{ kind: 'user', isNew: false, text: 'shop 100' }]
  const rate = (uid) =>
    join([differ('changed', '/etc/passwd')], {
      state,
      survey: { files: { '/var/lib/shop/db': { uid } } },
    })
  assert.equal([rate(100), rate(0)], [['difference /etc/passwd 4 own'], []])
})

test('data that an update has moved is not moved back', () => {
  const update = { kind: 'image', subject: 'shop', naming: 0, isOwn: true, at: NOW, earliest: NOW }
  const moved = differ('moved', '/var/lib/shop/v1', { movedTo: '/var/lib/shop/v2' })
  assert.equal(join([moved], { failsInside: true }, [update]), ['image shop 0 own'])
  // A service that the updated one needs may use the same folder.
  assert.equal(join([moved], { failsInside: true, ofOthers: [update] }), [])
})

test('an innocent edit does not hide that a folder above its file was closed', () => {
  const edit = { kind: 'files', subject: '/etc/hosts', how: 'edited', naming: 0, canRevert: true }
  const flaw = { kind: 'denied', subject: '/etc/shop/shop.conf' }
  assert.equal(join([differ('closed', '/etc')], { flaw }, [edit]), [
    'files /etc/hosts 0 other',
    'difference /etc 3 own',
  ])
})

test('a program whose folder was moved is no removed version', () => {
  const removal = { kind: 'version', subject: 'shop', before: '4', changes: [2], naming: 0 }
  const recorded = [{ ...removal, isOwn: true, at: NOW, earliest: NOW }]
  const changes = [{ id: 2, kind: 'version', items: [{ places: ['/opt/shop'] }] }]
  const find = (path) =>
    join(
      [differ('moved', path, { movedTo: `${path}.old` })],
      { changes, flaw: { kind: 'missing-program' } },
      recorded,
    )
  assert.equal(find('/opt/shop'), ['difference /opt/shop 3 own'])
  assert.equal(find('/var/lib/shop'), ['version shop 0 own'])
})

test('a link to another revision and a new host name are suspects of a service that fails', () => {
  const link = differ('changed', '/snap/shop/current', { isLink: true })
  const name = differ('changed', '/etc/hostname')
  const state = [{ kind: 'host-name', text: 'missing-variable', isNew: true }]
  assert.equal(join([link, name]), [])
  assert.equal(join([link, name], { failsInside: true }), ['difference /snap/shop/current 0 other'])
  assert.equal(join([name], { failsInside: true, state }), ['difference /etc/hostname 0 other'])
  assert.equal(join([link, name], { state, error: 'node "missing-variable" is forbidden' }), [
    'difference /etc/hostname 2 own',
  ])
})

test('a new unit is named only together with the tunnel that has taken a route', () => {
  const select = (...lines) =>
    selectStateDifferences(
      {
        state: lines.map(([kind, text]) => ({ kind, text, isNew: true })),
        networks: ['10.88.3.4/16'],
      },
      { diagnosis: { cause: 'blocked' }, ports: [80], paths: [] },
    ).map(({ text }) => text)
  const [route, address] = [
    ['route', '10.88.0.0/17 dev wg0'],
    ['address', '192.168.100.1/24 wg0'],
  ]
  const [noise, tunnel] = ['quince.service', 'wg-quick@wg0.service'].map((one) => ['unit', one])
  assert.equal(select(route, address, noise, tunnel), [tunnel[1], route[1]])
  assert.equal(select(route, address, noise), [route[1]])
  assert.equal(select(['route', '10.88.0.0/17 via 10.88.0.9 dev eth0'], noise).length, 1)
  assert.equal(select(address, tunnel), [])
})

test('Docker is restarted for its own network, and the guest is rebooted for any other', () => {
  const decide = (text) => {
    const diagnosis = { reason: 'works-inside', cause: 'blocked', service: { kind: 'container' } }
    const [found] = selectStateDifferences(
      { state: [text], networks: [] },
      { diagnosis, ports: [] },
    )
    const outage = { checks: ['web'], diagnoses: [diagnosis], hasDrifted: true }
    outage.isOfDocker = isOfDocker(found)
    return ['application', 'docker', 'reboot'].filter(
      (step) => decideStep(step, { now: NOW, outage }).when === 'click',
    )
  }
  const lose = (kind, text) => decide({ kind, text, isNew: false })
  assert.equal(lose('address', '172.17.0.1/16 docker0'), ['docker', 'reboot'])
  assert.equal(lose('firewall', '-A DOCKER ! -i docker0 -o docker0 -j DROP'), ['docker', 'reboot'])
  assert.equal(lose('address', '10.88.3.4/16 eth0'), ['reboot'])
})

test('only the rules and routes that can cut the service off are named', () => {
  const state = [
    ['firewall', '-A f2b -s 203.0.113.9/32 -j DROP'],
    ['firewall', '-A INPUT -p tcp --dport 25 -j DROP'],
    ['firewall', '-A DOCKER-ISOLATION-STAGE-2 -o br-3f2a9c1d7e55 -j DROP'],
    ['firewall', '-A DOCKER ! -i br-3f2a9c1d7e55 -o br-3f2a9c1d7e55 -j DROP'],
    ['route', 'blackhole 198.51.100.0/24'],
    ['route', 'prohibit 10.88.0.0/17'],
    ['rule', 'from all sport 80 prohibit'],
    ['mount', '/mnt/films'],
  ].map(([kind, text]) => ({ kind, text, isNew: true }))
  const select = (diagnosis) =>
    selectStateDifferences(
      { state, networks: ['10.88.3.4/16'] },
      { diagnosis, ports: [80], paths: ['/var/lib/shop'] },
    )
  assert.is(
    describeStateDifferences(select({ cause: 'blocked' })),
    'Unlike when it worked, the route "prohibit 10.88.0.0/17" is new and the routing rule "from all sport 80 prohibit" is new.',
  )
  assert.equal(select({ cause: 'crashed', flaw: { kind: 'bad-config' } }), [])
  assert.equal(select({ cause: 'stopped' }), [])
})

test('a lost address is named before its link, and no needed service is restarted for it', () => {
  const state = [
    { kind: 'loose-link', text: 'eth0', isNew: true },
    { kind: 'address', text: '10.88.3.4/16 eth0', isNew: false },
  ]
  const diagnosis = { reason: 'fails-inside', cause: 'unknown', doubtfulNeed: {} }
  assert.equal(selectStateDifferences({ state }, { diagnosis }), [state[1]])
  const outage = { checks: ['web'], diagnoses: [diagnosis], hasDrifted: true }
  assert.is(decideStep('need', { now: NOW, outage, hasRepairFailed: true }).when, 'never')
})

test('a running state that has drifted offers the reboot, but never runs it unasked', () => {
  const diagnoses = [{ reason: 'works-inside', cause: 'blocked' }]
  const decide = (hasDrifted) =>
    decideStep('reboot', {
      now: NOW,
      outage: { checks: ['web'], diagnoses, mayReboot: true, since: 0, hasDrifted },
    }).when
  assert.equal([decide(false), decide(true)], ['never', 'click'])
})

test('a container has left its network only if both still exist, and it has not got other aliases or another network', () => {
  const output = `gone joined db shop --alias=db
gone joined old
gone joined old shop
gone joined web shop --alias=0a1b
new joined web shop --alias=2c3d
new joined fresh
gone joined cache shop
new joined cache host
gone joined mail post
gone joined - post
compared
end
`
  const { state } = parseComparison(output, 0, NOW)
  assert.is(
    describeStateDifferences(state),
    'Unlike when it worked, the container db has left the network shop.',
  )
})

test('a file that the service has neither loaded nor named explains no damaged data, and is only a guess for a denial', () => {
  const tool = differ('deleted', '/usr/bin/shop-benchmark', { package: 'shop' })
  const find = (kind: string, one = tool) =>
    join([one], { flaw: { kind }, failsInside: true, hasReadItsData: kind === 'damaged-data' })
  assert.equal([find('damaged-data'), find('denied')], [[], [`difference ${tool.path} 0 other`]])
  assert.equal(find('other'), [`difference ${tool.path} 0 own`])
  assert.equal(find('damaged-data', { ...tool, loadedBy: [service.name] }), find('other'))
})

test('the content of a file is not why it may not be read', () => {
  const path = '/etc/shop/Shopfile'
  const clues = { flaw: { kind: 'denied', subject: path }, error: `open ${path}: denied` }
  assert.equal(join([differ('changed', path), differ('closed', '/etc/shop')], clues), [
    'difference /etc/shop 3 own',
  ])
  assert.equal(join([differ('changed', path, { isClosed: true })], clues), [
    `difference ${path} 3 own`,
  ])
})

test('an edit that the record has found harmless is no suspect of the baseline either', () => {
  const path = '/etc/shop/Shopfile'
  const items = [{ path, how: 'edited', before: { id: 'a' } }]
  const find = (latest: number) =>
    join([differ('changed', path)], {
      error: `cannot use ${path}`,
      copies: { has: () => true },
      changes: [{ kind: 'files', latest, services: [service.name], items }],
    })
  assert.equal([find(NOW), find(NOW - hours(1))], [[], [`difference ${path} 2 own`]])
})

test('a folder that has left the data of a service is its suspect, but one that has moved within is not', () => {
  const isInData = ({ path }): boolean => path.startsWith('/home/shop/')
  const find = (movedTo: string) =>
    join([differ('moved', '/home/shop/keys', { movedTo })], { isInData })
  assert.equal(
    [find('/srv/keys'), find('/home/shop/old')],
    [['difference /home/shop/keys 0 own'], []],
  )
})

test.run()
