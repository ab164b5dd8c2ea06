/**
 * A marked secret is planted in every place that takes one, each receiver fails and repeats it, and no
 * mark is in anything that leaves Jarvis.
 */
import { createECDH } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { Agent } from 'node:https'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { generateVAPIDKeys } from 'web-push'
import * as z from 'zod'
import { cloudProviders } from '../../../lib/assistant/llm/providers/registry.ts'
import { createVoice } from '../../../lib/assistant/voice/voice.ts'
import { parsePlace } from '../../../lib/base/address.ts'
import { systemClock as clock } from '../../../lib/base/clock.ts'
import { fileShape } from '../../../lib/base/config/schema.ts'
import { backup, restore } from '../../../lib/base/db/backup.ts'
import { messageOf } from '../../../lib/base/errors.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { createLineMask, createMask } from '../../../lib/base/mask/mask.ts'
import { panels, paths } from '../../../lib/base/urls.ts'
import { createProxmox } from '../../../lib/cluster/proxmox/client.ts'
import { push } from '../../../lib/incidents/alerts/channels/push.ts'
import { channelKinds } from '../../../lib/incidents/alerts/channels/registry.ts'
import { sendHeartbeat } from '../../../lib/incidents/alerts/heartbeat.ts'
import { createOpenId } from '../../../lib/safety/accounts/provider/open-id.ts'
import { createCloudflare } from '../../../lib/safety/certificates/acme/cloudflare.ts'
import { createDuckDns } from '../../../lib/safety/certificates/acme/duckdns.ts'
import { allRoutes } from '../../../routes/index.ts'
import { createCall } from '../../../routes/telegram/api.ts'
import { allow } from '../../support/actions.ts'
import { alice } from '../../support/cast.ts'
import { converse } from '../../support/chat.ts'
import { type EchoServers, openEchoServers } from '../../support/echo-servers.ts'
import { sendAlert } from '../../support/send-alert.ts'
import { silence } from '../../support/speech-server.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const root = join(import.meta.dirname, '../../..')
const site = await allRoutes()

/** In every secret, three times, so that one is left of a secret that was cut. */
const MARK = 'q7zmark'
const marked = (place: string) => `${MARK}-${place}-${MARK}-${MARK}`
/** Keys of Pushover have 30 letters and digits. */
const PUSHOVER = { user: `u1${MARK.repeat(4)}`, secret: `a1${MARK.repeat(4)}` }
const inBase64 = ['', ' ', '  '].map((before) => btoa(before + MARK).slice(before ? 3 : 0, 9))

type World = { jarvis: TestJarvis; echo: EchoServers }
/** Stores its secret and uses it. Returns what the caller is told. */
type Place = (world: World, secret: string) => Promise<unknown>

const stored = ({ jarvis }: World, name: string, value: string) => {
  jarvis.secrets.set(name, value, 'alice')
  return () => jarvis.secrets.read(name, { usedBy: 'a test' })!
}

const channel = async ({ jarvis }: World, fields: Record<string, string>) => {
  const form = { name: fields.kind!, password: alice.password, ...fields }
  assert.is((await jarvis.post(paths.alerts(), { as: 'alice', form })).status, 303)
  const { id } = jarvis.alerts.channels().at(-1)!
  return (await jarvis.post(paths.alertTest(id), { as: 'alice', form: {} })).text()
}

const model = async (world: World, name: string, secret: string, settings: object) => {
  const apiKey = { exists: () => true, read: stored(world, name, secret) }
  const [[kind, own]] = Object.entries(settings) as [[string, object]]
  const none = { claude: undefined, cloud: undefined, local: undefined }
  world.jarvis.services.llm.connect({ ...none, [kind]: { ...own, apiKey } })
  return converse(world.jarvis.services, `please explain what ${secret} is good for`)
}
const models = { routine: 'claude-haiku-5-5', complex: 'claude-haiku-5-5' }

const voice = (world: World, name: string, secret: string) => {
  stored(world, name, secret)
  const server = { url: world.echo.url, model: 'm', voice: 'v' }
  const { config, secrets } = world.jarvis
  const settings = { ...config.voice, speech: server, transcription: server }
  return createVoice({ config: { voice: settings }, clock, secrets })
}

const places: Record<string, Place> = {
  webhook: (w, secret) =>
    channel(w, {
      kind: 'webhook',
      secret: `${w.echo.url.replace('//', `//hook:${secret}%2F@`)}/x/path-${secret}`,
    }),
  ntfy: (w, secret) =>
    channel(w, { kind: 'ntfy', server: w.echo.url, topic: `t-${secret}`, secret }),
  telegram: (w, secret) =>
    channel(w, { kind: 'telegram', server: w.echo.url, chat: '123', secret }),
  async bot(w, secret) {
    await channel(w, { kind: 'telegram', name: 'bot', server: w.echo.url, chat: '124', secret })
    const { id } = w.jarvis.alerts.channels().at(-1)!
    return createCall(w.jarvis, id, new AbortController().signal)('getMe', undefined)
  },
  gotify: (w, secret) => channel(w, { kind: 'gotify', server: w.echo.url, secret }),
  pushover: (w) => channel(w, { kind: 'pushover', server: w.echo.url, ...PUSHOVER }),
  apprise: (w, secret) =>
    channel(w, { kind: 'apprise', server: w.echo.url, key: `k-${secret}`, user: 'anna', secret }),
  mail: (w, secret) =>
    channel(w, {
      kind: 'mail',
      server: w.echo.mail,
      user: 'anna',
      from: 'a@b.c',
      to: 'a@b.c',
      secret,
    }),
  async push(w, secret) {
    const keys = {
      p256dh: createECDH('prime256v1').generateKeys('base64url'),
      auth: 'A'.repeat(22),
    }
    const endpoint = `https://${w.echo.secure}/send/${secret}`
    const subscription = stored(w, 'alert-99', JSON.stringify({ endpoint, keys }))
    return sendAlert(
      push,
      { topic: 'report', severity: 'info', subject: 'a', text: '' },
      {
        secret: subscription(),
        pushKeys: generateVAPIDKeys,
        pushAgent: new Agent({ ca: w.echo.ca }),
      },
    )
  },
  ...Object.fromEntries(
    cloudProviders.map(({ name }): [string, Place] => [
      name,
      (w, secret) =>
        model(w, `${name}-key`, secret, {
          [name === 'claude' ? name : 'cloud']: {
            provider: name,
            baseUrl: w.echo.url,
            models,
            model: 'm',
          },
        }),
    ]),
  ),
  local: (w, secret) =>
    model(w, 'local-key', secret, {
      local: { url: w.echo.url, model: 'm', loadMinutes: 1, firstMinutes: 1, pauseSeconds: 9 },
    }),
  heartbeat: (w, secret) =>
    sendHeartbeat(stored(w, 'heartbeat-url', `${w.echo.url}/ping/${secret}`)()),
  speech: (w, secret) => voice(w, 'speech-key', secret).speak('Hello.'),
  transcription: (w, secret) => voice(w, 'transcription-key', secret).transcribe(silence(0.1)),
  async oidc(w, secret) {
    const openId = createOpenId({
      ...{ name: 'Echo', issuer: w.echo.url, clientId: 'jarvis', claim: 'groups' },
      roles: { view: [], operate: [], admin: [] },
      clientSecret: stored(w, 'oidc-secret', secret),
    })
    const { checks } = await openId.begin('http://localhost/back')
    return openId.finish(`http://localhost/back?code=1&state=${checks.state}`, checks)
  },
  cloudflare: (w, secret) =>
    createCloudflare({ token: stored(w, 'cloudflare-token', secret), base: w.echo.url }).set(
      'a.b.c',
      'x',
    ),
  duckdns: (w, secret) =>
    createDuckDns({ token: stored(w, 'duckdns-token', secret), base: w.echo.url }).set(
      'a.duckdns.org',
      'x',
    ),
  proxmox({ jarvis, echo }) {
    const nodes = [{ name: 'echo', address: echo.secure, aliases: [] }]
    const token = () => jarvis.lab.tokens.audit
    const proxmox = createProxmox({ nodes, ca: echo.ca, token, clock, log: silentLog })
    return proxmox.cluster.tasks().finally(() => proxmox.close())
  },
  pbs: ({ jarvis }) => jarvis.services.backupServers.find('echo').refresh(),
  /** A build and an agent print what their environment was given. */
  async environment(w, secret) {
    const printed = `${stored(w, 'npm-token', secret)()} ${btoa(secret)}\n`
    w.echo.echoes.push(printed)
    const log = [createMask([secret])(printed)]
    createLineMask([secret], (text) => void log.push(text)).add(printed)
    return log
  },
  /** The host does not know the program, and says so with its name. */
  async ssh(w, secret) {
    const { jarvis } = w
    w.echo.echoes.push(stored(w, 'program', secret)())
    const caller = { kind: 'machine', name: 'script', scope: 'operate', from: '' } as const
    const ask = (command: string) =>
      jarvis.tools.call({ tool: 'run_command', args: { node: 'pve', command }, caller })
    const read = await ask(`ls /var/log/${secret}`)
    assert.match(read.text, /code \d.*\*\*\*/)
    const { approval } = await ask(`mysql -uroot -p${marked('typed')}`)
    await until(() => jarvis.alerts.latest(9).every(({ error }) => error))
    assert.match(w.echo.bodies.join(), 'mysql -uroot -p***')
    return [read, await allow(jarvis, approval!.id)]
  },
}

/** The files that read from the secret store, and the settings that hold a secret, with their places. */
const SOURCES: Record<string, string> = {
  'lib/startup/wiring/access.ts': 'cloudflare duckdns',
  'lib/startup/wiring/alerts.ts': 'webhook ntfy telegram mail push',
  'lib/safety/secrets/client-secret.ts': 'oidc',
  'lib/safety/secrets/model-keys.ts': 'claude local',
  'lib/assistant/voice/voice.ts': 'speech transcription',
  'lib/startup/wiring/claude.ts': 'environment claude',
  'lib/startup/wiring/environments.ts': 'environment',
  'lib/startup/wiring/self-care.ts': 'heartbeat',
  'routes/alerts/this-device.ts': 'push',
  'routes/telegram/api.ts': 'bot',
  'backupServers.token': 'pbs',
  'backupServers.token.secret': 'pbs',
  'cluster.tokens.secret': 'proxmox',
  'clusters.tokens.secret': 'proxmox',
  'llm.claude.apiKey': 'claude',
  'llm.local.apiKey': 'local',
  'login.oidc.clientSecret': 'oidc',
  // The path of a file, which is sent nowhere.
  'server.tls.key': '',
}

type Schema = { properties?: Record<string, Schema>; items?: Schema; anyOf?: Schema[] }
const settingsIn = ({ properties = {}, items, anyOf = [] }: Schema, at: string[]): string[] => [
  at.join('.'),
  ...[...anyOf, ...(items ? [items] : [])].flatMap((one) => settingsIn(one, at)),
  ...Object.entries(properties).flatMap(([name, one]) => settingsIn(one, [...at, name])),
]

const planted = suite<World>('planted secrets')
planted.before(async (t) => {
  t.echo = await openEchoServers()
  const token = { id: 'jarvis@pbs!jarvis', secret: marked('pbs') }
  const backupServers = [
    { name: 'echo', place: parsePlace(t.echo.secure)!, ca: t.echo.ca, token, sleeps: false },
  ]
  t.jarvis = await openTestJarvis({
    probes: 'all',
    backupServers,
    ssh: true,
    models: { budget: {}, private: 'any' },
  })
  t.jarvis.alerts.start('http://localhost')
})
planted.after(async ({ jarvis, echo }) => {
  await jarvis.close()
  await echo.close()
})

planted('every place that takes a secret is in the table', () => {
  const readers = ['lib', 'routes', 'cli']
    .flatMap((top) => readdirSync(join(root, top), { recursive: true }).map((f) => `${top}/${f}`))
    .concat('jarvis.ts')
    .filter(
      (f) => f.endsWith('.ts') && /secrets\??\.read\(/.test(readFileSync(join(root, f), 'utf8')),
    )
  const schema = z.toJSONSchema(fileShape, { io: 'input', unrepresentable: 'any' }) as Schema
  const settings = settingsIn(schema, []).filter((name) =>
    /(secret|key|token|pass\w*d|phrase)$/i.test(name),
  )
  assert.equal([...new Set([...readers, ...settings])].sort(), Object.keys(SOURCES).sort())
  const needed = [
    ...channelKinds,
    ...Object.values(SOURCES).flatMap((names) => names.match(/\w+/g) ?? []),
  ]
  assert.equal(
    needed.filter((name) => !places[name]),
    [],
  )
})

const values: Record<string, readonly string[]> = { id: ['1'], node: ['pve'], panel: panels }
const pathsOf = (path: string): string[] => {
  const name = /:(\w+)/.exec(path)?.[1]
  return name ? (values[name] ?? []).flatMap((v) => pathsOf(path.replace(`:${name}`, v))) : [path]
}

planted('no answer, page, log, alert, prompt or plain backup has one', async (world) => {
  const { jarvis, echo } = world
  const marks = [MARK, ...inBase64, jarvis.lab.tokens.audit.secret]
  const hasMark = (text: string) => marks.some((mark) => text.includes(mark))
  const left = new Map<string, string>()

  for (const [name, use] of Object.entries(places)) {
    const before = echo.echoes.length
    const told = await use(world, marked(name)).catch((error) => {
      if (error.code === 'ERR_ASSERTION') throw error
      return messageOf(error)
    })
    assert.ok(echo.echoes.slice(before).some(hasMark), `${name} got its secret: ${told}`)
    // People read again what they have typed themselves.
    left.set(
      `the answer of ${name}`,
      JSON.stringify(told, (key, v) => (key === 'question' ? '' : v)),
    )
  }
  assert.ok(jarvis.lines.some((line) => /not delivered.*\*\*\*/.test(line)))
  left.set('the log', jarvis.lines.join('\n'))
  left.set(
    'alerts and prompts',
    echo.bodies
      .join('\n')
      .replaceAll(`"topic":"t-${marked('ntfy')}"`, '')
      .replaceAll(`"token":"${PUSHOVER.secret}","user":"${PUSHOVER.user}"`, ''),
  )

  const file = join(jarvis.folder, 'backup.db')
  await backup(jarvis.db.file, file)
  left.set('the backup', readFileSync(file, 'latin1'))
  await restore(file, join(jarvis.folder, 'restored.db'), Number.MAX_SAFE_INTEGER)

  // Who may approve sees the exact command, and conversations show what their owner has typed.
  const typed = /^\/($|jarvis$|approvals|api\/actions|chat)/
  const routes = site.filter(({ method, path }) => method === 'get' && !path.endsWith('/live'))
  for (const path of routes.flatMap((route) => pathsOf(route.path)))
    for (const accept of ['text/html', 'application/json']) {
      const answer = await jarvis.get(path, typed.test(path) ? 'view' : 'alice', accept)
      if (answer.headers.get('content-type')?.includes('event-stream')) await answer.body?.cancel()
      else left.set(`${path} as ${accept}`, await answer.text())
    }
  assert.match(left.get('/settings/alerts as text/html')!, /answered 400: .*\*\*\*/)
  assert.equal(
    [...left]
      .filter(([, text]) => hasMark(text))
      .map(
        ([where, text]) => `${where}: ${new RegExp(`.{0,60}(${marks.join('|')})`).exec(text)?.[0]}`,
      ),
    [],
  )
})

planted('the password in the address of a webhook is sent as basic authentication', ({ echo }) => {
  assert.ok(echo.echoes.some((one) => one.includes(`hook:${marked('webhook')}/ /x/path-`)))
})

planted.run()
