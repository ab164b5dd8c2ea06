/** The settings of `jarvis.yaml` with their types, defaults and examples for error messages. */

import * as z from 'zod'
import { isUserName, parseFingerprint, parseMac, parseNetwork, parsePlace } from '../address.ts'
import { isTimeZone } from '../format.ts'
import { anyCase, inUnit, spelled } from '../input/fit.ts'
import { parseBoolean, parseTimeOfDay, parseTimeRange, withScheme } from '../input/values.ts'
import { withSmallKind } from '../keys.ts'
import { DEFAULT_SITE, SITE_ID } from '../sites.ts'
import { minuteText } from '../time-window.ts'
import { isTokenId } from '../token-id.ts'
import { exampleFor as exampleIn } from '../yaml/schema-hints.ts'
import { checkList } from './checks.ts'

const ZONE_MESSAGE = 'not a time zone that this machine knows'

const NAME = /^[a-zA-Z0-9]([\w.-]{0,252})$/
const text = z.string({ error: 'expected text' }).min(1, 'must not be empty')
const whole = (least: number, most: number) =>
  z
    .number({ error: 'expected a number' })
    .int('expected a whole number')
    .min(least, `must be at least ${least}`)
    .max(most, `must be at most ${most}`)

/** Text that `parse` brings into its usual form; undefined is a mistake. */
const parsed = (parse: (text: string) => string | undefined, mistake: string) =>
  text.transform((typed, context) => {
    const found = parse(typed)
    if (found !== undefined) return found
    context.addIssue({ code: 'custom', message: mistake })
    return z.NEVER
  })

const user = text.refine(isUserName, 'not a user name').meta({ example: 'root' })

/** The address without the scheme and path that a browser adds. */
const nodeAddress = (typed: string): string | undefined =>
  parsePlace(typed) && typed.trim().replace(/^https:\/\/|[/?#].*$/gi, '')
const sshAddress = (typed: string): string | undefined =>
  /^\[.*\]$|^[^:]*$|:.*:/.test(typed) ? parsePlace(typed)?.host : undefined
const sshHost = {
  address: parsed(
    sshAddress,
    'expected a host name or address; the port of SSH has a line of its own',
  )
    .meta({ example: '192.168.1.50' })
    .optional(),
  port: whole(1, 65535).meta({ example: '22' }).optional(),
  user: user.optional(),
}

const node = z.strictObject({
  name: text
    .regex(
      /^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$/,
      'not a node name, which has only a-z, digits and hyphens',
    )
    .meta({ example: 'pve' }),
  address: parsed(
    nodeAddress,
    'expected a host name or address, with a port if it is not 8006',
  ).meta({ example: '192.168.1.50' }),
  aliases: z
    .array(text, { error: 'expected a list of names' })
    .default([])
    .meta({ example: '[master]' }),
  mac: parsed(parseMac, 'not a MAC address').optional().meta({ example: 'bc:24:11:2e:5f:01' }),
  fingerprint: parsed(parseFingerprint, 'not a SHA-256 fingerprint')
    .optional()
    .meta({ example: '32 pairs like AB:CD:…, as pvenode cert info prints them' }),
  ssh: z.strictObject(sshHost).optional().meta({ example: '{ port: 2222 }' }),
})

const token = z.strictObject({
  id: text
    .refine(isTokenId, 'not a token id, which is USER@REALM!NAME')
    .meta({ example: 'jarvis@pve!audit' }),
  secret: text.optional().meta({ example: 'the value that pveum printed, or secretFile' }),
  secretFile: text.optional().meta({ example: 'secrets/audit' }),
  roles: z
    .array(
      z
        .enum(['audit', 'operate', 'environments', 'manage', 'destroy', 'restore', 'backups'], {
          error: 'not a role',
        })
        .meta({ example: 'audit, operate, environments, manage or destroy' }),
      {
        error: 'expected a list of roles',
      },
    )
    .min(1, 'a token needs a role')
    .meta({ example: '[audit, operate]' }),
})

const cluster = z
  .strictObject(
    {
      ca: text.optional().meta({ example: 'ca: pve-root-ca.pem' }),
      nodes: z
        .array(node, { error: 'expected a list of nodes' })
        .min(1, 'needs at least one node')
        .meta({ example: 'a list like "- { name: pve, address: 192.168.1.50 }"' }),
      tokens: z
        .array(token, { error: 'expected a list of tokens' })
        .min(1, 'needs at least one token')
        .meta({
          example: 'a list like "- { id: jarvis@pve!audit, secretFile: token, roles: [audit] }"',
        }),
    },
    { error: 'expected the cluster: its nodes and tokens' },
  )
  .meta({ example: 'see jarvis.example.yaml, or let jarvis setup write it' })

/** Trusting a larger network would let nearly everybody choose the address that Jarvis records. */
const LARGEST_NETWORK = 8
const proxy = text
  .refine((typed) => parseNetwork(typed) !== undefined, 'not an address or network')
  .refine(
    (typed) => (parseNetwork(typed)?.bits ?? LARGEST_NETWORK) >= LARGEST_NETWORK,
    'this network is so large that anybody could forge an address',
  )
  .meta({ example: '127.0.0.1, or 172.18.0.0/16 for a proxy in a container' })

const server = z.strictObject({
  host: text.default('0.0.0.0'),
  port: whole(0, 65535).default(4000),
  viewers: whole(1, 100_000).optional().meta({ example: '3000' }),
  url: z
    .url({ protocol: /^https?$/, error: 'expected an http or https address' })
    .optional()
    .meta({ example: 'https://jarvis.home:4000' }),
  hosts: z
    .array(text.regex(NAME, 'not a host name').meta({ example: 'jarvis.home' }), {
      error: 'expected a list of names',
    })
    .default([])
    .meta({ example: '[jarvis.home]' }),
  proxies: z
    .array(proxy, { error: 'expected a list of addresses' })
    .default([])
    .meta({ example: '[127.0.0.1, 172.18.0.0/16]' }),
  serviceDomain: anyCase(text.regex(/^[a-z0-9-]+(\.[a-z0-9-]+)*\.[a-z][a-z0-9-]*$/, 'not a domain'))
    .optional()
    .meta({ example: 'env.home' }),
  tls: z
    .strictObject({ cert: text, key: text })
    .optional()
    .meta({ example: '{ cert: tls.crt, key: tls.key }' }),
  https: z.boolean({ error: 'expected true or false' }).optional().meta({ example: 'true' }),
  acme: z
    .strictObject({
      dns: text.meta({ example: 'cloudflare, duckdns, or the path of a program' }),
      names: z
        .array(text.regex(/^(\*\.)?[\w-]+(\.[\w-]+)+$/, 'not a public host name'), {
          error: 'expected a list of names',
        })
        .optional()
        .meta({ example: '[jarvis.example.com]' }),
      email: z
        .email({ error: 'not an email address' })
        .optional()
        .meta({ example: 'me@example.com' }),
      directory: z
        .url({ protocol: /^https$/, error: 'expected an https address' })
        .default('https://acme-v02.api.letsencrypt.org/directory'),
      ca: text.optional().meta({ example: 'step-ca.pem' }),
    })
    .optional()
    .meta({ example: '{ dns: cloudflare }' }),
})

const intervals = {
  seconds: inUnit(
    'seconds',
    z
      .number({ error: 'expected a number' })
      .min(2, 'must be at least 2')
      .max(300, 'must be at most 300'),
  ),
  fastSeconds: inUnit('seconds', whole(1, 60)),
  storageSeconds: inUnit('seconds', whole(5, 3600)),
  backupMinutes: inUnit('minutes', whole(1, 1440)),
  /** 0 = never look inside guests. */
  insideMinutes: inUnit('minutes', whole(0, 1440)),
  /** 0 = ask registries for newer images only when an update needs it. */
  imageHours: inUnit('hours', whole(0, 720)),
}
const poll = z.strictObject({
  // Proxmox closes a connection after five idle seconds, and a new one costs more than a poll.
  seconds: intervals.seconds.default(4.5),
  fastSeconds: intervals.fastSeconds.default(2),
  storageSeconds: intervals.storageSeconds.default(30),
  backupMinutes: intervals.backupMinutes.default(10),
  insideMinutes: intervals.insideMinutes.default(5),
  imageHours: intervals.imageHours.default(24),
})

/** `upid:` would read as the id of a Proxmox task. */
export const siteId = text
  .regex(SITE_ID, 'an id has up to 24 small letters, digits and hyphens, and begins with a letter')
  .refine((id) => id !== DEFAULT_SITE && id !== 'upid', 'this id is reserved; choose another')
  .meta({ example: 'berlin' })
export const siteName = text.max(60, 'must have at most 60 characters').meta({ example: 'Berlin' })

const site = z.strictObject(
  {
    id: siteId.optional(),
    name: siteName.optional(),
    ...cluster.shape,
    poll: z.strictObject(intervals).partial().optional().meta({ example: '{ seconds: 15 }' }),
  },
  { error: 'expected a site: its id, nodes and tokens' },
)

export const backupServerName = anyCase(
  text.regex(SITE_ID, 'a name has up to 24 letters, digits and hyphens, and begins with a letter'),
).meta({ example: 'pbs' })

const backupServer = z.strictObject(
  {
    name: backupServerName,
    address: parsed(
      nodeAddress,
      'expected a host name or address, with a port if it is not 8007',
    ).meta({ example: '192.168.1.70' }),
    fingerprint: parsed(parseFingerprint, 'not a SHA-256 fingerprint')
      .optional()
      .meta({ example: '32 pairs like ab:cd:…, as proxmox-backup-manager cert info prints them' }),
    ca: text.optional().meta({ example: 'ca: home-ca.pem' }),
    token: token
      .omit({ roles: true })
      .meta({ example: '{ id: jarvis@pbs!jarvis, secretFile: secrets/pbs }' }),
    sleeps: z.boolean({ error: 'expected true or false' }).default(false),
  },
  { error: 'expected a backup server: its name, address and token' },
)

const keep = z.strictObject({
  eventsDays: inUnit('days', whole(1, 3650)).default(90),
  /** 0 = for ever. */
  auditDays: inUnit('days', whole(0, 36_500)).default(730),
})

const backups = z.strictObject({
  folder: text.optional().meta({ example: '/mnt/nas/jarvis' }),
  /** 0 = no nightly backups. */
  count: whole(0, 1000).default(7),
  withSecrets: z.boolean({ error: 'expected true or false' }).default(false),
})

const sessions = z.strictObject({
  idleHours: inUnit('hours', whole(1, 24 * 30)).default(12),
  absoluteDays: inUnit('days', whole(1, 365)).default(30),
})

const ssh = z.strictObject({
  user: user.default('root'),
  port: whole(1, 65535).default(22),
  keyFile: text.optional().meta({ example: 'secrets/ssh_key' }),
  passphraseFile: text.optional().meta({ example: 'secrets/ssh_passphrase' }),
  agent: text.optional().meta({ example: 'SSH_AUTH_SOCK, or the path of its socket' }),
  hosts: z
    .array(
      z.strictObject({
        ...sshHost,
        name: text
          .regex(/^[a-zA-Z0-9]([\w.-]{0,61}[a-zA-Z0-9])?$/, 'not a name')
          .meta({ example: 'docker' }),
        address: sshHost.address.unwrap(),
        aliases: z
          .array(text, { error: 'expected a list of names' })
          .default([])
          .meta({ example: '[containers]' }),
      }),
      { error: 'expected a list of hosts' },
    )
    .default([])
    .meta({ example: 'a list like "- { name: docker, address: 192.168.1.60 }"' }),
})

const wake = z.strictObject({
  broadcast: z
    .ipv4({ error: 'expected a broadcast address' })
    .optional()
    .meta({ example: '192.168.1.255' }),
  port: whole(1, 65535).default(9),
})

const IN_SITE = `(?:(?!${DEFAULT_SITE}:)${SITE_ID.source.slice(1, -1)}:)?`
const THING = new RegExp(
  `^(guest/${IN_SITE}[1-9]\\d{2,8}|node/${IN_SITE}[a-zA-Z0-9-]{1,63}|storage/${IN_SITE}[\\w.-]{1,100})$`,
)
const thing = spelled(
  (typed) =>
    withSmallKind(typed)
      .replace(/\/[\w-]+:/, (id) => id.toLowerCase())
      .replace(`/${DEFAULT_SITE}:`, '/'),
  text.regex(THING, 'expected guest/NUMBER, node/NAME or storage/NAME'),
).meta({ example: 'guest/302, node/pve or storage/backup' })
const things = z
  .array(thing, { error: 'expected a list' })
  .default([])
  .meta({ example: '[guest/302]' })

/** Variables and forms take these values by the same rules as the file. */
export const singleValues = {
  url: server.shape.url.unwrap(),
  host: server.shape.hosts.unwrap().element,
  proxy,
  thing,
}

const safety = z.strictObject({
  runsIn: thing.optional().meta({ example: 'guest/103' }),
  runsOutside: z.boolean({ error: 'expected true or false' }).optional().meta({ example: 'true' }),
  roles: z
    .strictObject({
      model: things,
      dns: things,
      gateway: things,
      vpn: things,
      proxy: things,
      mail: things,
      backup: things,
      quorum: things,
    })
    .prefault({}),
})

const containers = z.strictObject({
  hosts: z
    .array(text.meta({ example: 'the name of a host below ssh.hosts, or of a node' }), {
      error: 'expected a list of names',
    })
    .default([])
    .meta({ example: '[docker]' }),
})

const CLOCK = '(?:[01][0-9]|2[0-3]):[0-5][0-9]'
/** The usual spelling of the times in a text, or `off`. */
const timesOrOff = (times: (text: string) => number[]) => (typed: string) =>
  times(typed).map(minuteText).join('-') || (parseBoolean(typed) === false ? 'off' : undefined)

const wall = z.strictObject({
  night: spelled(
    timesOrOff((typed) => Object.values(parseTimeRange(typed) ?? {})),
    text.regex(new RegExp(`^(?:off|${CLOCK}-${CLOCK})$`), 'not two times of day'),
  )
    .default('off')
    .meta({ example: '"22:30-06:30"' }),
})

const repairs = z.strictObject({
  off: z
    .array(anyCase(z.string().regex(/^[a-z0-9][a-z0-9-]*$/, 'expected the name of a runbook')))
    .default([]),
  crashEvidence: z.boolean().default(false),
  logLinesInAlerts: z.int().min(0).max(8).default(5).meta({ example: '5' }),
  investigationsPerDay: z.int().min(0).max(100).optional().meta({ example: '5' }),
})

const report = z.strictObject({
  at: spelled(
    timesOrOff((typed) => [parseTimeOfDay(typed) ?? []].flat()),
    text.regex(new RegExp(`^(?:off|${CLOCK})$`), 'not a time of day'),
  )
    .default('14:00')
    .meta({ example: '"07:00", or off' }),
})

const folders = z
  .array(text.regex(/^\/[^\0\n]*$/, 'expected an absolute path'), {
    error: 'expected a list of paths',
  })
  .meta({ example: '[/opt, /srv]' })

const names = z.array(z.union([text, z.int().transform(String)], { error: 'expected a name' }), {
  error: 'expected a list of names',
})

const contextFile = z.strictObject({
  hosts: names.min(1, 'expected at least one host').meta({ example: '[pve, agent1]' }),
  path: text
    .regex(/^(?:\/(?!\.\.?\/)[\w.-]+)+\.md$/, 'expected the absolute path of a .md file')
    .meta({ example: '/root/CLAUDE.md' }),
  text: text.max(20_000, 'must be at most 20,000 characters').optional(),
})

const placementRule = z.strictObject({
  languages: names.default([]).meta({ example: '[Python]' }),
  markers: names.default([]).meta({ example: '[compose.yaml]' }),
  nameContains: names.default([]).meta({ example: '[llm, whisper]' }),
  overGiB: inUnit(
    'GiB',
    z.number({ error: 'expected a number' }).positive('must be above 0'),
  ).optional(),
  belongsOn: names.min(1, 'expected at least one host').meta({ example: '[agent1]' }),
  reason: text.max(200, 'must be at most 200 characters').meta({ example: 'It has the GPU.' }),
})

const projects = z.strictObject({
  /** 0 = only on request. */
  everyHours: inUnit('hours', whole(0, 24 * 30)).default(6),
  roots: folders.default(['/root', '/home', '/opt', '/srv', '/var/www']),
  hosts: z
    .record(text, folders, { error: 'expected names, each with a list of paths' })
    .default({})
    .meta({ example: '{ pve: [/opt, /mnt/pve/nas/code], adguard: [] }' }),
  exclude: z
    .array(text, { error: 'expected a list of names or paths' })
    .default([])
    .meta({ example: '[downloads, /srv/media]' }),
  backedUp: z
    .array(text.regex(/^(?:[a-z0-9-]+:)?[\w.-]+:\//, 'expected HOST:/PATH'), {
      error: 'expected a list',
    })
    .default([])
    .meta({ example: '["pve:/opt"]' }),
  contextFiles: z.array(contextFile, { error: 'expected a list' }).default([]),
  placement: z.array(placementRule, { error: 'expected a list' }).default([]),
  depth: whole(1, 12).default(5),
  maxFiles: whole(100, 10_000_000).default(500_000),
  maxMinutes: inUnit('minutes', whole(1, 120)).default(15),
  cpuPercent: inUnit('percent', whole(1, 100)).default(4),
})

const address = z.url({ protocol: /^https?$/, error: 'expected an http or https address' })
const addressAtHome = spelled(withScheme, address.clone())
const dollars = inUnit('dollars', z.number().min(0))
const usd = z.union([z.literal('off'), dollars], {
  error: 'expected US dollars, or "off"',
})

const price = z.strictObject({ in: dollars, out: dollars })

const claude = z.strictObject({
  apiKey: text
    .optional()
    .meta({ example: 'apiKeyFile: secrets/claude, or the variable JARVIS_CLAUDE_KEY_FILE' }),
  apiKeyFile: text.optional().meta({ example: 'secrets/claude' }),
  baseUrl: address.default('https://api.anthropic.com'),
  models: z
    .strictObject({
      routine: text.default('claude-haiku-5-5'),
      complex: text.default('claude-sonnet-5-5'),
    })
    .prefault({})
    .meta({ example: '{ routine: claude-haiku-5-5, complex: claude-sonnet-5-5 }' }),
  prices: z
    .record(text, price)
    .optional()
    .meta({ example: '{ claude-opus-5-6: { in: 4, out: 20 } }' }),
})
/** The settings if there is only a key. */
export const claudeDefaults = claude.parse({})

const localModel = z.strictObject({
  apiKey: text.optional(),
  apiKeyFile: text.optional().meta({ example: 'secrets/local-model' }),
  url: addressAtHome.meta({ example: 'http://192.168.1.60:8080' }),
  model: text
    .optional()
    .meta({ example: 'what the server calls it; leave it out for llama-server' }),
  contextTokens: whole(512, 10_000_000).optional().meta({ example: '8192' }),
  loadMinutes: inUnit('minutes', whole(1, 60)).default(5),
  firstMinutes: inUnit('minutes', whole(1, 120)).default(20),
  pauseSeconds: inUnit('seconds', whole(5, 3600)).default(120),
})

/** A local model with default settings; undefined if `url` is not valid. */
export const localAt = (url: string) => localModel.safeParse({ url: withScheme(url) }).data

const cloud = z.strictObject({
  provider: text.meta({ example: 'openai' }),
  model: text.meta({ example: 'what the provider calls it' }),
  price: price.optional().meta({ example: '{ in: 0.25, out: 2 }' }),
  contextTokens: whole(512, 10_000_000).optional().meta({ example: '128000' }),
  baseUrl: address.optional(),
})

const llm = z.strictObject({
  claude: claude.optional(),
  cloud: cloud.optional(),
  local: localModel.optional(),
  budget: z.strictObject({ dayUsd: usd.default(1), monthUsd: usd.default(20) }).prefault({}),
  agentBudget: z.strictObject({ dayUsd: usd.optional(), monthUsd: usd.optional() }).prefault({}),
  private: z
    .enum(['local', 'any'], { error: 'expected local or any' })
    .default('any')
    .meta({ example: 'local' }),
})

/** The longest that a speech server may be given for one request. */
export const MAX_VOICE_SECONDS = 120

const speechServer = addressAtHome.meta({ example: 'http://192.168.1.60:8880' })
const voice = z.strictObject({
  enabled: z.boolean({ error: 'expected true or false' }).default(false),
  language: spelled(
    (typed) => typed.toLowerCase().replace(/[-_](..)$/, (_, region) => `-${region.toUpperCase()}`),
    text.regex(/^[a-z]{2,3}(-[A-Z]{2})?$/, 'not a language tag'),
  ).default('en-GB'),
  timeoutSeconds: inUnit('seconds', whole(1, MAX_VOICE_SECONDS)).default(15),
  speech: z
    .strictObject({ url: speechServer, model: text.default('tts-1'), voice: text.default('fable') })
    .optional(),
  transcription: z.strictObject({ url: speechServer, model: text.default('whisper-1') }).optional(),
})

const groups = z
  .array(text, { error: 'expected a list of groups' })
  .default([])
  .meta({ example: '[admins]' })

const oidc = z.strictObject({
  name: text.max(40, 'must have at most 40 characters').optional().meta({ example: 'Authelia' }),
  issuer: address.meta({ example: 'https://auth.home' }),
  clientId: text.meta({ example: 'jarvis' }),
  clientSecret: text.optional().meta({ example: 'clientSecretFile: secrets/oidc' }),
  clientSecretFile: text.optional().meta({ example: 'secrets/oidc' }),
  claim: text.default('groups'),
  roles: z.strictObject({ view: groups, operate: groups, admin: groups }).prefault({}),
})

const login = z.strictObject({ oidc: oidc.optional() })

export const fileShape = z.strictObject(
  {
    server: server.prefault({}),
    cluster: cluster.optional(),
    clusters: z
      .array(site, { error: 'expected a list of sites' })
      .default([])
      .meta({ example: 'a list like "- { id: berlin, ca: …, nodes: […], tokens: […] }"' }),
    backupServers: z
      .array(backupServer, { error: 'expected a list of backup servers' })
      .default([])
      .meta({ example: 'a list like "- { name: pbs, address: …, fingerprint: …, token: … }"' }),
    poll: poll.prefault({}),
    timeZone: text.refine(isTimeZone, ZONE_MESSAGE).optional().meta({ example: 'Europe/Berlin' }),
    sessions: sessions.prefault({}),
    login: login.prefault({}),
    keep: keep.prefault({}),
    backups: backups.prefault({}),
    ssh: ssh.prefault({}),
    wake: wake.prefault({}),
    safety: safety.prefault({}),
    containers: containers.prefault({}),
    checks: checkList,
    wall: wall.prefault({}),
    voice: voice.prefault({}),
    report: report.prefault({}),
    repairs: repairs.prefault({}),
    projects: projects.prefault({}),
    llm: llm.prefault({}),
  },
  { error: 'expected settings, one a line' },
)

export type FileShape = z.infer<typeof fileShape>

/** The defaults, for demo mode and the first set-up, which have no file. */
export const defaults = (): FileShape => fileShape.parse({})

/** An example for the setting at `path`, shown beside a mistake. */
export const exampleFor = (path: readonly PropertyKey[]): string | undefined =>
  exampleIn(fileShape, path)
