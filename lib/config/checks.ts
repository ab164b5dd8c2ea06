/** A service check as people write it: in jarvis.yaml, in the form, and from Uptime Kuma. */
import { isIP } from 'node:net'
import * as z from 'zod'
import { type Place, parsePlace } from '../base/address.ts'
import { inUnit, spelled } from '../base/input/fit.ts'
import { withScheme } from '../base/input/values.ts'
import { DEFAULT_SITE, GUEST_REF } from '../base/sites.ts'

export const checkTypes = ['http', 'tcp', 'ping', 'dns', 'certificate', 'push'] as const
export type CheckType = (typeof checkTypes)[number]
export const WITH_ADDRESS = checkTypes.filter((type) => type !== 'push')
export const recordTypes = ['A', 'AAAA', 'CNAME', 'MX', 'NS', 'PTR', 'SOA', 'SRV', 'TXT'] as const

export const MOST_CHECKS = 2000
/** Enough for a monthly job. */
export const LONGEST_S = 35 * 86_400

/** `host`, `host:port` or `[v6]:port`; undefined also if neither it nor `port` gives a port. */
export const placeOf = (typed: string, port?: number): Place | undefined => {
  const bare = typed.replace(/^\w+:\/\/|[/?#].*$/g, '')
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

const name = text
  .max(60, 'must have at most 60 characters')
  .regex(/^[\p{L}\p{N}][^\p{C}/]*$/u, 'begins with a letter or digit, and has no slash')

const url = spelled(
  (typed) => (/^[\w-]+$/.test(typed) ? `http://${typed}` : withScheme(typed)),
  z
    .url({ protocol: /^https?$/, error: 'expected an http or https address', abort: true })
    .max(2000)
    .refine(
      (typed) => !/^\w+:\/\/[^/]*@/.test(typed),
      'must not hold a login; to check a protected page, accept its status 401',
    ),
)

const guest = z
  .union([z.int(), text], { error: 'expected the number of a guest' })
  .transform((typed) => String(typed).toLowerCase().replace(`${DEFAULT_SITE}:`, ''))
  .refine((ref) => GUEST_REF.test(ref), 'expected the number of a guest')

const fields = z.strictObject(
  {
    name: name.meta({ example: 'photos' }),
    http: url.optional().meta({ example: 'http://192.168.1.30:2283' }),
    tcp: text
      .refine((typed) => placeOf(typed) !== undefined, 'expected a host and a port')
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
      .optional()
      .meta({ example: 'mail.example.org:993' }),
    push: yesOrNo().optional().meta({ example: 'true' }),
    keyword: text.max(255).optional().meta({ example: 'Welcome' }),
    status: z
      .array(whole(100, 599), { error: 'expected a list of HTTP status codes' })
      .min(1, 'must not be empty')
      .max(500)
      .optional()
      .meta({ example: '[200, 401]' }),
    insecure: yesOrNo().optional().meta({ example: 'true' }),
    server: text
      .refine((typed) => isIP(placeOf(typed, 53)?.host ?? '') > 0, 'expected an IP address')
      .optional()
      .meta({ example: '192.168.1.2' }),
    record: z
      .enum(recordTypes, { error: 'not a record type' })
      .optional()
      .meta({ example: 'AAAA' }),
    warnDays: inUnit('days', whole(0, 365)).optional().meta({ example: '14' }),
    guest: guest.optional().meta({ example: '303, or berlin:303' }),
    unit: text
      .regex(/^[a-zA-Z0-9][\w@.-]{0,100}$/, 'expected the name of a systemd service')
      .optional()
      .meta({ example: 'nginx' }),
    container: text
      .regex(/^[a-zA-Z0-9][\w.-]{0,127}$/, 'expected the name of a Docker container')
      .optional()
      .meta({ example: 'immich_server' }),
    dependsOn: name.optional().meta({ example: 'the name of another check' }),
    everySeconds: inUnit('seconds', whole(5, LONGEST_S)).default(60),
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
  keyword: ['http'],
  status: ['http'],
  insecure: ['http', 'certificate'],
  warnDays: ['http', 'certificate'],
  server: ['dns'],
  record: ['dns'],
  graceSeconds: ['push'],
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
      mistake(`is only for checks of type ${types.join(' and ')}`, key)
  if (check.unit && check.container) mistake('a check has a unit or a container, not both', 'unit')
  if ((check.unit || check.container) && !check.guest) mistake('is missing', 'guest')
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
