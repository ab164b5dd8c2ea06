/** Files as people save and spell them: jarvis.yaml, environment files, runbooks, tokens and keys. */
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  createOwnRunbooks,
  readOwnRunbook,
} from '../../../../lib/assistant/runbooks/own-runbooks.ts'
import { loadConfig } from '../../../../lib/base/config/config.ts'
import { editConfigFile } from '../../../../lib/base/config/edit-file.ts'
import { keepLastValid, loadOrLastValid } from '../../../../lib/base/config/last-valid.ts'
import { amountOf, limits } from '../../../../lib/base/limits.ts'
import { createIdentity } from '../../../../lib/cluster/ssh/identity.ts'
import { createEnvironmentFiles } from '../../../../lib/workspaces/environments/files/environment-files.ts'
import { createFolder } from '../../../../lib/workspaces/environments/files/folder.ts'

const files = suite('files that people write')
let data = ''
files.before.each(() => {
  data = mkdtempSync(join(tmpdir(), 'jarvis-input-'))
  createEnvironmentFiles({ data }).list()
  put('ca.pem', '-----BEGIN CERTIFICATE-----\n')
  put('token', 'the-secret\n')
})
files.after.each(() => rmSync(data, { recursive: true, force: true }))

const put = (name: string, content: string | Buffer): string => {
  const path = join(data, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}
const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')
const at = (value: unknown, path: string) =>
  path.split('.').reduce((part, key) => part?.[key], value)

const GOOD = `cluster:
  ca: ca.pem
  nodes:
    - name: pve
      address: 127.0.0.50
  tokens:
    - id: watcher@pve!audit
      secretFile: token
      roles: [audit]
`
const load = (content: string | Buffer) => {
  put('jarvis.yaml', content)
  return loadConfig({ root: data, env: {} })
}
const refusal = (content: string | Buffer): string => {
  try {
    load(content)
  } catch (error) {
    return (error as Error).message
  }
  throw new Error(`it was taken: ${content}`)
}

files('jarvis.yml is a configuration, and does not start the demo', () => {
  const file = put('jarvis.yml', GOOD)
  const config = loadConfig({ root: data, env: {} })
  assert.equal([config.mode, config.file], ['real', file])
})

files('mistakes of an environment come by line, and name the unit or the comma', () => {
  const resolve = (text: string) => () => createEnvironmentFiles({ data }).resolve('a', text)
  assert.throws(
    resolve('lifetime: 30\nplatform:\n  memory: 2\n  disk: 512M'),
    /line 1: .* with its unit; line 3: .* 64 MiB; line 4: .* whole number of GiB/,
  )
  assert.throws(resolve('platform: { memory: 1,5G }'), /a comma ends a value/)
})

files('jarvis.yaml means the same however it was saved or copied', () => {
  const expected = load(GOOD)
  for (const content of [
    utf16(GOOD.replaceAll('\n', '\r\n')),
    utf16(GOOD).swap16(),
    `\ufeff# Grüße\n${GOOD}`,
    GOOD.replaceAll('\n', '\r'),
    `\`\`\`yaml\n${GOOD}\`\`\`\n`,
    GOOD.replaceAll(' ', '\u00a0'),
    GOOD.replaceAll('  ', '\u00a0 '),
    GOOD.replaceAll('  ', ' \u00a0'),
    GOOD.replace('[audit]', 'audit'),
    GOOD.replace('[audit]', '[Audit]'),
    `${GOOD}wake:\n  # port: 7\nllm:\n  claude:\nrepairs:\n  off:\n`,
  ])
    assert.equal(load(content), expected, String(content))
  put('token', utf16('the-secret\r\n'))
  put('ca.pem', utf16('  -----BEGIN CERTIFICATE-----  \r\n'))
  assert.equal(load(GOOD), expected)
})

const settings: [typed: string, path: string, value: unknown][] = [
  ['server:\n  https: yes', 'server.https', true],
  ['server:\n  port: "4001"', 'server.port', 4001],
  ['server:\n  hosts: a.home, b.home', 'server.hosts', ['a.home', 'b.home']],
  ['server:\n  serviceDomain: Env.Home', 'server.serviceDomain', 'env.home'],
  ['report:\n  at: 7:00', 'report.at', '07:00'],
  ['report:\n  at: 7.30', 'report.at', '07:30'],
  ['report:\n  at: Off', 'report.at', 'off'],
  ['wall:\n  night: 10pm – 6:30', 'wall.night', '22:00-06:30'],
  ['llm:\n  budget:\n    dayUsd: 1,5', 'llm.budget.dayUsd', 1.5],
  ['llm:\n  budget:\n    dayUsd: Off', 'llm.budget.dayUsd', undefined],
  ['llm:\n  local:\n    url: nas:8080', 'llm.local.url', 'http://nas:8080'],
  ['repairs: { off: all }', 'repairs.off', ['all']],
  ['repairs: { off: [restart-ct303] }', 'repairs.off', ['restart-ct303']],
  ['sessions:\n  idleHours: 2 days', 'sessions.idleHours', 48],
  ['projects:\n  cpuPercent: 10 %', 'projects.cpuPercent', 10],
  ['projects:\n  maxFiles: 1,000,000', 'projects.maxFiles', 1_000_000],
  ['safety:\n  runsIn: Node/Home', 'safety.runsIn', 'node/Home'],
  ['voice:\n  language: de_de', 'voice.language', 'de-DE'],
]
files('ordinary spellings of settings are taken', () => {
  for (const [typed, path, value] of settings)
    assert.equal(at(load(GOOD + typed), path), value, typed)
})

files('what has two meanings, or none, is refused with the cause', () => {
  for (const [typed, cause] of [
    ['llm:\n  budget:\n    dayUsd: 1,000', 'line 12: llm.budget.dayUsd: 1,000 can mean 1000 or 1;'],
    ['server:\n  viewers: "2.500"', '2.500 can mean 2500 or 2.5'],
    ['llm: { budget: { dayUsd: 1,5 } }', 'a comma ends a value inside { }'],
    ['llm:\n  budget:\n    dayUsd: no', 'expected US dollars, or "off"'],
    ['llm:\n  private:', 'llm.private: expected local or any'],
    ['llm:\n  private: lokal', 'did you mean local?'],
    ['keep:\n  eventsDays: 6M', '6M can mean minutes, months or MiB'],
    ['projects:\n  roots: /opt, /srv', 'can be one entry or several'],
    ['wake:\n\tport: 7', 'one mistake:\n  line 11: yaml: Tabs are not allowed'],
    ['x: \0', 'is not text'],
  ] as const)
    assert.match(refusal(GOOD + typed), cause, typed)
  const pasted = GOOD.replace('127.0.0.50', 'https://127.0.0.50:8006/#v1:0:18:4:::::::')
  assert.match(refusal(pasted), /one mistake:\n {2}line 5: yaml: .* needs quotes/)
})

files('24 nodes share one anchor, also by a merge key', () => {
  const nodes = Array.from(
    { length: 24 },
    (_, i) => `    - { <<: *node, name: n${i}, address: n${i} }\n`,
  )
  const text = `x-node: &node { ssh: { port: "2222" }, mac: 001122334455 }\n${GOOD}`
  const { cluster } = load(text.replace(/ {4}- name: pve\n.*\n/, nodes.join('')))
  const shared = cluster!.nodes.map(({ ssh, mac }) => `${ssh?.port} ${mac}`)
  assert.equal(shared, Array(24).fill('2222 00:11:22:33:44:55'))
})

files('a page changes such a file, and everything else keeps its meaning', () => {
  const text = `${GOOD.replace('secretFile: token', 'secret: 0123')}server:\n  https: yes\nllm:\n  # none yet\n`
  const file = put('jarvis.yaml', utf16(text.replaceAll('  ', '\u00a0 ')))
  editConfigFile(file, { 'llm.local.url': 'http://nas:8080', 'llm.cloud': undefined })
  const { cluster, server, llm } = loadConfig({ root: data, env: {} })
  assert.equal(
    [cluster?.tokens[0]?.secret, server.https, llm.local?.url],
    ['0123', true, 'http://nas:8080'],
  )
  assert.match(readFileSync(file, 'utf8'), '# none yet')
})

files('an SSH key is read with spaces around its lines, and in UTF-16', async () => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const pem = String(privateKey.export({ type: 'sec1', format: 'pem' }))
  const keysOf = (content: string | Buffer) =>
    createIdentity({ keyFile: put('key', content) }).publicKeys()
  const expected = await keysOf(pem)
  for (const content of [
    pem.replaceAll('\n', '  \n'),
    `\n${pem.replaceAll('\n', '\n\n  ')}`,
    utf16(pem),
  ])
    assert.equal(await keysOf(content), expected)
})

const environment = (content: string | Buffer) => {
  put('environments/x.yaml', content)
  return createEnvironmentFiles({ data }).read('x')
}
const firstMistake = (content: string | Buffer) => environment(content).mistakes[0]?.text ?? ''

files('ordinary spellings in environment files are taken', () => {
  const motd = (rest: string) => `provision:\n  files:\n    - path: /etc/motd\n      ${rest}`
  put('environments/files/motd.txt', utf16('Grüße'))
  for (const [typed, path, value] of [
    ['platform: { memory: 2G }', 'platform.memory', 2048],
    ['platform:\n  disk: 0,5 TB', 'platform.disk', 512],
    ['idle_stop: 30min', 'idle_stop', '30min'],
    ['extends: Base', 'parents', ['base']],
    ['network: { ipv4: DHCP }', 'network.ipv4', 'dhcp'],
    ['provision:\n  packages: git curl', 'provision.packages', ['git', 'curl']],
    ['on_start: [{ name: a, run: b, env: { V: 1.10 } }]', 'on_start.0.env.V', '1.10'],
    [motd('content: x\n      mode: 0644'), 'provision.files.0.mode', '0644'],
    [motd('from: motd.txt'), 'provision.files.0.content', 'Grüße'],
    [motd('content: |\n        \u00a0a:\u00a0b'), 'provision.files.0.content', '\u00a0a:\u00a0b\n'],
    [utf16(motd('content: Grüße €')), 'provision.files.0.content', 'Grüße €'],
  ] as const)
    assert.equal(at(environment(typed).environment, path), value, String(typed))
})

files('a file in another encoding is refused with its line, and never misread', () => {
  const latin1 = (text: string) => Buffer.from(text, 'latin1')
  const cause = (line: number) => `is not text in UTF-8 (line ${line}); save it as UTF-8`
  assert.match(refusal(latin1(`\r\n# Grüße\r\n${GOOD}`)), `jarvis.yaml ${cause(2)}`)
  assert.match(refusal(Buffer.from(GOOD, 'utf16le')), `jarvis.yaml ${cause(1)}`)
  assert.match(firstMistake(latin1('extends: base\n# Grüße')), cause(2))
  put('environments/files/old.txt', latin1('Grüße'))
  assert.match(firstMistake('provision: { files: [{ path: /a, from: old.txt }] }'), cause(1))
  for (const secret of [latin1('geheim-ü'), Buffer.from('geheim', 'utf16le')]) {
    put('token', secret)
    assert.match(refusal(GOOD), `token ${cause(1)}`)
    assert.not.match(refusal(GOOD), 'geheim')
  }
})

files('with a configuration in another encoding, the last valid one is used and says why', () => {
  const options = { root: data, env: {} }
  keepLastValid(load(GOOD), console)
  put('jarvis.yaml', Buffer.from(`# Grüße\n${GOOD}`, 'latin1'))
  assert.is(
    loadOrLastValid(options).fallback?.reason,
    'The file jarvis.yaml is not text in UTF-8 (line 1); save it as UTF-8.',
  )
})

files('a key without a value changes nothing; null and [] remove', () => {
  const packages = (typed: string) =>
    environment(`extends: dev-web\nprovision:\n  packages:${typed}`).environment?.provision.packages
      .length
  assert.equal(['\n    # - vim', ' null', ' ~', ' []', ' vim'].map(packages), [12, 0, 0, 0, 13])
})

files('every YAML file in the folder is read, or listed with its own mistake', () => {
  for (const name of [
    'shop.yml',
    'My-Blog.yaml',
    'base.yml',
    'my_app.yaml',
    'a.yaml.txt',
    '._b.yaml',
  ])
    put(`environments/${name}`, 'extends: base\n')
  put('environments/circle.yaml', 'claude: {mcp: {a: &a {b: *a}}}')
  put('environments/child.yaml', 'extends: link')
  symlinkSync('nowhere', join(data, 'environments/link.yaml'))
  mkdirSync(join(data, 'environments/folder.yaml'))
  const all = createEnvironmentFiles({ data })
  const told = all
    .list()
    .flatMap(({ name, mistakes: [first] }) => (first ? `${name}: ${first.text}` : []))
  const rename =
    'is not used; rename it with up to 40 letters, digits and hyphens, like my-blog.yaml'
  assert.equal(told, [
    `a.yaml.txt: ${rename}`,
    'base.yml: is not used, because another file is called base; rename one of them',
    'child: link does not exist, or is a broken link',
    'circle: *a stands inside of &a, so it would never end',
    'folder: is not a file',
    'link: does not exist, or is a broken link',
    `my_app.yaml: ${rename}`,
  ])
  assert.match(all.check('link', '').mistakes[0]?.text ?? '', 'broken link')
  all.rename('my_app.yaml', 'my-app').apply()
  for (const name of ['shop', 'my-blog', 'my-app'])
    assert.equal(all.resolve(name).parents, ['base'])
  all.write('shop', 'extends: scratch', { version: all.read('shop').version }).apply()
  assert.is(readFileSync(join(data, 'environments/shop.yml'), 'utf8'), 'extends: scratch\n')
})

files('a runbook takes the same spellings, and a bad one harms no other', () => {
  const text =
    'title: Grüße\nproblem: Guest.Stopped\noverWithin: 90s\nsteps:\n- tool: guest_start\n  args: { vmid: "303" }'
  put('runbooks/good.yml', utf16(text))
  put('runbooks/Old.yaml', text)
  symlinkSync('nowhere', join(data, 'runbooks/link.yaml'))
  const [old, good, link] = createOwnRunbooks(join(data, 'runbooks')).all()
  const { title, overWithinMs, fixedSteps } = good!.runbook!
  assert.equal([title, overWithinMs, fixedSteps[0]?.args], ['Grüße', 90_000, { vmid: 303 }])
  assert.is(readOwnRunbook('empty', '').mistakes[0]?.text, 'is missing')
  assert.match(old!.mistakes[0]!.text, 'is not used; rename it')
  assert.match(link!.mistakes[0]!.text, 'broken link')
})

files('each limit of a file is refused by its name', () => {
  put('environments/files/large.txt', 'x'.repeat(1_200_000))
  for (const [content, limit] of [
    [Buffer.alloc(10_000_000, '#'), 'an environment file or runbook is 200,000 characters'],
    ['#'.repeat(200_001), 'an environment file or runbook is 200,000 characters'],
    [
      'provision: { files: [{ path: /a, from: large.txt }] }',
      'a file included with from is 1,000,000 bytes',
    ],
    [`a: ${'['.repeat(70)}${']'.repeat(70)}`, 'nesting in YAML is 64 levels'],
    [`a: ${'['.repeat(5000)}${']'.repeat(5000)}`, 'nesting in YAML is 64 levels'],
    [`a: &a 1\nb: [${'*a,'.repeat(1001)}]`, 'aliases in a YAML file is 1,000'],
  ] as const)
    assert.match(firstMistake(content), `the limit for ${limit}`)
  const { mistakes } = environment(Array.from({ length: 4000 }, (_, i) => `k${i}: 1\n`).join(''))
  assert.is(mistakes.length, 51)
  assert.match(mistakes[50]!.text, 'has 3950 more mistakes')
})

files('a file is parsed again only when it has changed', () => {
  const open = createFolder(join(data, 'environments'))
  const first = open().read('base')!.value
  assert.is(open().read('base')!.value, first)
  put('environments/base.yaml', 'description: new')
  assert.equal(open().read('base')!.value?.own, { description: 'new' })
})

files('docs/reference/limits.md lists exactly the limits', () => {
  const text = readFileSync(
    join(import.meta.dirname ?? '.', '../../../../docs/reference/limits.md'),
    'utf8',
  )
  const rows = [...text.matchAll(/^\| (.+?) \| (\d.*?) \|/gm)].map(([, of, most]) => [of, most])
  assert.equal(
    rows,
    Object.values(limits).map((limit) => [limit.of, amountOf(limit)]),
  )
})

files.run()
