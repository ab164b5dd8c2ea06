/** What a person types into jarvis.yaml, right and wrong. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { tokenFor } from '../../../../lib/base/config/cluster.ts'
import { loadConfig, type ProcessVariables } from '../../../../lib/base/config/config.ts'
import { AppError } from '../../../../lib/base/errors.ts'

const config = suite<{ dir: string }>('config')
config.before.each((t) => {
  t.dir = mkdtempSync(join(tmpdir(), 'jarvis-config-'))
})
config.after.each((t) => rmSync(t.dir, { recursive: true, force: true }))

const GOOD = `cluster:
  ca: ca.pem
  nodes:
    - { name: Home, address: 127.0.0.50, aliases: [master], mac: "bc:24:11:2e:5f:01" }
    - { name: pve, address: "127.0.0.74:8007" }
  tokens:
    - { id: watcher@pve!audit, secretFile: token, roles: [audit] }
`
const load = (dir: string, yaml: string, env: ProcessVariables = {}) => {
  writeFileSync(join(dir, 'jarvis.yaml'), yaml)
  writeFileSync(join(dir, 'ca.pem'), '-----BEGIN CERTIFICATE-----\n')
  writeFileSync(join(dir, 'token'), 'from-the-file\n')
  return loadConfig({ root: dir, env })
}
const refusal = (work: () => unknown): AppError => {
  try {
    work()
  } catch (error) {
    if (error instanceof AppError) return error
    throw error
  }
  throw new Error('it was taken')
}

config('a small file becomes a whole, frozen configuration', ({ dir }) => {
  const c = load(dir, GOOD)
  assert.is(c.mode, 'real')
  assert.is(c.server.port, 4000)
  assert.is(c.poll.seconds, 4.5)
  assert.is(tokenFor(c.cluster!, 'audit')?.secret, 'from-the-file')
  assert.is(tokenFor(c.cluster!, 'destroy'), undefined)
  assert.ok(Object.isFrozen(c.cluster!.nodes[0]))
})

config('a secret may come as a variable, and a file named by a variable wins', ({ dir }) => {
  const asVariable = load(dir, GOOD.replace('secretFile: token, ', ''), { JARVIS_TOKEN_AUDIT: 'v' })
  assert.is(tokenFor(asVariable.cluster!, 'audit')?.secret, 'v')
  const file = join(dir, 'other')
  writeFileSync(file, 'f\n')
  const env = { JARVIS_TOKEN_AUDIT: 'v', JARVIS_TOKEN_AUDIT_FILE: file }
  assert.is(tokenFor(load(dir, GOOD, env).cluster!, 'audit')?.secret, 'f')
})

config('an unreadable secret file is told, not passed over', ({ dir }) => {
  const p = refusal(() => load(dir, GOOD.replace('secretFile: token', 'secretFile: gone')))
  assert.match(p.message, /line 7: cluster\.tokens\.0\.secret: .*gone cannot be read \(ENOENT\)/)
})

config('what cannot be read is told with its remedy, and is never the lab', ({ dir }) => {
  const folder = refusal(() => loadConfig({ root: dir, env: { JARVIS_CONFIG: dir } }))
  assert.is(folder.kind, 'invalid')
  assert.match(folder.message, /cannot be read \(EISDIR\)/)
  symlinkSync(join(dir, 'nowhere'), join(dir, 'jarvis.yaml'))
  assert.match(refusal(() => loadConfig({ root: dir, env: {} })).message, /ENOENT/)
})

config('aliases without end are refused with the name of the file', ({ dir }) => {
  const levels = [...'abcdefgh'].map(
    (to, i) => `x-${i}: &${to}1 [${`*${'zabcdefg'[i]}1,`.repeat(9)}]\n`,
  )
  const told = refusal(() => load(dir, `x-z: &z1 x\n${levels.join('')}`)).message
  assert.match(told, /jarvis\.yaml has one mistake:\n {2}line \d: yaml: the limit for what aliases/)
})

config('an empty secret, a strange proxy and a strange name are mistakes', ({ dir }) => {
  const env = { JARVIS_TOKEN_AUDIT_FILE: join(dir, 'empty') }
  writeFileSync(join(dir, 'empty'), '\n')
  assert.match(refusal(() => load(dir, GOOD, env)).message, /empty is empty/)
  const odd = `${GOOD}server: { proxies: [nonsense], hosts: ["http://x/"] }\n`
  const p = refusal(() => load(dir, odd))
  assert.match(
    p.message,
    /server\.proxies\.0: not an address or network \(for example: 127\.0\.0\.1/,
  )
  assert.match(p.message, /server\.hosts\.0: not a host name/)
})

config('a certificate that could not serve is told before anything listens', ({ dir }) => {
  writeFileSync(join(dir, 'tls.crt'), 'nonsense')
  writeFileSync(join(dir, 'tls.key'), '')
  const p = refusal(() => load(dir, `${GOOD}server: { tls: { cert: tls.crt, key: tls.key } }\n`))
  assert.match(p.message, /server\.tls\.cert: \S+\/tls\.crt is not a certificate/)
  assert.match(p.message, /server\.tls\.key: \S+\/tls\.key is not a private key/)
})

config('host and port from the environment win over the file', ({ dir }) => {
  const c = load(dir, `${GOOD}server: { port: 1 }\n`, { JARVIS_PORT: '4711', JARVIS_HOST: '::1' })
  assert.equal([c.server.port, c.server.host], [4711, '::1'])
  assert.match(
    refusal(() => load(dir, GOOD, { JARVIS_PORT: 'x' })).message,
    /JARVIS_PORT: "x" is not a port/,
  )
})

config(
  'twenty mistakes are told at once, each with its line, a good value where there is one',
  ({ dir }) => {
    const yaml = `server:
  port: seventy
  hosst: x
  url: ftp://x
  hosts: 5
  tls: { cert: a.crt }
cluster:
  nodes:
    - { name: Home, address: 127.0.0.1, mac: zz, colour: red }
    - { name: home, address: "http://x", fingerprint: "AB:CD" }
    - { name: "a b", address: "", aliases: master }
  tokens:
    - { id: foo, roles: [admin] }
    - { id: "a@pve!b", roles: [], secret: 5 }
timeZone: Mars/Base
poll: { seconds: 0, fastSeconds: 1.5, backupMinutes: 10000 }
sessions: { idleHours: never }
keep: { eventsDays: 0 }
`
    const p = refusal(() => load(dir, yaml))
    const told = p.message.split('\n').slice(1)
    assert.ok(told.length >= 20, `${told.length} told`)
    for (const line of told) assert.match(line, /^ {2}line \d+: /)
    for (const part of [
      'line 2: server.port: expected a number (for example: 4000)',
      'line 3: server.hosst: unknown setting',
      'line 10: cluster.nodes.1: the name home is already used by Home',
      'line 15: timeZone: not a time zone that this machine knows (for example: Europe/Berlin)',
    ])
      assert.ok(p.message.includes(part), part)
  },
)

config(
  'SSH: the nodes as they are addressed, further hosts, files beside the configuration',
  ({ dir }) => {
    writeFileSync(join(dir, 'key'), 'k')
    const yaml = `${GOOD.replace('"127.0.0.74:8007" }', '"127.0.0.74:8007", ssh: { port: 2222, user: ops } }')}
ssh:
  keyFile: key
  hosts:
    - { name: docker, address: 127.0.0.90, aliases: [containers] }
`
    const { ssh } = load(dir, yaml)
    assert.is(ssh.identity.keyFile, join(dir, 'key'))
    assert.equal(ssh.hosts, [
      { name: 'Home', aliases: ['master'], address: '127.0.0.50', port: 22, user: 'root' },
      { name: 'pve', aliases: [], address: '127.0.0.74', port: 2222, user: 'ops' },
      { name: 'docker', aliases: ['containers'], address: '127.0.0.90', port: 22, user: 'root' },
    ])
    const env = { SSH_AUTH_SOCK: '/run/agent', JARVIS_SSH_KEY_FILE: join(dir, 'key') }
    const agent = load(dir, `${GOOD}ssh: { agent: SSH_AUTH_SOCK }\n`, env).ssh.identity
    assert.equal([agent.agent, agent.keyFile], ['/run/agent', join(dir, 'key')])
  },
)

config(
  'SSH: a key that is not there and a name that is taken are told with their lines',
  ({ dir }) => {
    const p = refusal(() =>
      load(
        dir,
        `${GOOD}ssh:\n  keyFile: gone\n  hosts:\n    - { name: MASTER, address: 127.0.0.9 }\n`,
      ),
    )
    assert.match(p.message, /line 9: ssh\.keyFile: .*gone cannot be read \(ENOENT\)/)
    assert.match(p.message, /line 11: ssh\.hosts\.0: the name MASTER is already used by Home/)
  },
)

config('text that is no YAML is told with its line', ({ dir }) => {
  assert.match(refusal(() => load(dir, 'a: [1\nb: 2\n')).message, /line \d: yaml: /)
  assert.match(refusal(() => load(dir, 'a: 1\na: 2\n')).message, /line 2: yaml: .*unique/)
})

config('without a file it is the lab, with its state in a folder of its own', ({ dir }) => {
  const c = loadConfig({ root: dir, env: {} })
  assert.is(c.mode, 'lab')
  assert.is(c.data, join(dir, 'data/lab'))
})

config('a named but absent file, or a container without one, is never the lab', ({ dir }) => {
  for (const env of [{ JARVIS_CONFIG: 'gone.yaml' }, { JARVIS_CONTAINER: '1' }]) {
    const p = refusal(() => loadConfig({ root: dir, env }))
    assert.is(p.kind, 'invalid')
    for (const way of ['setup', 'JARVIS_LAB=1', 'JARVIS_SETUP=1']) assert.ok(p.next!.includes(way))
  }
})

config('a container starts the set-up only if its volume never had a configuration', ({ dir }) => {
  const options = { root: dir, env: { JARVIS_CONTAINER: '1', JARVIS_DATA: dir } }
  assert.is(loadConfig(options).mode, 'setup')
  writeFileSync(join(dir, 'jarvis.yaml.last-valid'), GOOD)
  assert.is(refusal(() => loadConfig(options)).kind, 'invalid')
})

config('JARVIS_SETUP holds until there is a configuration that is right', ({ dir }) => {
  const env = { JARVIS_SETUP: '1' }
  const file = join(dir, 'jarvis.yaml')
  const c = loadConfig({ root: dir, env })
  assert.equal([c.mode, c.file, c.data], ['setup', file, join(dir, 'data')])
  writeFileSync(file, 'server: { port: no }')
  assert.is(loadConfig({ root: dir, env }).mode, 'setup')
  writeFileSync(
    file,
    `cluster:
  nodes: [{ name: pve, address: 10.0.0.1, fingerprint: "${'AB:'.repeat(31)}AB" }]
  tokens: [{ id: "a@pve!b", secret: x, roles: [audit] }]`,
  )
  assert.is(loadConfig({ root: dir, env }).mode, 'real')
  assert.is(loadConfig({ root: dir, env: { ...env, JARVIS_LAB: '1' } }).mode, 'real')
})

config('models: a key is enough, a budget is there, mistakes are told', ({ dir }) => {
  assert.equal(load(dir, GOOD).llm, {
    claude: {
      baseUrl: 'https://api.anthropic.com',
      models: { routine: 'claude-haiku-5-5', complex: 'claude-sonnet-5-5' },
    },
    local: undefined,
    budget: { dayUsd: 1, monthUsd: 20 },
    agentBudget: { dayUsd: 10, monthUsd: 100 },
    private: 'any',
  })
  assert.equal(load(dir, GOOD, { JARVIS_CLAUDE_KEY: ' sk-1\n' }).secrets, {
    given: [{ name: 'claude-key', value: 'sk-1', source: 'JARVIS_CLAUDE_KEY' }],
    needed: [],
  })
  const lab = { JARVIS_LAB: '1', JARVIS_LOCAL_URL: 'http://10.0.0.9:8080' }
  const home = loadConfig({ root: dir, env: lab }).llm.local!
  assert.equal([home.url, home.loadMinutes], ['http://10.0.0.9:8080', 5])
  const odd = refusal(() => loadConfig({ root: dir, env: { ...lab, JARVIS_LOCAL_URL: 'qwen' } }))
  assert.match(odd.message, /JARVIS_LOCAL_URL: not a valid address/)
  writeFileSync(join(dir, 'claude'), 'sk-2\n')
  const { llm: whole, secrets } = load(
    dir,
    `${GOOD}llm:
  claude: { apiKeyFile: claude, models: { complex: claude-opus-5-5 } }
  local: { url: "http://10.0.0.9:8080/v1", contextTokens: 4096 }
  budget: { dayUsd: off, monthUsd: 5 }
  private: local
`,
  )
  assert.equal(secrets, {
    given: [{ name: 'claude-key', value: 'sk-2', source: 'llm.claude.apiKeyFile' }],
    needed: ['claude-key'],
  })
  assert.is(whole.claude!.models.complex, 'claude-opus-5-5')
  assert.equal([whole.local!.contextTokens, whole.local!.loadMinutes], [4096, 5])
  assert.equal([whole.budget, whole.private], [{ dayUsd: undefined, monthUsd: 5 }, 'local'])
  const wrong = (llm: string, env: ProcessVariables = {}) =>
    refusal(() => load(dir, `${GOOD}llm: ${llm}\n`, env)).message
  assert.match(wrong('{ claude: { apiKey: " " } }'), /llm\.claude\.apiKey: is empty/)
  assert.match(wrong('{ claude: { apiKeyFile: gone } }'), /gone cannot be read \(ENOENT\)/)
  assert.match(wrong('{ local: { url: qwen } }'), /llm\.local\.url: .*http:\/\/192/)
  assert.match(wrong('{ budget: { dayUsd: "-1" } }'), /llm\.budget\.dayUsd/)
  const env = { JARVIS_CLAUDE_KEY_FILE: join(dir, 'nowhere') }
  assert.match(refusal(() => load(dir, GOOD, env)).message, /nowhere cannot be read/)
})

config('secrets: a variable or its file gives one by name, and the file wins', ({ dir }) => {
  writeFileSync(join(dir, 'mail'), 'from a file\n')
  const env = {
    JARVIS_SECRET_MAIL_PASSWORD: 'from a variable',
    JARVIS_SECRET_MAIL_PASSWORD_FILE: join(dir, 'mail'),
    JARVIS_SECRET_GITHUB_TOKEN: 'ghp',
    JARVIS_SECRET_EMPTY: '',
  }
  assert.equal(load(dir, GOOD, env).secrets.given, [
    { name: 'mail-password', value: 'from a file', source: 'JARVIS_SECRET_MAIL_PASSWORD_FILE' },
    { name: 'github-token', value: 'ghp', source: 'JARVIS_SECRET_GITHUB_TOKEN' },
  ])
  const gone = { JARVIS_SECRET_MAIL_PASSWORD_FILE: join(dir, 'gone') }
  assert.match(refusal(() => load(dir, GOOD, gone)).message, /gone cannot be read \(ENOENT\)/)
})

config('a certificate by ACME: its names default to those of the server', ({ dir }) => {
  const server = (text: string) => load(dir, `${GOOD}server: ${text}\n`)
  const { server: found, secrets } = server(
    '{ url: "https://jarvis.example.com:4000", hosts: [butler], acme: { dns: duckdns } }',
  )
  assert.equal([found.acme!.names, found.acme!.dns], [['jarvis.example.com'], 'duckdns'])
  assert.equal(secrets.needed, ['duckdns-token'])
  const hook = server('{ acme: { dns: hooks/dns, names: ["*.example.com"] } }')
  assert.is(hook.server.acme!.dns, join(dir, 'hooks/dns'))
  assert.equal(hook.secrets.needed, [])
  const wrong = (text: string) => refusal(() => server(text)).message
  assert.match(wrong('{ acme: { dns: cloudflare } }'), /acme\.names: there is no public host name/)
  assert.match(wrong('{ acme: { dns: x, names: [butler] } }'), /not a public host name/)
  const both = '{ tls: { cert: a, key: b }, acme: { dns: x, names: [a.example.com] } }'
  assert.match(wrong(both), /server\.acme: the certificate is already named by server\.tls/)
})

config('a provider for logins: closed by default, with a secret from a file', ({ dir }) => {
  assert.equal(load(dir, GOOD).login, {})
  writeFileSync(join(dir, 'oidc'), 'quiet\n')
  const withProvider = (text: string) => `${GOOD}login:\n  oidc: ${text}\n`
  const small = withProvider(
    '{ issuer: "https://auth.home/x", clientId: jarvis, clientSecretFile: oidc }',
  )
  const { login, secrets } = load(dir, small)
  assert.equal(secrets.given, [
    { name: 'oidc-secret', value: 'quiet', source: 'login.oidc.clientSecretFile' },
  ])
  assert.equal(login.provider, {
    name: 'auth.home',
    issuer: 'https://auth.home/x',
    clientId: 'jarvis',
    claim: 'groups',
    roles: { view: [], operate: [], admin: [] },
  })
  const byVariable = load(dir, small, { JARVIS_OIDC_SECRET_FILE: join(dir, 'token') })
  assert.is(byVariable.secrets.given[0]?.value, 'from-the-file')
  const wrong = (text: string) => refusal(() => load(dir, withProvider(text))).message
  assert.match(
    wrong('{ issuer: "http://auth.home", clientId: x }'),
    /needs https, .*https:\/\/auth/,
  )
  assert.ok(load(dir, withProvider('{ issuer: "http://127.0.0.1:9091", clientId: x }')))
  assert.match(
    wrong('{ issuer: "https://auth.home", clientId: x, clientSecretFile: gone }'),
    /line 9: login\.oidc\.clientSecretFile: .*gone cannot be read/,
  )
  assert.match(
    wrong('{ issuer: "https://auth.home", clientId: x, roles: { root: [a] } }'),
    /login\.oidc\.roles\.root: unknown setting/,
  )
})

config('the example file is right and shows every setting once', ({ dir }) => {
  const example = readFileSync(
    join(import.meta.dirname ?? '.', '../../../../jarvis.example.yaml'),
    'utf8',
  )
  const secrets = { JARVIS_TOKEN_AUDIT: 'x', JARVIS_TOKEN_OPERATE: 'x' }
  const used = example.replaceAll(/^#( ?)(\s*[\w-]+:.*|\s+- .*)$/gm, '$2')
  assert.is(load(dir, example, secrets).mode, 'real')
  for (const key of [
    'host',
    'port',
    'url',
    'hosts',
    'proxies',
    'tls',
    'https',
    'acme',
    'dns',
    'names',
    'email',
    'directory',
    'ca',
    'nodes',
    'aliases',
    'mac',
    'fingerprint',
    'secretFile',
    'roles',
    'seconds',
    'fastSeconds',
    'storageSeconds',
    'backupMinutes',
    'timeZone',
    'idleHours',
    'absoluteDays',
    'login',
    'oidc',
    'issuer',
    'clientId',
    'clientSecretFile',
    'claim',
    'roles',
    'eventsDays',
    'ssh',
    'user',
    'keyFile',
    'passphraseFile',
    'agent',
    'wake',
    'broadcast',
    'llm',
    'claude',
    'local',
    'apiKeyFile',
    'models',
    'baseUrl',
    'model',
    'contextTokens',
    'loadMinutes',
    'firstMinutes',
    'pauseSeconds',
    'budget',
    'dayUsd',
    'monthUsd',
    'private',
  ])
    assert.match(used, new RegExp(`(^|[\\s{])${key}:`, 'm'), `${key} is not in the example`)
})

const withNode = (node: string) => GOOD.replace(/ {4}- \{ name: pve.*\n/, `    - ${node}\n`)
const withToken = (id: string) => GOOD.replace('watcher@pve!audit', `"${id}"`)

config('addresses are taken as people know them, and reach API and SSH', ({ dir }) => {
  for (const [typed, address, ssh] of [
    ['fd00:10::11', 'fd00:10::11', 'fd00:10::11'],
    ['[fd00:10::11]', '[fd00:10::11]', 'fd00:10::11'],
    ['[fd00:10::11]:443', '[fd00:10::11]:443', 'fd00:10::11'],
    ['https://192.168.1.50:8006/', '192.168.1.50:8006', '192.168.1.50'],
    ['https://pve.lan:8006/#v1:0:18:4:::::::', 'pve.lan:8006', 'pve.lan'],
    ['https://[fd00:10::11]:8006', '[fd00:10::11]:8006', 'fd00:10::11'],
    ['pve.lan', 'pve.lan', 'pve.lan'],
  ] as const) {
    const c = load(dir, withNode(`{ name: pve, address: "${typed}" }`))
    assert.is(c.cluster!.nodes[1]!.address, address)
    assert.is(c.ssh.hosts.find((h) => h.name === 'pve')!.address, ssh, typed)
  }
  for (const wrong of ['http://pve.lan', 'pve lan', '[pve]', 'pve:99999', 'fd00::1::2', 'root@pve'])
    assert.match(
      refusal(() => load(dir, withNode(`{ name: pve, address: "${wrong}" }`))).message,
      /line 5: cluster\.nodes\.1\.address: expected a host name or address/,
      wrong,
    )
})

config('SSH addresses follow the same rule; their port has a setting of its own', ({ dir }) => {
  const hosts = (address: string) =>
    `${GOOD}ssh: { hosts: [{ name: nas, address: "${address}", user: "jane@corp.example" }] }\n`
  for (const [typed, address] of [
    ['fd00::5', 'fd00::5'],
    ['[fd00::5]', 'fd00::5'],
    ['nas.lan', 'nas.lan'],
  ] as const) {
    const nas = load(dir, hosts(typed)).ssh.hosts.find((h) => h.name === 'nas')!
    assert.equal([nas.address, nas.user], [address, 'jane@corp.example'])
  }
  const p = refusal(() => load(dir, hosts('nas.lan:2222')))
  assert.match(p.message, /ssh\.hosts\.0\.address: .*the port of SSH has a line of its own/)
})

config('tokens of users that are called like an e-mail address are taken', ({ dir }) => {
  for (const id of [
    'jane@corp.example@sso!jarvis',
    'jane+lab@corp.example@sso!jarvis',
    'cn=jane,dc=corp@ldap!audit',
    'Jané@pve!audit',
  ])
    assert.is(load(dir, withToken(id)).cluster!.tokens[0]!.id, id)
  for (const wrong of [
    'jane@corp.example',
    'jane!jarvis',
    'ja ne@pve!audit',
    'a@pve!1x',
    'a:b@pve!x',
  ])
    assert.match(
      refusal(() => load(dir, withToken(wrong))).message,
      /line 7: cluster\.tokens\.0\.id: not a token id, which is USER@REALM!NAME \(for example: jarvis@pve!audit\)/,
      wrong,
    )
})

config('variables give names, proxies and the own guest, and an empty one is unset', ({ dir }) => {
  const file = `${GOOD}server: { url: "http://old.home", hosts: [a.home] }\n`
  const { server, safety } = load(dir, file, {
    JARVIS_URL: 'https://new.home',
    JARVIS_HOSTS: 'b.home, c.home',
    JARVIS_PROXIES: '172.18.0.0/16',
    JARVIS_RUNS_IN: 'guest/103',
  })
  assert.equal(
    [server.url, server.hosts, server.proxies, safety.runsIn],
    ['https://new.home', ['a.home', 'b.home', 'c.home'], ['172.18.0.0/16'], 'guest/103'],
  )
  assert.ok(load(dir, file, { JARVIS_RUNS_IN: 'outside' }).safety.runsOutside)
  const wrong = {
    JARVIS_URL: 'new.home',
    JARVIS_HOSTS: '*',
    JARVIS_PROXIES: '0.0.0.0/0',
    JARVIS_RUNS_IN: 'guest/nowhere:103',
  }
  for (const [name, value] of Object.entries(wrong)) {
    assert.match(refusal(() => load(dir, file, { [name]: value })).message, name)
    assert.equal(load(dir, file, { [name]: '' }), load(dir, file))
  }
})

config('proxies are addresses or networks, but not everybody', ({ dir }) => {
  const proxies = (entry: string) => `${GOOD}server: { proxies: ["${entry}"] }\n`
  for (const good of ['127.0.0.1', '172.18.0.0/16', '10.0.0.0/8', 'fd00::/8', '::1'])
    assert.equal(load(dir, proxies(good)).server.proxies, [good])
  for (const wrong of ['traefik', '172.18.0.0/33', '172.18.0/16', 'fd00::/129'])
    assert.match(
      refusal(() => load(dir, proxies(wrong))).message,
      /server\.proxies\.0: not an address or network \(for example: 127\.0\.0\.1, or 172\.18\.0\.0\/16/,
    )
  assert.match(refusal(() => load(dir, proxies('0.0.0.0/0'))).message, /anybody could forge/)
})

config('MAC addresses and fingerprints are taken in every usual spelling', ({ dir }) => {
  const pin = 'ab'.repeat(32)
  for (const mac of ['BC-24-11-2E-5F-01', 'bc24.112e.5f01', 'bc24112e5f01', 'bc:24:11:2e:5f:01'])
    for (const fingerprint of [
      pin,
      `SHA256 Fingerprint=${pin.toUpperCase().match(/../g)!.join(':')}`,
    ]) {
      const node = `{ name: pve, address: pve, mac: "${mac}", fingerprint: "${fingerprint}" }`
      const { nodes } = load(dir, withNode(node)).cluster!
      assert.is(nodes[1]!.mac!.toLowerCase(), 'bc:24:11:2e:5f:01')
      assert.is(nodes[1]!.fingerprint, Array(32).fill('AB').join(':'))
    }
})

config('a text that YAML reads as a number keeps its spelling', ({ dir }) => {
  const told = (yaml: string) => refusal(() => load(dir, yaml)).message
  for (const name of ['01', '1e3', 'true'])
    assert.is(load(dir, withNode(`{ name: ${name}, address: pve }`)).cluster?.nodes[1]?.name, name)
  const { cluster } = load(dir, GOOD.replace('secretFile: token', 'secret: 0123'))
  assert.is(cluster?.tokens[0]?.secret, '0123')
  assert.match(told(`${GOOD}timeZone:\n`), /timeZone: has no value \(for example: Europe\/Berlin\)/)
})

config('a container host that SSH does not know is a mistake', ({ dir }) => {
  const yaml = `${GOOD}ssh: { hosts: [{ name: nas, address: nas }] }\ncontainers: { hosts: [NAS, nsa, master] }\n`
  assert.match(
    refusal(() => load(dir, yaml)).message,
    /has one mistake:\n {2}line 9: containers\.hosts\.1: nsa is neither a node nor one of ssh\.hosts \(for example: nas\)/,
  )
})

config('an unknown setting is told with the one that was meant', ({ dir }) => {
  const told = (yaml: string) => refusal(() => load(dir, yaml)).message
  assert.match(
    told(`${GOOD}server: { prot: 4000 }\n`),
    /line 8: server\.prot: unknown setting; did you mean port\? \(for example: port: 4000\)/,
  )
  assert.match(
    told(`${GOOD}proxies: [127.0.0.1]\n`),
    /line 8: proxies: unknown setting; it belongs below server \(for example: proxies: \[127\.0\.0\.1/,
  )
  assert.match(told(`${GOOD}servr: { port: 1 }\n`), /servr: unknown setting; did you mean server\?/)
  assert.match(
    told(withNode('{ name: pve, adress: pve }')),
    /cluster\.nodes\.1\.adress: unknown setting; did you mean address\?/,
  )
  assert.match(
    told(`${GOOD}colour: red\n`),
    /colour: unknown setting \(for example: one of server, /,
  )
})

config.run()
