/** Which lines of a file go back. The faults in test/apps/faults/edits/ play this with the errors of real programs. */

import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { countBesideMistake } from '../../../lib/changes/passages/beside.ts'
import { compareVersions, takeBack } from '../../../lib/changes/passages/passages.ts'
import { isSetting } from '../../../lib/changes/passages/syntax.ts'
import { findFaulty } from '../../../lib/outages/suspects/faulty-passages.ts'
import { rateNaming } from '../../../lib/outages/suspects/naming.ts'

const test = suite('passages')

const revert = (path, former, present, error, more = {}) => {
  const edition = compareVersions(Buffer.from(former), Buffer.from(present))
  const faulty = findFaulty(path, edition, { error, flaw: { kind: 'bad-config' }, ...more })
  return faulty && takeBack(edition, faulty.passages).join('\n')
}
const site = (name, rule = 'root /srv;') =>
  `server {\n  listen 80;\n  server_name ${name};\n  ${rule}\n}\n`

test('a new block goes whole, so that it is not left without its mistyped rule', () => {
  const [a, b, c, z] = [site('a'), site('b', 'auht_basic on;'), site('c'), site('z')]
  assert.is(revert('/n.conf', a + z, a + b + c + z, '"auht_basic" in /n.conf:9'), a + c + z)
})

test('a changed line gets its former form, beside a good change', () => {
  assert.is(
    revert('/r.conf', 'port 1\nlevel info\n', 'port 2\nlevle warn\nsize 3\n', 'at line 2'),
    'port 2\nlevel info\nsize 3\n',
  )
})

test('a new section goes with its settings and its comment', () => {
  const [old, bad, good] = ['[a]\nx=1\n', '# Films\n[b]\nx=2\nwritabel=no\n', '# Music\n[c]\nx=3\n']
  assert.is(revert('/s.ini', old, old + bad + good, "unknown 'writabel'"), old + good)
})

test('broken syntax outranks the line of the error, also twice in one file', () => {
  assert.is(revert('/a.yaml', 'a: 1\n', 'a: 1\nb: [1\nc: 2\n', 'line 3'), 'a: 1\nc: 2\n')
  assert.is(revert('/a.yaml', 'a: 1\n', 'a: 1\nb: x: y\nc: 2\nd: [\n', 'line 3'), 'a: 1\nc: 2\n')
  const [a, open, c] = [site('a'), site('b').replace('}\n', ''), site('c')]
  assert.is(revert('/n.conf', a, a + open + c, 'unexpected end of file in /n.conf:15'), a + c)
})

test('passages that depend on each other go together', () => {
  assert.is(
    revert('/n.conf', 'a 1\nb 2\nc 3\n', 'gruop {\na 1\n}\nb 2\nc 4\n', '"gruop"'),
    'a 1\nb 2\nc 4\n',
  )
  const json = (value) => JSON.stringify(value, null, 2)
  assert.is(
    revert('/a.json', json({ aa: 1, bb: 1 }), json({ aa: 2, bb: 1, colr: 1 }), '"colr"'),
    json({ aa: 2, bb: 1 }),
  )
})

test('a port that has closed points to its line, and the lines of another file point to nothing', () => {
  const versions = ['/a.conf', 'port 9091\nsize 1\n', 'port 9019\nsize 2\n']
  assert.is(
    revert(...versions, '', { flaw: undefined, closedPorts: [9091] }),
    'port 9091\nsize 2\n',
  )
  assert.is(revert(...versions, 'main.py, line 2', { flaw: { kind: 'other' } }), undefined)
})

test('the lines around the decisive line count too', () => {
  const around = "Error: Cannot find module 'my-store'"
  assert.is(
    revert('/s.js', 'a: 1\n', 'a: 1\nb: my-store\nc: 2\n', 'Error loading', { around }),
    'a: 1\nc: 2\n',
  )
  const clues = {
    error: 'read /main.conf failed',
    around: '/ads.conf:1: error: syntax error',
    survey: { files: {} },
  }
  assert.is(rateNaming({ path: '/ads.conf', how: 'unproved' }, clues), 2)
  assert.is(revert('/ads.conf', '', 'zone a\nzone b\n', clues.error, clues), '')
})

test('an error may spell the name of a setting as several words, as Redis 8 does', () => {
  const error = 'Failed opening Unix socket: bind: Permission denied'
  assert.is(
    revert('/r.conf', 'port 1\n', 'unixsocket /run/r.sock\nport 1\nmaxmemory 9\n', error),
    'port 1\nmaxmemory 9\n',
  )
})

test('the file that has brought a path outranks a namesake of the file at that path', () => {
  const subject = '/home/owner/torrent/settings.json'
  const clues = {
    error: `Couldn't read '${subject}': Permission denied (13)`,
    flaw: { kind: 'denied', subject },
    survey: { files: {} },
    copies: { read: (id) => id },
  }
  const rate = (path, was, is) =>
    rateNaming({ path, how: 'edited', before: { id: was }, after: { id: is } }, clues)
  assert.ok(
    rate('/a.service', 'daemon', 'daemon --config-dir /home/owner/torrent') >
      rate('/etc/settings.json', 'limit 1', 'limit 2'),
  )
})

test('an address, or the name of a setting with a new value, points to its line', () => {
  const error = 'listen tcp: address tcp://0.0.0.0:8384: too many colons'
  assert.is(
    revert('/a.xml', '<gui>0.0.0.0:8384\n<size>1\n', '<gui>tcp://0.0.0.0:8384\n<size>2\n', error),
    '<gui>0.0.0.0:8384\n<size>2\n',
  )
  assert.is(
    revert(
      '/a.conf',
      'start_servers = 2\nsize = 1\n',
      'start_servers = 8\nsize = 2\n',
      'start_servers(8) is too high',
    ),
    'start_servers = 2\nsize = 2\n',
  )
})

const countBeside = (path: string, former: string, present: string, error: string): number => {
  const compare = (text: string) => compareVersions(Buffer.from(text), Buffer.from(present))
  const edition = compare(former)
  const faulty = findFaulty(path, edition, { error, flaw: { kind: 'bad-config' } })
  const reverted = takeBack(edition, faulty?.passages ?? edition.passages).join('\n')
  return countBesideMistake(compare(reverted), faulty?.line)
}
const toSite = (name: string, ...lines: string[]): string =>
  `${name} {\n${lines.map((line) => `\t${line}\n`).join('')}}\n`
const SITES = `{\n\tdebug\n}\n${toSite('a', 'tls internal', 'respond 403')}${toSite('b', 'tls internal', 'file_server')}`
const JOBS = "jobs:\n  - name: a\n    configs:\n      - targets: ['a']\n"

test('a plain typo takes nothing else back', () => {
  for (const [path, former, present, error] of [
    ['/a.conf', 'port 1\n', 'prot 1\n', ''],
    ['/a.conf', 'port 1\nsize 2\n', 'port 1\n', ''],
    ['/a.js', 'a: 1,\nb: 2\n', 'a: 1\nb: 2\n', ''],
    ['/a.yaml', 'a:\n  b: 1\n  c: 2\n', 'a:\n   b: 1\n c: 2\n', ''],
    ['/a.json', '{\n  "aa": 1\n}', '{\n  "aa": 1,\n  "colr": 1\n}', '"colr"'],
    ['/a.cnf', '', '[mysqld]\nmax_conections=5\n', "unknown variable 'max_conections'"],
    [
      '/a.conf',
      '',
      '[Service]\nExecStart=\nExecStart=a --keep-for=1y\n',
      "a.service: flag '--keep-for'",
    ],
    [
      '/a.service',
      'Type=a\nUser=a\nExecStart=a\n',
      'Nice=5\nType=a\nUser=a\nExecStart=a -b --config-dir /home/a\n',
      "'/home/a'",
    ],
    ['/Caddyfile', SITES, SITES + toSite('c', 'tls internal', 'rspond a'), '/Caddyfile:14'],
    ['/a.yaml', JOBS, `${JOBS}  - name: b\n    configs:\n      - targets: ['b]\n`, 'line 9'],
  ])
    assert.is(countBeside(path, former, present, error), 0, present)
})

test('a setting beside the typo is counted, whatever its words', () => {
  const inSite = (...lines: string[]): string => SITES.replace('\tfile_server', lines.join('\n'))
  const nested = ['\tfile_server', '\thandle /x {', '\t\ttls internal', '\t\trspond a', '\t}']
  for (const [path, former, present, error] of [
    ['/Caddyfile', SITES, SITES + toSite('c', 'respond 403', 'rspond a'), '/Caddyfile:14'],
    ['/Caddyfile', SITES, inSite(...nested), '/Caddyfile:13'],
    ['/Caddyfile', SITES, `${SITES}c {\n\tabort\n`, '/Caddyfile:13'],
    ['/n.conf', 'a 1;\n', 'a 1;\nlocaton /x {\n  return 403;\n}\n', '"locaton" in /n.conf:2'],
    ['/a.cnf', '', '[mysqld]\nskip-networking\nmax_conections=5\n', "'max_conections'"],
    ['/a.conf', 'port 1\n', 'skip-networking\nmax_conections 5\n', "'max_conections'"],
    ['/a.conf', 'port 1\n', 'max_conections 5\n', "'max_conections'"],
    ['/Caddyfile', toSite('a', 'respond a'), '}\n', ''],
  ])
    assert.ok(countBeside(path, former, present, error) > 0, present)
})

test('all passages together lead back to the former settings, byte for byte', () => {
  const line = fc.constantFrom(
    'a {',
    '  b 1',
    '  b 2\r',
    '}',
    '',
    '# c',
    '[d]',
    'caf\xe9 1',
    '- e:',
    'f \\',
  )
  const text = fc.array(line, { maxLength: 25, size: 'max' })
  const toBytes = (lines) => Buffer.from(lines.join('\n'), 'latin1')
  fc.assert(
    fc.property(text, text, (former, present) => {
      const edition = compareVersions(toBytes(former), toBytes(present))
      assert.equal(takeBack(edition, edition.passages).filter(isSetting), former.filter(isSetting))
    }),
    { seed: 1, numRuns: 500 },
  )
})

test.run()
