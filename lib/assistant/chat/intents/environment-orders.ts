/**
 * Reads orders for environments, such as "give me a Debian box for two hours". As with other orders, the
 * whole message must be the order.
 */
import type { OrderCall } from './order-calls.ts'

/** What environments are made from, and which names are taken. */
export type EnvironmentChoice = {
  files: readonly { name: string; template: string }[]
  taken: readonly string[]
}

const NUMBERS: Record<string, number> = {
  ...{ a: 1, an: 1, one: 1, two: 2, three: 3, four: 4, five: 5, six: 6, eight: 8, ten: 10 },
  ...{ ein: 1, eine: 1, einen: 1, zwei: 2, drei: 3, vier: 4, fünf: 5, sechs: 6, acht: 8 },
}
const UNITS: Record<string, string> = {
  ...{ minute: 'm', hour: 'h', day: 'd', week: 'w' },
  ...{ minuten: 'm', stunde: 'h', stunden: 'h', tag: 'd', tage: 'd', woche: 'w', wochen: 'w' },
}

const THING = '(?:box|container|environment|sandbox|machine|umgebung|kiste|maschine)'
const CREATE = new RegExp(
  `^(?:please |bitte )?(?:give me|get me|make me|make|create|build|i need|gib mir|mach mir|ich brauche) ` +
    `(?:a|an|ein|eine|einen) (?:new |neue |neuen )?(?:([a-z0-9-]+) )?${THING}` +
    `(?: (?:called|named|namens) ([a-z0-9-]+))?` +
    `(?: (?:for|für) (\\d{1,3}|[a-zäöü]+) ([a-zäöü]+?)s?)?(?: please| bitte)?$`,
)
const EXTEND =
  /^(?:keep|extend) ([a-z0-9-]+) (?:for |by )?(?:one more|another|a|one) (hour|day|week)$/

/**
 * Undefined if the message is no such order, or not clear enough to run. `read` is called only if the
 * message has the form of an order.
 */
export const readEnvironmentOrder = (
  message: string,
  read: () => EnvironmentChoice | undefined,
): OrderCall | undefined => {
  const text = message
    .trim()
    .toLowerCase()
    .replace(/\s+/g, ' ')
    .replace(/(?<![.!])[.!]+$/, '')
  const extension = EXTEND.exec(text)
  const creation = CREATE.exec(text)
  const choice = extension || creation ? read() : undefined
  if (!choice) return undefined
  return extension ? extend(extension, choice) : create(creation!, choice)
}

const extend = ([, name = '', unit = '']: string[], { taken }: EnvironmentChoice) =>
  taken.includes(name)
    ? { tool: 'environment_extend', args: { name, lifetime: `1${UNITS[unit]}` } }
    : undefined

const create = (
  [, kind, wanted, figure, span]: (string | undefined)[],
  choice: EnvironmentChoice,
): OrderCall | undefined => {
  const file = fileFor(kind, choice)
  const lifetime = figure && span ? lifetimeOf(figure, span) : undefined
  if (!file || (figure && !lifetime)) return undefined
  const name = wanted ?? freeName(file, choice.taken)
  return { tool: 'environment_create', args: { file, name, ...(lifetime && { lifetime }) } }
}

/** `debian` is the name of a file, or the beginning of its template. A box without a kind is for trying things. */
const fileFor = (kind: string | undefined, { files }: EnvironmentChoice): string | undefined => {
  const trial = files.find((f) => f.name === 'scratch')
  if (kind === undefined) return trial?.name
  if (files.some((f) => f.name === kind)) return kind
  const alike = files.filter((f) => f.template.startsWith(kind))
  return (alike.find((f) => f === trial) ?? alike[0])?.name
}

const lifetimeOf = (figure: string, span: string): string | undefined => {
  const count = /^\d+$/.test(figure) ? Number(figure) : NUMBERS[figure]
  const unit = UNITS[span]
  return count && unit ? `${count}${unit}` : undefined
}

const freeName = (file: string, taken: readonly string[]): string => {
  for (let n = 1; ; n++) {
    const name = n === 1 ? file : `${file}-${n}`
    if (!taken.includes(name)) return name
  }
}
