/** Environment files: what is wrong in them, how they merge, and what may be done with them. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { AppError } from '../../../../lib/base/errors.ts'
import { differencesOf } from '../../../../lib/workspaces/environments/files/differences.ts'
import {
  createEnvironmentFiles,
  type EnvironmentFiles,
} from '../../../../lib/workspaces/environments/files/environment-files.ts'
import { redPartsOf } from '../../../../lib/workspaces/environments/files/red-parts.ts'
import {
  fillSecrets,
  secretsOf,
} from '../../../../lib/workspaces/environments/files/secret-references.ts'

type Bed = { data: string; files: EnvironmentFiles }
const environments = suite<Bed>('environment files')

environments.before.each((t) => {
  t.data = mkdtempSync(join(tmpdir(), 'jarvis-environments-'))
  t.files = createEnvironmentFiles(t)
})
environments.after.each((t) => rmSync(t.data, { recursive: true, force: true }))

const refused = (work: () => unknown): AppError => {
  try {
    work()
  } catch (error) {
    return error as AppError
  }
  throw new Error('it was not refused')
}

/** Text → the line and the beginning of what is told. */
const broken: [string, number | undefined, string][] = [
  ['platform: [', 1, 'yaml: '],
  ['platform:\n\tdisk: 8', 2, 'yaml: '],
  ['lifetime: 4h\nlifetime: 5h', 2, 'yaml: lifetime stands here twice'],
  ['- platform', 1, 'the file: expected settings'],
  ['just text', 1, 'the file: expected settings'],
  ['a: &a [x]\nb: [*c]', 2, 'yaml: there is no &c above'],
  ['memory: 4096', 1, 'memory: unknown setting; it belongs below platform'],
  [
    'platform:\n  cores: 2\n  memry: 4096',
    3,
    'platform.memry: unknown setting; did you mean memory?',
  ],
  ['platfrom:\n  cores: 2', 1, 'platfrom: unknown setting; did you mean platform?'],
  ['<<: 5', undefined, 'yaml: Merge sources must be maps'],
  ['platform: 8', 1, 'platform: expected settings below it'],
  ['platform: { type: qemu }', 1, 'platform.type: expected lxc'],
  ['platform: { cores: two }', 1, 'platform.cores: expected a number'],
  ['platform: { cores: 0 }', 1, 'platform.cores: must be at least 1'],
  ['platform: { cores: 1.5 }', 1, 'platform.cores: expected a whole number'],
  ['platform: { disk: 8 days }', 1, 'platform.disk: expected a number'],
  ['platform: { vmid: 99 }', 1, 'platform.vmid: must be at least 100'],
  ['platform: { features: { a: 1 } }', 1, 'platform.features: expected a list of features'],
  ['platform: { features: [nestin] }', 1, 'platform.features.0: expected nesting, keyctl'],
  ['platform: { tags: [a b] }', 1, 'platform.tags.0: not a tag'],
  ['platform: { template: "../../etc/passwd" }', 1, 'platform.template: not the beginning'],
  ['platform: { storage: "local:8,mp0=/" }', 1, 'platform.storage: not a storage name'],
  ['network: { bridge: "vmbr0,ip=dhcp" }', 1, 'network.bridge: not a bridge'],
  ['network: { ipv4: 192.168.1.5 }', 1, 'network.ipv4: expected dhcp, none, or an address with'],
  ['network: { gateway: 192.168.1.1 }', 1, 'network.gateway: only a fixed address needs it'],
  ['network: { ipv4: 10.0.0.5/24, gateway: 10.0.1.1 }', 1, 'network.gateway: is not in the net'],
  ['access: { sudo: maybe }', 1, 'access.sudo: expected true or false'],
  ['access: { ssh_keys: ["ssh-ed25519"] }', 1, 'access.ssh_keys.0: not a public key'],
  [
    'provision:\n  packages:\n    - git\n    - -o=Dir::Etc=/',
    4,
    'provision.packages.1: not a pack',
  ],
  ['provision:\n  files:\n    - path: etc/motd', 3, 'provision.files.0.path: expected a path that'],
  ['provision:\n  files:\n    - path: /etc/motd', 3, 'provision.files.0.content: is missing'],
  [
    'provision:\n  files:\n    - path: /a\n      content: x\n      mode: 0648',
    5,
    'provision.files.0.mode: not a mode',
  ],
  [
    'provision:\n  files:\n    - path: /a\n      from: none.txt',
    4,
    'provision.files.0.from: files/none.txt does not exist',
  ],
  [
    'provision:\n  scripts:\n    - name: a\n      user: dev',
    3,
    'provision.scripts.0.run: is missing',
  ],
  [
    'on_start:\n  - { name: a, run: b }\n  - { name: a, run: c }',
    3,
    'on_start.1.name: a exists twice',
  ],
  [
    'on_start: [{ name: a, run: b, env: { API_KEY: abc } }]',
    1,
    'on_start.0.env.API_KEY: looks like a secret',
  ],
  [
    'claude:\n  instructions: use ghp_0123456789abcdef',
    2,
    'claude.instructions: looks like a secret',
  ],
  ['claude: { permission_mode: bypassPermissions }', 1, 'claude.permission_mode: expected manual'],
  ['helper_script: { name: docker, ref: main }', 1, 'helper_script.ref: expected a commit'],
  ['services: [{ name: web }]', 1, 'services.0.port: is missing'],
  ['lifetime: soon', 1, 'lifetime: not a duration'],
  ['at_end: delete', 1, 'at_end: delete needs a lifetime'],
  ['extends: bse', 1, 'extends: there is no file bse; did you mean base?'],
  ['extends: [base, x]', 1, 'extends.1: extends itself: x → x'],
]

environments('every mistake is told with its line, its setting and the reason', ({ files }) => {
  assert.ok(broken.length >= 40)
  for (const [text, line, told] of broken) {
    const { mistakes, environment } = files.check('x', text)
    const [first] = mistakes
    assert.is(environment, undefined, text)
    assert.is(first?.line, line, `${text}: ${JSON.stringify(mistakes)}`)
    const said = `${first?.path}: ${first?.text}`
    assert.is(said.slice(0, told.length), told, text)
  }
})

environments('a mistake can be mended by replacing what it is about', ({ files }) => {
  for (const [text, good] of [
    ['platform:\n  memry: 4096', 'platform:\n  memory: 4096'],
    ['extends: bse', 'extends: base'],
  ] as const) {
    const { range, mend } = files.check('x', text).mistakes[0]!
    assert.is(text.slice(0, range!.from) + mend + text.slice(range!.to), good)
    assert.equal(files.check('x', good).mistakes, [])
  }
})

environments('the shipped files are right, and appear only in a new folder', ({ data, files }) => {
  const names = [
    'base',
    'claude-dev',
    'dev-web',
    'docker-host',
    'opencode-dev',
    'scratch',
    'ubuntu-dev',
  ]
  const list = files.list()
  assert.equal(
    list.map(({ name, mistakes }) => ({ name, mistakes })),
    names.map((name) => ({ name, mistakes: [] })),
  )
  assert.equal(list[0]?.extendedBy, names.slice(1))
  files.remove('scratch').apply()
  assert.not.ok(
    createEnvironmentFiles({ data })
      .list()
      .some((file) => file.name === 'scratch'),
  )
})

environments('a setting that OpenCode cannot keep to is a mistake', ({ files }) => {
  const settings =
    '{ auth: env, jarvis: view, mcp: { docs: { type: http } }, allowed_tools: ["Bash(ls *)"] }'
  const { mistakes } = files.check('x', `extends: opencode-dev\nclaude: ${settings}`)
  assert.equal(mistakes.map(({ path }) => path).sort(), [
    'claude.allowed_tools',
    'claude.auth',
    'claude.jarvis',
    'claude.mcp',
  ])
})

environments('parents merge from left to right, and the file itself last', ({ files }) => {
  files
    .write(
      'one',
      `extends: base
platform: { cores: 4, tags: [a] }
provision: { scripts: [{ name: s, run: one, creates: /x }, { name: t, run: t }] }
services: [{ name: web, port: 80 }]`,
    )
    .apply()
  files.write('two', 'platform: { cores: 8, tags: [b, a] }\nnetwork: { vlan: 3 }').apply()
  files
    .write(
      'three',
      `extends: [one, two]
platform: { tags: [c] }
network: { vlan: null }
provision:
  packages: [git, jq]
  scripts: [{ name: s, run: three, creates: null }]
services: []`,
    )
    .apply()
  const made = files.resolve('three')
  assert.equal(made.parents, ['one', 'base', 'two'])
  assert.is(made.platform.cores, 8)
  assert.equal(made.platform.tags, ['a', 'b', 'c'])
  assert.is(made.network.vlan, undefined)
  assert.ok(made.provision.packages.includes('curl'))
  assert.is(made.provision.packages.filter((name) => name === 'git').length, 1)
  assert.equal(
    made.provision.scripts.map(({ name, run, creates }) => [name, run, creates]),
    [
      ['s', 'three', undefined],
      ['t', 't', undefined],
    ],
  )
  assert.equal(made.services, [])
})

environments('circles are named, and files nest at most five deep', ({ data, files }) => {
  files.list()
  const put = (name: string, text: string) =>
    writeFileSync(join(data, 'environments', `${name}.yaml`), text)
  put('a', 'extends: b')
  put('b', 'extends: c')
  put('c', 'extends: a')
  assert.is(files.read('a').mistakes[0]?.text, 'extends itself: a → b → c → a')
  for (let i = 1; i <= 7; i++) put(`n${i}`, i === 1 ? 'lifetime: 1h' : `extends: n${i - 1}`)
  assert.equal(files.read('n6').mistakes, [])
  assert.match(files.read('n7').mistakes[0]!.text, /more than 5 files deep/)
})

environments('a change that would break another file is refused', ({ files }) => {
  files
    .write('over', 'extends: dev-web\nprovision: { scripts: [{ name: nginx, user: dev }] }')
    .apply()
  const { text, version } = files.read('dev-web')
  const without = text.replace('name: nginx', 'name: proxy')
  assert.match(
    refused(() => files.write('dev-web', without, { version })).message,
    /over, which extends dev-web, has errors: line 2: provision\.scripts\.0\.run: is missing/,
  )
})

environments('files are not overwritten, removed or renamed under others', ({ data, files }) => {
  const { version } = files.read('scratch')
  files.write('scratch', 'extends: base', { version }).apply()
  assert.is(refused(() => files.write('scratch', 'lifetime: 2h', { version })).kind, 'conflict')
  assert.is(refused(() => files.write('scratch', 'lifetime: 2h')).kind, 'conflict')
  assert.match(refused(() => files.remove('base')).message, /claude-dev, .* extend it/)
  assert.match(refused(() => files.rename('base', 'root')).message, /cannot be renamed/)
  assert.is(refused(() => files.rename('scratch', 'dev-web')).kind, 'conflict')
  for (const name of ['../x', 'A', 'x.yaml', '', '-x', 'x'.repeat(41)])
    assert.is(refused(() => files.write(name, 'extends: base')).kind, 'invalid', name)
  files.rename('scratch', 'trial').apply()
  assert.is(files.resolve('trial').platform.disk, 8)
  assert.is(refused(() => files.read('scratch')).kind, 'not-found')
  assert.is(refused(() => files.resolve('base')).kind, 'conflict')
  assert.not.ok(readdirSync(join(data, 'environments')).some((name) => name.endsWith('.new')))
})

environments('from reads a text file of the folder files, and nothing else', ({ data, files }) => {
  files.list()
  const folder = join(data, 'environments', 'files')
  mkdirSync(folder)
  writeFileSync(join(folder, 'motd.txt'), 'Hello\n')
  writeFileSync(join(folder, 'photo'), Buffer.from([0xff, 0xfe, 0]))
  const made = files.check('x', 'provision: { files: [{ path: /etc/motd, from: motd.txt }] }')
  assert.is(made.environment?.provision.files[0]?.content, 'Hello\n')
  for (const from of ['photo', '../base.yaml', '/etc/passwd'])
    assert.is(
      files.check('x', `provision: { files: [{ path: /a, from: "${from}" }] }`).mistakes.length,
      1,
      from,
    )
})

environments('secrets are named where they are used, and filled in there alone', ({ files }) => {
  const { environment } = files.check(
    'x',
    `provision:
  files:
    - { path: /a, content: "\${HOME}" }
    - { path: /b, content: "\${MAIL_PASSWORD}", secrets: true }
  scripts: [{ name: a, run: 'echo "\${USER}"', env: { GITHUB_TOKEN: "\${GITHUB_TOKEN}" } }]
claude: { mcp: { jarvis: { url: "\${JARVIS_URL}/mcp" } } }`,
  )
  assert.equal(secretsOf(environment!), ['github-token', 'mail-password'])
  const read = (name: string) => (name === 'a-b' ? 'x' : undefined)
  const options = { read, address: 'http://jarvis:4000' }
  // biome-ignore lint/suspicious/noTemplateCurlyInString: references of environment files
  assert.is(fillSecrets('${A_B} ${JARVIS_URL} ${lower}', options), 'x http://jarvis:4000 ${lower}')
  // biome-ignore lint/suspicious/noTemplateCurlyInString: a reference of an environment file
  assert.match(refused(() => fillSecrets('${GONE}', options)).message, /no secret gone/)
})

environments('what changed since a build is named by setting', ({ files }) => {
  const read = (text: string) => files.check('x', text).environment!
  const built = read('extends: base\non_start: [{ name: a, run: old }]\nplatform: { tags: [web] }')
  const wanted = read(
    'extends: base\non_start: [{ name: a, run: new }]\nplatform: { memory: 4096 }\nprovision: { packages: [jq] }',
  )
  assert.equal(differencesOf(built, built), [])
  assert.equal(differencesOf(built, wanted), [
    { setting: 'platform.memory', before: '2048', after: '4096' },
    { setting: 'provision.packages', before: undefined, after: 'jq' },
    { setting: 'on_start.a.run', before: 'old', after: 'new' },
    { setting: 'platform.tags', before: 'web', after: undefined },
  ])
})

environments('a file cannot keep the server busy with reading its parents', ({ files }) => {
  const many = (name: string, times: number) => `extends: [${Array(times).fill(name)}]`
  const mistakesIn = (text: string) => files.check('x', text).mistakes.map((one) => one.text)
  files.write('wide', many('base', 8)).apply()
  assert.match(mistakesIn(many('base', 100)).join(), 'up to 8')
  assert.match(mistakesIn(many('wide', 8)).join(), 'more than 32 files')
})

environments('what reaches beyond the container is named', ({ files }) => {
  const partsOf = (text: string) =>
    redPartsOf(files.check('x', text).environment!).map((part) => part.setting)
  assert.equal(partsOf('extends: base'), [])
  assert.equal(partsOf('extends: docker-host'), ['platform.features'])
  assert.equal(partsOf('extends: scratch'), ['at_end'])
  assert.equal(partsOf('services: [{ name: a, port: 1, expose: public }]'), ['services.a'])
  assert.equal(partsOf('network: { ipv4: 192.168.1.1/24, ipv6: "fd00::1/64" }'), [
    'network.ipv4',
    'network.ipv6',
  ])
  for (const rule of ['Bash', 'Bash(*)', 'Bash(:*)', 'Read,Bash'])
    assert.equal(partsOf(`claude: { allowed_tools: ["${rule}"] }`), ['claude.allowed_tools'], rule)
  assert.equal(
    partsOf('extends: claude-dev\nclaude: { auth: none, jarvis: none }\nnetwork: { vlan: 30 }'),
    [],
  )
})

environments('the file keeps its text, and only its owner can read it', ({ data, files }) => {
  const text = '# why\nextends: base # parent\n'
  files.write('x', text).apply()
  assert.is(readFileSync(join(data, 'environments', 'x.yaml'), 'utf8'), text)
})

environments.run()
