/** Turns the form of a check into its definition, and back. */

import { isIP } from 'node:net'
import * as z from 'zod'
import {
  type CheckDefinition,
  checkShape,
  checkTypes,
  placeOf,
} from '../../lib/base/config/checks.ts'
import { AppError } from '../../lib/base/errors.ts'
import { parseJson } from '../../lib/base/input/json.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef, parseRef } from '../../lib/base/sites.ts'
import { checkOf, machineOf } from '../../lib/cluster/checks/define.ts'
import { guessProtocol } from '../../lib/cluster/checks/protocols.ts'
import { mistakeInQuery } from '../../lib/cluster/checks/run/content.ts'
import type { Check } from '../../lib/cluster/checks/types.ts'
import type { NodeState } from '../../lib/cluster/state/types.ts'
import { ASKED_FOR, BY_PORT, type CheckForm } from '../../views/checks/form.ts'
import type { AppContext } from '../context.ts'
import { maybe } from '../http/fields.ts'
import { checkBody } from '../http/validate.ts'

const SETTINGS =
  `name keyword invertKeyword json method headers body login status insecure server record
  answer starttls warnDays guest node unit container dependsOn everySeconds timeoutSeconds graceSeconds
  schedule retries retrySeconds statusPage mayReboot restartAfterMinutes protocol connectTo uncached anyIssuer`.split(
    /\s+/,
  ) as (keyof CheckDefinition)[]

/** The settings of jarvis.yaml as texts, with `type` and `target` in place of `http:` and the like. */
export const checkFields = () =>
  z.strictObject({
    ...Object.fromEntries(SETTINGS.map((name) => [name, maybe(10_000)])),
    type: z.enum(checkTypes),
    target: maybe(2000),
    period: maybe(100).meta({ description: 'For a push check, in place of everySeconds.' }),
  })

type Fields = { type: Check['type'] } & Record<string, string | undefined>

/** A line without a colon gets no name, which the check refuses. */
const headerIn = (line: string): [string, string] => {
  const [, name = '', value = ''] = /^([^:]*):(.*)$/.exec(line) ?? []
  return [name.trim(), value.trim()]
}

/** One a line, or JSON as in Uptime Kuma. */
const headersIn = (typed: string): unknown => {
  try {
    return parseJson(typed)
  } catch {
    return Object.fromEntries(typed.split(/(?<!\s)\s*\n\s*/).map(headerIn))
  }
}

/** `200-299` stands for each of its codes. */
const codesIn = (word: string): unknown[] => {
  const [, from = 1, to = 0] = /^(\d{3})-(\d{3})$/.exec(word)?.map(Number) ?? []
  return from <= to ? Array.from({ length: to - from + 1 }, (_, i) => from + i) : [word]
}

const settingIn = (name: keyof CheckDefinition, typed: string): unknown => {
  if (name === 'status') return (typed.match(/[^\s,;]+/g) ?? []).flatMap(codesIn)
  if (name === 'headers') return headersIn(typed)
  // Browsers send the line breaks of a text area as CRLF.
  return name === 'body' ? typed.replaceAll('\r\n', '\n') : typed
}

/** Throws `invalid`. A form sends the fields of all types; those of others are ignored. */
export const definitionIn = async (app: AppContext, fields: Fields): Promise<CheckDefinition> => {
  const { type, target = '' } = fields
  const given = SETTINGS.flatMap((name) => {
    const isPeriod = name === 'everySeconds' && type === 'push' && fields.period
    const value = (isPeriod ? fields.period : fields[name])?.trim()
    if (!value || ASKED_FOR[name]?.includes(type) === false) return []
    return [[name, settingIn(name, value)]]
  })
  const asked = { [type]: type === 'push' ? true : target.trim() }
  // Found first, because a unit or container needs a guest.
  const address = type === 'dns' ? fields.server : type === 'push' ? undefined : target
  const connectTo = type === 'http' && fields.connectTo?.trim()
  const host = connectTo || placeOf(address?.trim() ?? '', 0)?.host
  const chosen = Object.fromEntries(given)
  const node = chosen.unit || chosen.container ? findNodeAt(app, host)?.name : undefined
  const guest = guestAt(app, host)
  const settings = { ...chosen, ...asked }
  if (settings.protocol === BY_PORT.value) {
    settings.protocol = guessProtocol(placeOf(target.trim())?.port ?? 0)
    if (!settings.protocol) delete settings.protocol
  }
  if (guest && !chosen.node) settings.guest ??= guest
  if (node && !settings.guest) settings.node ??= node
  const definition = withNode(app, checkBody(checkShape, settings))
  const mistake = definition.json && (await mistakeInQuery(definition.json))
  if (mistake) throw invalid('json', mistake)
  // Many mean the server by it, but the check would ask another one for the name of that address.
  if (isIP(definition.dns ?? '') && !definition.server && definition.record !== 'PTR')
    throw invalid(
      'dns',
      'expected the name to look up. Enter the DNS server under Advanced, or choose PTR there',
    )
  return definition
}

const invalid = (field: string, what: string): AppError =>
  new AppError('invalid', `${field}: ${what}.`, {
    details: { [field]: what },
    code: 'wrong-fields',
  })

/** Names the mistakes in a definition by the fields of its form. */
export const toFormError = (error: AppError, { type, guest }: Fields): AppError => {
  const mistakes = Object.entries(error.kind === 'invalid' ? (error.details ?? {}) : {}).flatMap(
    ([path, what]) => {
      const key = path.split('.')[0]
      if (key === 'everySeconds' && type === 'push') return [['period', String(what)]]
      if (key === 'guest' && !guest)
        return [[key, 'choose the guest or node of this unit or container']]
      const name = checkTypes.some((type) => type === key)
        ? 'target'
        : SETTINGS.find((one) => one === key)
      return name ? [[name, String(what)]] : []
    },
  )
  return mistakes.length > 0
    ? new AppError('invalid', error.message, {
        details: Object.fromEntries(mistakes),
        code: 'wrong-fields',
      })
    : error
}

export const addressOf = (
  { sites }: Pick<AppContext, 'sites'>,
  guest: { site?: string | undefined; vmid: number },
) => sites.find(guest.site)?.guestAddresses.of(guest.vmid)

/** The guest that has this address, if exactly one has. */
const guestAt = (app: AppContext, host: string | undefined): string | undefined => {
  if (!host) return undefined
  const [guest, other] = app.cluster.snapshot().guests.filter((one) => addressOf(app, one) === host)
  return guest && !other ? guestRef(guest) : undefined
}

const findNodeAt = ({ cluster }: AppContext, host: string | undefined): NodeState | undefined => {
  const [node, other] = cluster.snapshot().nodes.filter(({ address }) => host && address === host)
  return other ? undefined : node
}

/** A ping, or a check of Proxmox' own port, is about no application. */
const withNode = (app: AppContext, definition: CheckDefinition): CheckDefinition => {
  const { host, port } = checkOf(definition, 'added')
  const node = machineOf(definition) ? undefined : findNodeAt(app, host)
  if (!node) return definition
  const inside = app.sites.find(node.site)?.insides?.of(keyOf('node', parseRef(node.name).name))
  return inside?.ports.some((one) => one.port === port)
    ? { ...definition, node: node.name }
    : definition
}

export const withGuest = (app: AppContext, definition: CheckDefinition): CheckDefinition => {
  const guest = definition.guest ?? guestAt(app, checkOf(definition, 'added').host)
  return guest ? { ...definition, guest } : withNode(app, definition)
}

const UNITS = Object.entries({ d: 86_400, h: 3600, min: 60 })

/** In the largest unit that loses nothing. */
const timeText = (seconds: number | undefined): string => {
  if (seconds === undefined) return ''
  const [unit, size] = UNITS.find(([, size]) => seconds > 0 && seconds % size === 0) ?? ['s', 1]
  return `${seconds / size} ${unit}`
}

export const formFor = ({ cluster, checks }: AppContext, check?: Check): CheckForm => ({
  values: check
    ? {
        ...Object.fromEntries(
          SETTINGS.map((name) => [name, [check[name] ?? []].flat().join(', ')]),
        ),
        headers: Object.entries(check.headers ?? {})
          .map((header) => header.join(': '))
          .join('\n'),
        [check.type === 'push' ? 'period' : 'everySeconds']: check.schedule
          ? ''
          : timeText(check.everySeconds),
        retrySeconds: timeText(check.retrySeconds),
        timeoutSeconds: timeText(check.timeoutSeconds),
        graceSeconds: timeText(check.graceSeconds),
        type: check.type,
        target: check.type === 'push' ? '' : check[check.type],
      }
    : {},
  guests: cluster
    .snapshot()
    .guests.filter(({ template }) => !template)
    .map((guest) => ({ value: guestRef(guest), text: `${guestRef(guest)} ${guest.name}` })),
  nodes: cluster.snapshot().nodes.map(({ name }) => ({ value: name, text: name })),
  others: checks.list().flatMap(({ check: { name } }) => (name === check?.name ? [] : name)),
})
