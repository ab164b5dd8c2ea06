/** Which lines of a file go back. The faults in test/apps/faults/edits/ play this with the errors of real programs. */

import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { countBesideMistake } from '../../../../lib/cluster/changes/passages/beside.ts'
import { compareVersions, takeBack } from '../../../../lib/cluster/changes/passages/passages.ts'
import { isSetting } from '../../../../lib/cluster/changes/passages/syntax.ts'
import { findFaulty } from '../../../../lib/incidents/diagnosis/suspects/faulty-passages.ts'
import { rateNaming } from '../../../../lib/incidents/diagnosis/suspects/naming.ts'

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
      'Type=a\nUser=a\nExecStart=a --config-dir /home/anna\n',
      'Nice=5\nType=a\nUser=a\nExecStart=a --config-dir /home/ana\n',
      "'/home/ana'",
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

/** Each case has the former text, the present text, and the line that the error names. */
type Case = [former: string, present: string, line: number]
const listCounted = (cases: Case[], isCounted: boolean): string[] =>
  cases
    .filter(([former, present, line]) => {
      const edition = compareVersions(Buffer.from(former), Buffer.from(present))
      return countBesideMistake(edition, line) > 0 === isCounted
    })
    .map(([, present]) => present)
const assertAsks = (...cases: Case[]): void => assert.equal(listCounted(cases, false), [])
const assertReverts = (...cases: Case[]): void => assert.equal(listCounted(cases, true), [])

const PROXY = 'reverse_proxy localhost:3000'
const OPEN = toSite(':80', PROXY)

test('a new block around a line that existed is a decision, wherever its typo is', () => {
  const wrapped = toSite(':80', 'handle /public/* {', '\treverse_prxy localhost:3000', '}')
  assert.ok(countBeside('/Caddyfile', OPEN, wrapped, '/Caddyfile:3: reverse_prxy') > 0)
  assertAsks(
    [OPEN, wrapped, 3],
    [OPEN, toSite(':80', 'handle /public/* {', `\t${PROXY}`, '\tencod gzip', '}'), 4],
    [OPEN, toSite(':80', 'handel /public/* {', `\t${PROXY}`, '}'), 2],
    [OPEN, toSite(':80', 'handel /public/* {', PROXY, '}'), 2],
    [OPEN, toSite(':80', 'handle /public/* {', `\t${PROXY}`), 2],
    ['Header set X 1\n', `<If "-R '10.0.0.0/8'">\n  Headr set X 1\n</If>\n`, 2],
    ['Header set X 1\n', `<Iff "-R '10.0.0.0/8'">\nHeader set X 1\n</Iff>\n`, 1],
    ['[all]\nname=a\npath=/srv\n', '[all]\nname=a\n[staff]\nbrowsabel=no\npath=/srv\n', 4],
  )
})

test('a line that has moved into another block is a decision', () => {
  const toBlocks = (inner: string, outer: string): string =>
    `server {\n  location /public {\n    gzip on;\n${inner}  }\n  listen 80;\n${outer}}\n`
  const former = toBlocks('', '  autoindex on;\n')
  assertAsks(
    [former, toBlocks('    autoindx on;\n', ''), 4],
    [former, toBlocks('    autoindex on\n', ''), 4],
  )
})

test('a removed line is a decision if the file stumbles over what it has left behind', () => {
  const [json, comma] = ['{\n  "a": 1,\n  "signups": true\n}\n', '{\n  "a": 1,\n}\n']
  assert.ok(countBeside('/c.json', json, comma, 'c.json: line 3') > 0)
  assertAsks(
    [json, comma, 3],
    ['{ "a": 1,\n  "signups": true }\n', '{ "a": 1,\n', 2],
    ['[\n  "a"\n  , "b"\n]\n', '[\n  , "b"\n]\n', 2],
    ['a: 1,\nsignups: true,\nb: 2\n', 'a: 1\nb: 2\n', 2],
    ['ExecStart=a \\\n  -b \\\n  --signups\nUser=a\n', 'ExecStart=a \\\n  -b \\\nUser=a\n', 3],
    ['a:\n  ports:\n    - 9000:9000\n  image: x\n', 'a:\n  ports:\n  image: x\n', 2],
    ['ports:\n- 9000:9000\nimage: x\n', 'ports:\nimage: x\n', 1],
    ['if (a) {\n  b;\n}\n', '  b;\n}\n', 2],
    ['port 1\nsignups on\nsize 2\n', 'port 1\n# signups on\nsize 2\n', 2],
  )
})

test('a second change in the mistyped line is a decision', () => {
  assertAsks(
    [OPEN, toSite(':80', 'reverse_prxy /public/* localhost:3000'), 2],
    ['ExecStart=a --port 80 --signups=on\n', 'ExecStart=a --prot 80 --signups=off\n', 1],
    ['signups: true\n', 'singups: false\n', 1],
    ['autoindex on;\n', 'autoindex off\n', 1],
    ['"signups": true,\n', '"signups": false\n', 1],
    ["$c['registration'] = true;\n", "$c['registration'] = false\n", 1],
    ['SIGNUPS=true\n', 'SINGUPS=false\n', 1],
    ['Environment=SIGNUPS=true\n', 'Enviroment=SIGNUPS=false\n', 1],
    ['signups=1\n', 'signps=0\n', 1],
    ['a:\n  b: 1\n  signups: 1\n', 'a:\n  b: 1\n signups: 0\n', 3],
    ['- 8080:80\n', '- 127.0.0.1:8080:8O\n', 1],
    ['ports: ["8080:80", "9000:9000"]\n', 'ports: ["8080:80"\n', 1],
    ['{"hosts": ["a", "b"]}\n', '{"hosts": ["a", ]}\n', 1],
  )
})

const toCases = (...pairs: [former: string, present: string][]): Case[] =>
  pairs.map(([former, present]) => [`${former}\n`, `${present}\n`, 1])

test('other words in a line with broken punctuation are a decision', () => {
  assertAsks(
    ...toCases(
      ['listen 80;', 'listen 127.0.0.1:80'],
      ['autoindex on; # list', 'autoindex off # list'],
      ['signups: true', 'signups:false'],
      ['"signups": true,', '"signups" false,'],
      ['SIGNUPS=true', 'SIGNUPS false'],
      ['signups = 1', 'signups == 0'],
      ['<signups>1</signups>', '<signups>0<signups>'],
      ['origins: "*",', 'origins: ""'],
      ['listen 80 default_server;', 'listen 80 # default_server;'],
      ['blocked: ["a"]', 'blocked: ["a", "b]'],
    ),
  )
})

test('a typo in a new value or in added words is a decision', () => {
  assertAsks(
    ...toCases(
      ['autoindex on;', 'autoindex of;'],
      ['signups: true', 'signups: flase'],
      ['signups: enabled', 'signups: disabld'],
      ['bind 0.0.0.0', 'bind 127.0.01'],
      ['bind 0.0.0.0', 'bind 192.168.1.500'],
      ['listen [::]:80;', 'listen [::1]:80;'],
      ['allow 10.0.0.0/8;', 'allow 10.0.0.0/244;'],
      ['allow 10.0.0.0/255.0.0.0;', 'allow 10.0.0.0/255.0.0.900;'],
      ['allow 2001:db8:1:2:3:4:5:10;', 'allow 2001:db8:1:2:3:4:5:2g;'],
      ['listen 8080;', 'listen 127.0.01;'],
      ['listen 8080;', 'listen localhots;'],
      ['max_signups: 100', 'max_signups: none'],
      ['signups = 1', 'signups = O'],
      ['listen 80;', 'listen 127.0.0.l:80;'],
      ['ExecStart=a', 'ExecStart=a --no-signups --prot 80'],
    ),
  )
})

test('one slip of the fingers is plain, and so is one other number', () => {
  assertReverts(
    ...toCases(
      ['autoindex on; # list', 'autoindex on # list'],
      ['autoindex on;', 'autoindex onn;'],
      ['listen 80;', 'listen 80;x'],
      ['signups: true', 'signups:true'],
      ['signups: true', 'signups: ture'],
      ['timeout: 30', 'timeuots: 30'],
      ['"signups": true,', '"signups" true,'],
      ['"signups": true,', "'signups': true"],
      ['SIGNUPS=true', 'SIGNUPS true'],
      ['image: miniflux:2.1.4', 'image: miniflux:3.0'],
    ),
  )
})

test('a typo is still plain in an old block, in a wholly new one, and in an indent', () => {
  const [a, c] = [toSite('a', 'tls internal', PROXY), toSite('c', 'tls internal', PROXY)]
  const yaml = 'text:\n  pantry:\n    name: a\n    initial: b\n'
  assertReverts(
    [OPEN, OPEN.replace('proxy', 'prxy'), 2],
    [OPEN, OPEN.replace('_', ' '), 2],
    [OPEN, toSite(':80', 'handle /x {', '\trspond a', '}', PROXY), 3],
    [a + c, a + toSite('b', 'tls internal', 'reverse_prxy nas:8001') + c, 7],
    [site('a'), site('a').replace('server {', 'servr {'), 1],
    [site('a'), site('a').replace('}\n', ''), 5],
    [site('a'), site('a').replace('  listen 80;\n', ''), 2],
    ['[a]\nx=1\n[c]\nx=1\n', '[a]\nx=1\n[b]\nwritabel=no\n[c]\nx=1\n', 4],
    [yaml, yaml.replace('    initial', '   initial'), 4],
    [yaml, yaml.replace('    initial', '  initial'), 4],
    [yaml, yaml.replace('    initial', '   icon: c\n    initial'), 4],
    [yaml, yaml.replace('    initial', '    tags: [c\n    initial'), 4],
    ['ports: ["8080:80"]\n', 'ports: ["8080:80"\n', 1],
    ['  "rpc-port": 9091,\n', '  "rpc-port": 9019,\n', 1],
    ['timeout: 30\n', 'timeuot: 30\n', 1],
    ['size = 30\n', 'size = 6O\n', 1],
    ['--log.level=info \\\n', '--log.levle=info \\\n', 1],
  )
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
