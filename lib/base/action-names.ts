/** What people call the actions of tools: on approval cards, in incidents and in alerts. */
import { capitalised } from './format.ts'
import { isKeyOf } from './keys.ts'
import { wordingOf } from './tools/declared.ts'

export type NamedAction = {
  tool: string
  label: string
  args?: Record<string, unknown> | undefined
  target?: string | undefined
  /** Its phrase takes the place of the tool's template. */
  effect?: { phrase: Phrase } | undefined
}

const text = (value: unknown) =>
  typeof value === 'string' || typeof value === 'number' ? String(value) : ''

/** `{label}`, or an optional part such as `[ to {snapshot}]`. */
const PLACE = /\{label\}|\[([^{]*)\{(\w+)\}\]/g

const templateOf = ({ tool, args = {}, target = '' }: NamedAction): string | undefined => {
  const wording = wordingOf(tool)
  const variant = wording?.variant
  const template = (variant && args[variant.argument] === variant.is ? variant : wording)?.action
  return args.node || isKeyOf('node', target)
    ? template?.replace(' in {label}', ' on {label}')
    : template
}

const fill = (template: string, { label, args = {} }: NamedAction): string =>
  template.replace(PLACE, (_, before: string, argument: string | undefined) => {
    if (argument === undefined) return label
    return args[argument] ? `${before}${text(args[argument])}` : ''
  })

/** `Delete 100 Ubuntu-Desktop`. The label and the arguments are not cleaned. */
export const actionName = (action: NamedAction): string => {
  if (action.effect) return capitalised(conjugate(action.effect.phrase, 'plain'))
  const template = templateOf(action)
  return template ? fill(template, action) : `${action.tool}: ${action.label}`
}

/** A tool's template begins with its verb. The label is filled in afterwards, so it stays text. */
export const actionPhrase = (action: NamedAction): Phrase => {
  if (action.effect) return action.effect.phrase
  const [, verb, object = ''] = /^(Force stop|\S+) ?(.*)/.exec(templateOf(action) ?? '') ?? []
  if (!verb) return [['run', `"${actionName(action)}"`]]
  // Events have no arguments, so a noun that lacks its name needs an article.
  const argument = /^\w+\[ \{(\w+)/.exec(object)?.[1]
  const article = argument && !action.args?.[argument] ? 'a ' : ''
  return [[verb.toLowerCase().replace(' ', '-'), `${article}${fill(object, action)}`]]
}

/** `Delete permanently`; undefined for a tool without words of its own. */
export const buttonName = (tool: string): string | undefined => wordingOf(tool)?.button

/** The verbs with which actions begin, and their past. The progressive follows a slash where it is irregular. */
const VERBS = `add:added adopt:adopted allow:allowed answer:answered back:backed bring:brought/bringing
  cancel:cancelled change:changed close:closed commit:committed confirm:confirmed continue:continued copy:copied/copying create:created delete:deleted
  disable:disabled discard:discarded dismiss:dismissed edit:edited empty:emptied/emptying enable:enabled end:ended
  enlarge:enlarged extend:extended find:found/finding force-stop:force-stopped forget:forgot/forgetting free:freed/freeing give:gave/giving
  go:went/going increase:increased install:installed keep:kept/keeping leave:left/leaving let:let/letting migrate:migrated mount:mounted pause:paused prepare:prepared
  prune:pruned put:put/putting read:read/reading reboot:rebooted reconnect:reconnected refresh:refreshed rehearse:rehearsed release:released
  apply:applied/applying push:pushed remember:remembered remove:removed rename:renamed renew:renewed repeat:repeated replace:replaced rescan:rescanned reset:reset/resetting
  restart:restarted restore:restored resume:resumed revert:reverted roll:rolled run:ran/running save:saved
  scan:scanned send:sent/sending set:set/setting shut:shut/shutting start:started stop:stopped
  switch:switched take:took/taking test:tested thaw:thawed trim:trimmed try:tried/trying undo:undid/undoing
  unlock:unlocked update:updated upgrade:upgraded verify:verified/verifying write:wrote/writing`

export type Tense = 'plain' | 'past' | 'progressive'

const tenses = new Map(
  VERBS.split(/\s+/).map((verb): [string, Record<Tense, string>] => {
    const [plain = '', past = '', progressive = past.replace(/ed$/, 'ing')] = verb.split(/[:/]/)
    return [plain, { plain, past, progressive }]
  }),
)
// Nothing shows whether the packet or a person has switched a node on.
tenses.set('wake', {
  plain: 'wake',
  past: 'sent a wake-up packet to',
  progressive: 'sending a wake-up packet to',
})

/** What a step does, for sentences about it. Each verb is one of `tenses`. */
export type Phrase = readonly (readonly [verb: string, object?: string])[]

/** `mounted /mnt/nas and rebooted 303 web`. An object that is one of `itself` becomes "it". */
export const conjugate = (phrase: Phrase, tense: Tense, itself: readonly string[] = []): string =>
  phrase
    .map(([verb, object = '']) =>
      `${tenses.get(verb)?.[tense] ?? verb} ${itself.includes(object) ? 'it' : object}`.trim(),
    )
    .join(' and ')

/** Returns the argument that gives an action another name. Events carry no others, because those may be secret. */
export const findVariant = ({
  tool,
  args = {},
}: NamedAction): Record<string, unknown> | undefined => {
  const { argument = '', is } = wordingOf(tool)?.variant ?? {}
  return argument && args[argument] === is ? { [argument]: is } : undefined
}
