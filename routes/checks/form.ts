/** Turns the form of a check into its definition, and back. */
import * as z from 'zod'
import { guestRef } from '../../lib/base/sites.ts'
import { checkOf } from '../../lib/checks/define.ts'
import type { Check } from '../../lib/checks/types.ts'
import { type CheckDefinition, checkShape, checkTypes, ONLY_FOR } from '../../lib/config/checks.ts'
import type { CheckForm } from '../../views/checks/form.ts'
import type { AppContext } from '../context.ts'
import { maybe } from '../http/fields.ts'
import { checkBody } from '../http/validate.ts'

const SETTINGS = [
  ...['name', 'keyword', 'status', 'insecure', 'server', 'record', 'warnDays', 'guest', 'unit'],
  ...['container', 'dependsOn', 'everySeconds', 'timeoutSeconds', 'graceSeconds'],
] as (keyof CheckDefinition)[]

/** The settings of jarvis.yaml as texts, with `type` and `target` in place of `http:` and the like. */
export const checkFields = () =>
  z.strictObject({
    ...Object.fromEntries(SETTINGS.map((name) => [name, maybe(3000)])),
    type: z.enum(checkTypes),
    target: maybe(2000),
  })

type Fields = { type: Check['type'] } & Record<string, string | undefined>

/** Throws `invalid`. A form sends the fields of all types; those of others are ignored. */
export const definitionIn = (app: AppContext, fields: Fields): CheckDefinition => {
  const { type, target = '' } = fields
  const given = SETTINGS.flatMap((name) => {
    const value = fields[name]?.trim()
    if (!value || ONLY_FOR[name]?.includes(type) === false) return []
    return [[name, name === 'status' ? value.split(/[\s,;]+/).filter(Boolean) : value]]
  })
  const asked = { [type]: type === 'push' ? true : target.trim() }
  return withGuest(app, checkBody(checkShape, { ...Object.fromEntries(given), ...asked }))
}

export const addressOf = (
  { sites }: AppContext,
  guest: { site?: string | undefined; vmid: number },
) => sites.find(guest.site)?.guestAddresses.of(guest.vmid)

/** Adds the guest that has its address, if exactly one has. */
export const withGuest = (app: AppContext, definition: CheckDefinition): CheckDefinition => {
  const { host } = checkOf(definition, 'added')
  if (definition.guest || !host) return definition
  const [guest, other] = app.cluster.snapshot().guests.filter((one) => addressOf(app, one) === host)
  return guest && !other ? { ...definition, guest: guestRef(guest) } : definition
}

export const formFor = ({ cluster, checks }: AppContext, check?: Check): CheckForm => ({
  values: check
    ? {
        ...Object.fromEntries(
          SETTINGS.map((name) => [name, [check[name] ?? []].flat().join(', ')]),
        ),
        type: check.type,
        target: check.type === 'push' ? '' : check[check.type],
      }
    : {},
  guests: cluster
    .snapshot()
    .guests.filter(({ template }) => !template)
    .map((guest) => ({ value: guestRef(guest), text: `${guestRef(guest)} ${guest.name}` })),
  others: checks.list().flatMap(({ check: { name } }) => (name === check?.name ? [] : name)),
})
