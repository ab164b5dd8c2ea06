/** Which paths a survey follows, and how it dates what it finds. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isPlainPath } from '../../../../lib/base/sanitize.ts'
import { compareSurveys, isLostFolder } from '../../../../lib/cluster/changes/services/compare.ts'
import {
  listMentions,
  parseNamedFiles,
} from '../../../../lib/cluster/changes/services/named-files.ts'
import { chooseRoots } from '../../../../lib/cluster/changes/services/roots.ts'
import { FIND_FILES } from '../../../../lib/cluster/changes/services/scripts.ts'
import { takeSurvey } from '../../../../lib/cluster/changes/services/survey.ts'
import { createInsideMemory } from '../../../../lib/cluster/inside/memory.ts'
import { findSubject } from '../../../../lib/incidents/diagnosis/errors/log-text.ts'

test('a path may have blanks and accents, and nothing that a script or a reader could mistake', () => {
  const good = ['/etc/küche.conf', '/srv/Plex Media Server/a (1).xml', '/srv/設定']
  const bad = [
    '/a /b',
    '/a/ b',
    '/a ',
    '/a|b',
    '/a*',
    '/a\nb',
    '/a"b',
    '/a/../b',
    '/a\u3164',
    '/a\\n',
  ]
  assert.equal([...good, ...bad].filter(isPlainPath), good)
})

test('the subject of an error is the whole path, without the words after it', () => {
  for (const [before, subject, after] of [
    ['unknown directive "lisen" in ', '/data/nginx/neue küche.conf:1', ''],
    ['open() "', '/srv/my sites/logs', '" failed (2: No such file or directory)'],
    ['cannot parse ', '/var/lib/Plex Media Server/Preferences.xml', ' at all'],
    ['', '/etc/shop', ' has no shop.conf'],
    ['', '/etc/shop/a.conf', ' includes b.conf'],
    ['in ', '/etc/shop.conf.d/a', ''],
    ['error in ', 'küche.yaml', ', line 3'],
  ])
    assert.is(findSubject(before + subject + after, 'bad-config'), subject)
})

test('on a second disk, the volumes beside a Compose file are followed, and media and shares are not', () => {
  const block = `compose "/mnt/data/proxy" "/mnt/data/proxy/compose.yaml"
mount "/mnt/data/proxy/data" "/data"
mount "/mnt/data/films" "/films"
mount "/mnt/nas/proxy" "/config"`
  const mounts = [
    ['/mnt/data', 'ext4'],
    ['/mnt/nas', 'nfs4'],
  ]
  const roots = chooseRoots(block, 'jc21/nginx-proxy-manager:2', mounts)
  assert.equal(
    roots.filter(({ isOfCompose }) => !isOfCompose).map(({ path }) => path),
    ['/mnt/data/proxy/data', '/mnt/data/proxy/data/nginx'],
  )
})

test('an edit stays before its start when a busy guest begins one script late', async () => {
  const edited = 1_800_000_000
  let now = edited + 300
  const run = async (script) => {
    if (script !== FIND_FILES) return `now ${now}\n81a4 0 0 9 ${edited} ${edited} /etc/a.conf\n`
    now += 8
    return `now ${now}\nservice container:a\nloaded ${new Date((edited + 1) * 1000).toISOString()}\n`
  }
  const { services, listed } = await takeSurvey([{ kind: 'container', name: 'a' }], [], {
    key: 'guest/100',
    run,
    now: () => now * 1000,
    copies: { isOn: () => false },
    own: { added: [], excluded: [] },
  })
  assert.is(services[0].loadedAt - listed.get('/etc/a.conf').changedAt, 1000)
})

test('a survey takes the time of the boot from the guest, if the guest can tell it', async () => {
  const findBoot = async (up) => {
    const survey = await takeSurvey([{ kind: 'container', name: 'a' }], [], {
      key: 'guest/100',
      run: async () => `now 1800000000\n${up}\nservice container:a\n`,
      now: () => 1_800_000_000_000,
      copies: { isOn: () => false },
      own: { added: [], excluded: [] },
    })
    return survey.bootedAt
  }
  assert.is(await findBoot('up 12'), 1_799_999_988_000)
  assert.is(await findBoot('up '), undefined)
})

test('an address that a boot has lost is missed until the guest has worked without it', () => {
  const memory = createInsideMemory()
  const look = (address, uptime) => {
    const inside = { at: 0, ports: [], bindings: [{ address, port: 80 }] }
    memory.learn('guest/100', inside, uptime)
    return inside.unboundPorts
  }
  const [four, six] = ['0'.repeat(8), '0'.repeat(32)]
  assert.equal(
    [look(four, 9000), look(six, 20), look(six, 80), look(six, 700), look(six, 1000)],
    [[], [80], [80], [80], []],
  )
})

test('a folder that root now owns counts as lost only for a container, in /tmp and after a boot', () => {
  const isLost = (kind, path, bootedAt) => {
    const services = [{ kind, name: 'films', roots: [{ scope: 'mode', path }], versions: {} }]
    const [before, now] = [1000, 0].map((uid) => ({
      at: 9,
      bootedAt,
      services,
      files: { [path]: { type: 'folder', uid, gid: uid, mode: '755' } },
    }))
    const [change] = compareSurveys({ before, now, since: 5, listed: new Map(), packageRuns: [] })
    return isLostFolder(change.items[0])
  }
  assert.ok(isLost('container', '/tmp/films', 7))
  assert.not.ok(isLost('container', '/tmp/films', 3))
  assert.not.ok(isLost('container', '/srv/films', 7))
  assert.not.ok(isLost('unit', '/tmp/films', 7))
})

test('a file of any name that an error names counts only if it is public, and its service cannot have written it', () => {
  const [worked, path] = [1_800_000_000, '/data/plugins/garden.rules']
  const toTime = (after: number): number => (worked + after) * 1000
  const log = [{ text: `bad line in ${path}.`, firstAt: toTime(20), lastAt: toTime(50) }]
  const find = ({
    owner = '0 644',
    uid = 900,
    written = 10,
    workedAt = toTime(0),
    above = ['755', '755', '755'],
  }) => {
    const services = [{ kind: 'unit', name: 'shop', uid, log, workedAt }]
    const times = `${worked + written} ${worked + 10} ${worked + 10}`
    const output = `now ${worked + 60}\nservice named:${path}\ntimes ${path} ${times}\nowner ${owner}\n${above.map((mode) => `above ${mode}\n`).join('')}`
    return parseNamedFiles(output, listMentions({ examined: { services } }), services, toTime(60))
  }
  assert.equal(find({}), [{ path, service: 'shop', how: 'unproved' }])
  for (const other of [
    { owner: '900 644' },
    { owner: '0 664' },
    { owner: '0 640' },
    { owner: '' },
    { above: ['700', '755', '755'] },
    { above: ['755', '750', '755'] },
    { above: ['755', '711', '755'] },
    { above: ['755', '755'] },
    { uid: 0 },
    { written: -10 },
    { written: 40 },
    { workedAt: toTime(30) },
  ])
    assert.equal(find(other), [], JSON.stringify(other))
})

test('a file that its service can write counts only with a name of code, and is new only among plugins', () => {
  const worked = 1_800_000_000
  const toTime = (after: number): number => (worked + after) * 1000
  const find = (name: string): string[] => {
    const path = `/var/www/blog/${name}`
    const log = [{ text: `Fatal error in ${path}:1`, firstAt: toTime(20), lastAt: toTime(50) }]
    const services = [{ kind: 'unit', name: 'php', uid: 33, log, workedAt: toTime(0) }]
    const times = `${worked + 10} ${worked + 10} ${worked + 10}`
    const above = 'above 755\n'.repeat(path.split('/').length - 1)
    const output = `now ${worked + 60}\nservice named:${path}\ntimes ${path} ${times}\nowner 33 644\n${above}`
    const mentions = listMentions({ examined: { services } })
    return parseNamedFiles(output, mentions, services, toTime(60)).map(({ how }) => how)
  }
  assert.equal(
    ['mu-plugins/gallery.php', 'lib/boot.php', 'cache/page.php', 'plugins/visits.csv'].map(find),
    [['added'], ['unproved'], [], []],
  )
})

test('the links of a folder that get new targets are one change, whatever their names', () => {
  const paths = ['/etc/shop/live/chain.cer', '/etc/shop/live/secret', '/etc/shop/other']
  const services = [{ name: 'shop', roots: [{ scope: 'whole', path: '/etc/shop' }], versions: {} }]
  const [before, now] = ['1', '2'].map((stamp) => ({
    at: 9,
    services,
    files: Object.fromEntries(
      paths.map((path) => [path, { type: 'link', stamp, id: path + stamp }]),
    ),
  }))
  const changes = compareSurveys({ before, now, since: 5, listed: new Map(), packageRuns: [] })
  assert.equal(
    changes.map(({ items }) => items.length),
    [2, 1],
  )
})

test.run()
