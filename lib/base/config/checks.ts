/** A service check as people write it: in jarvis.yaml, in the form, and from Uptime Kuma. */

import { isIP } from 'node:net'
import * as z from 'zod'
import { type HostAndPort, parsePlace } from '../address.ts'
import { parseCalendarEvent } from '../calendar-event.ts'
import { anyCase, inUnit, spelled } from '../input/fit.ts'
import { withScheme } from '../input/values.ts'
import { DEFAULT_SITE, GUEST_REF } from '../sites.ts'

export const checkTypes = ['http', 'tcp', 'ping', 'dns', 'certificate', 'push'] as const
export type CheckType = (typeof checkTypes)[number]
export const WITH_ADDRESS = checkTypes.filter((type) => type !== 'push')
export const recordTypes = ['A', 'AAAA', 'CNAME', 'MX', 'NS', 'PTR', 'SOA', 'SRV', 'TXT'] as const

export const methods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'] as const
export const starttlsProtocols = ['smtp', 'imap', 'pop3'] as const
export const protocols = ['redis', 'mqtt', 'mysql', 'postgres', 'greeting'] as const
export type Protocol = (typeof protocols)[number]

export const MOST_CHECKS = 2000
/** Enough for a monthly job. */
export const LONGEST_S = 35 * 86_400

/** Without scheme, path and query, which may hold a key. */
export const hostAndPort = (typed: string): string => typed.replace(/^\w+:\/\/|[/?#].*$/gs, '')

/** `host`, `host:port` or `[v6]:port`; undefined also if neither it nor `port` gives a port. */
export const placeOf = (typed: string, port?: number): HostAndPort | undefined => {
  const bare = hostAndPort(typed)
  const place = bare.startsWith('-') ? undefined : parsePlace(bare)
  if (!place || /^(?:[^:]*|\[.*\]):\d+$/.test(bare)) return place
  return port === undefined ? undefined : { host: place.host, port }
}

const text = z.string({ error: 'expected text' }).trim().min(1, 'must not be empty')
const whole = (least: number, most: number) =>
  z
    .number({ error: 'expected a number' })
    .int('expected a whole number')
    .min(least, `must be at least ${least}`)
    .max(most, `must be at most ${most}`)
const yesOrNo = () => z.boolean({ error: 'expected true or false' })

/** What joins emoji and spells flags. No page or alert shows it (lib/base/invisible.ts). */
const JOINERS = /[\u200c\u{e0020}-\u{e007f}]|\u200d/gu

const name = text
  .overwrite((typed) => typed.replace(JOINERS, '').trim())
  .max(60, 'must have at most 60 characters')
  .regex(/^[\p{L}\p{N}]/u, 'must begin with a letter or digit')
  .regex(/^[^/]*$/, 'must not have a slash')
  .superRefine((typed, context) => {
    const code = /\p{C}/u.exec(typed)?.[0].codePointAt(0)?.toString(16).toUpperCase()
    if (code) context.addIssue(`must not have the invisible character U+${code.padStart(4, '0')}`)
  })

const schedule = text
  .overwrite((typed) => typed.toLowerCase().replace(/utc$/, 'UTC').replace(/,\s+/g, ','))
  .overwrite((typed) => typed.replace(/(?<=[a-z])[-–](?=mon|tue|wed|thu|fri|sat|sun)/g, '..'))
  .refine(
    (typed) => parseCalendarEvent(typed)?.(0, 'UTC') !== undefined,
    'expected days and a time as in Proxmox, such as mon..fri 02:00',
  )

const EVERY_S = 60

const url = spelled(
  (typed) => (/^[\w-]+$/.test(typed) ? `http://${typed}` : withScheme(typed)),
  z
    .url({ protocol: /^https?$/, error: 'expected an http or https address', abort: true })
    .max(2000)
    .refine(
      (typed) => !/^\w+:\/\/[^/]*@/.test(typed),
      'must not hold a login; that has a setting of its own',
    ),
)

const guest = z
  .union([z.int(), text], { error: 'expected the number of a guest' })
  .transform((typed) => String(typed).toLowerCase().replace(`${DEFAULT_SITE}:`, ''))
  .refine((ref) => GUEST_REF.test(ref), 'expected the number of a guest')

const NODE_REF = /^(?:[a-z][a-z0-9-]{0,23}:)?[A-Za-z0-9][A-Za-z0-9-]{0,62}$/

const node = text
  .transform((typed) => typed.replace(new RegExp(`^${DEFAULT_SITE}:`), ''))
  .refine((ref) => NODE_REF.test(ref), 'expected the name of a node')

/** Node refuses other names and values (RFC 9110, 5.1 and 5.5). Errors never repeat a value: it may be a key. */
const headers = z
  .record(z.string(), z.string({ error: 'expected text' }).max(4000), {
    error: 'expected names with their values',
  })
  .refine((all) => Object.keys(all).length <= 20, 'must have at most 20 headers')
  .refine(
    (all) => Object.keys(all).every((name) => /^[\w!#$%&'*+.^`|~-]+$/.test(name)),
    'each header needs a name without blanks, a colon and its value',
  )
  .refine(
    (all) => Object.values(all).every((value) => /^[\t\x20-\x7e\xa0-\xff]*$/.test(value)),
    'a value has a character that HTTP does not allow',
  )

const fields = z.strictObject(
  {
    name: name.meta({ example: 'photos' }),
    http: url.optional().meta({ example: 'http://192.168.1.30:2283' }),
    tcp: text
      .refine((typed) => placeOf(typed) !== undefined, 'expected a host and a port')
      .overwrite(hostAndPort)
      .optional()
      .meta({ example: '192.168.1.31:5432' }),
    ping: text
      .refine((typed) => placeOf(typed, 0)?.host === typed, 'expected a host without a port')
      .optional()
      .meta({ example: '192.168.1.1' }),
    dns: text
      .regex(/^\w[\w.-]{0,252}$/, 'expected the name to look up')
      .optional()
      .meta({ example: 'example.org' }),
    certificate: text
      .refine(
        (typed) => placeOf(typed, 443) !== undefined,
        'expected a host, with a port if it is not 443',
      )
      .overwrite(hostAndPort)
      .optional()
      .meta({ example: 'mail.example.org:993' }),
    push: yesOrNo().optional().meta({ example: 'true' }),
    protocol: z
      .enum(protocols, { error: 'expected redis, mqtt, mysql, postgres or greeting' })
      .optional()
      .meta({ example: 'postgres' }),
    connectTo: text
      .refine((typed) => isIP(typed) > 0, 'expected an IP address')
      .optional()
      .meta({ example: '192.168.1.5' }),
    uncached: yesOrNo().optional().meta({ example: 'true' }),
    keyword: text.max(255).optional().meta({ example: 'Welcome' }),
    invertKeyword: yesOrNo().optional().meta({ example: 'true' }),
    json: text.max(1000).optional().meta({ example: 'database = "ok"' }),
    method: z.enum(methods, { error: 'not a method of HTTP' }).optional().meta({ example: 'POST' }),
    headers: headers.optional().meta({ example: '{ X-Api-Key: abc }' }),
    body: text.max(10_000).optional().meta({ example: '\'{"query": "ping"}\'' }),
    login: text
      .max(1000)
      .regex(/:/, 'expected a user name, a colon and the password')
      .optional()
      .meta({ example: 'monitor:password' }),
    status: z
      .array(whole(100, 599), { error: 'expected a list of HTTP status codes' })
      .min(1, 'must not be empty')
      .max(500)
      .optional()
      .meta({ example: '[200, 401]' }),
    insecure: yesOrNo().optional().meta({ example: 'true' }),
    anyIssuer: yesOrNo().optional().meta({ example: 'true' }),
    server: text
      .refine((typed) => isIP(placeOf(typed, 53)?.host ?? '') > 0, 'expected an IP address')
      .overwrite(hostAndPort)
      .optional()
      .meta({ example: '192.168.1.2' }),
    record: z
      .enum(recordTypes, { error: 'not a record type' })
      .optional()
      .meta({ example: 'AAAA' }),
    answer: text.max(255).optional().meta({ example: '192.168.1.9' }),
    starttls: z
      .enum(starttlsProtocols, { error: 'expected smtp, imap or pop3' })
      .optional()
      .meta({ example: 'smtp' }),
    warnDays: inUnit('days', whole(0, 365)).optional().meta({ example: '14' }),
    guest: guest.optional().meta({ example: '303, or berlin:303' }),
    node: node.optional().meta({ example: 'pve, or berlin:pve' }),
    unit: text
      .regex(/^[a-zA-Z0-9][\w@.-]{0,100}$/, 'expected the name of a systemd service')
      .optional()
      .meta({ example: 'nginx' }),
    container: text
      .regex(/^[a-zA-Z0-9][\w.-]{0,127}$/, 'expected the name of a Docker container')
      .optional()
      .meta({ example: 'immich_server' }),
    mayReboot: yesOrNo().optional().meta({ example: 'true' }),
    restartAfterMinutes: z
      .union([inUnit('minutes', whole(1, 1440)), anyCase(z.literal('never'))], {
        error: 'expected 1 to 1440 minutes, or never',
      })
      .optional()
      .meta({ example: '10, or never' }),
    dependsOn: name.optional().meta({ example: 'the name of another check' }),
    everySeconds: inUnit('seconds', whole(5, LONGEST_S)).default(EVERY_S),
    schedule: schedule.optional().meta({ example: 'mon..fri 02:00' }),
    timeoutSeconds: inUnit('seconds', whole(1, 60)).default(10),
    graceSeconds: inUnit('seconds', whole(0, LONGEST_S)).optional().meta({ example: '600' }),
    retries: whole(0, 10_000).optional().meta({ example: '3' }),
    retrySeconds: inUnit('seconds', whole(5, LONGEST_S)).optional().meta({ example: '20' }),
    statusPage: yesOrNo().optional().meta({ example: 'true' }),
  },
  { error: 'expected a check: its name, and what it asks' },
)

export type CheckDefinition = z.infer<typeof fields>

/** Settings that only some types have. */
export const ONLY_FOR: Partial<Record<keyof CheckDefinition, readonly CheckType[]>> = {
  protocol: ['tcp'],
  connectTo: ['http'],
  uncached: ['dns'],
  keyword: ['http'],
  invertKeyword: ['http'],
  json: ['http'],
  method: ['http'],
  headers: ['http'],
  body: ['http'],
  login: ['http'],
  status: ['http'],
  insecure: ['http', 'certificate'],
  anyIssuer: ['http', 'certificate'],
  warnDays: ['http', 'certificate'],
  server: ['dns'],
  record: ['dns'],
  answer: ['dns'],
  starttls: ['certificate'],
  schedule: ['push'],
  graceSeconds: ['push'],
  mayReboot: WITH_ADDRESS,
  restartAfterMinutes: WITH_ADDRESS,
  retries: WITH_ADDRESS,
  retrySeconds: WITH_ADDRESS,
}

export const typeOf = (definition: CheckDefinition): CheckType =>
  checkTypes.find((type) => definition[type]) ?? 'push'

export const checkShape = fields.superRefine((check, context) => {
  const mistake = (message: string, ...path: string[]) =>
    context.addIssue({ code: 'custom', message, path })
  if (checkTypes.filter((type) => check[type]).length !== 1)
    return mistake(`a check needs exactly one of ${checkTypes.join(', ')}`)
  for (const [key, types] of Object.entries(ONLY_FOR))
    if (key in check && !types.includes(typeOf(check)))
      mistake(`is only for checks of type ${types.join(', ').replace(/, (?=\w+$)/, ' and ')}`, key)
  if (check.schedule && check.everySeconds !== EVERY_S)
    mistake('a check has an interval or a schedule, not both', 'everySeconds')
  if (check.invertKeyword && !check.keyword) mistake('is missing', 'keyword')
  if (check.uncached && check.answer)
    mistake('must be empty if the check bypasses the cache', 'answer')
  if (check.uncached && isIP(check.dns ?? ''))
    mistake('expected a domain if the check bypasses the cache', 'dns')
  if (check.retrySeconds && !check.retries) mistake('is missing', 'retries')
  if (check.method === 'HEAD' && (check.keyword || check.json))
    mistake('HEAD gets no page to search; choose GET', 'method')
  if (check.unit && check.container) mistake('a check has a unit or a container, not both', 'unit')
  if (
    (check.unit || check.container || check.mayReboot || check.restartAfterMinutes) &&
    !(check.guest || check.node)
  )
    mistake('is missing', 'guest')
  if (check.node && check.guest) mistake('a check has a guest or a node, not both', 'node')
  if (check.node && check.mayReboot) mistake('Jarvis never reboots a node for a check', 'mayReboot')
  if (check.dependsOn?.toLowerCase() === check.name.toLowerCase())
    mistake('must name another check', 'dependsOn')
})

export const checkList = z
  .array(checkShape, { error: 'expected a list of checks' })
  .max(MOST_CHECKS, `must have at most ${MOST_CHECKS} checks`)
  .superRefine((checks, context) => {
    const names = checks.map((check) => check.name.toLowerCase())
    for (const [i, one] of names.entries())
      if (names.indexOf(one) !== i)
        context.addIssue({ code: 'custom', message: 'is used twice', path: [i, 'name'] })
  })
  .default([])
  .meta({ example: 'a list like "- { name: photos, http: http://192.168.1.30, guest: 303 }"' })
