/** Earlier releases stored only the name of an action, such as `Start 303 web`. */
import { isVerb, type Phrase } from '../base/action-names.ts'

const parse = (name: string): Phrase | undefined => {
  const [first = '', ...rest] = name.replace(/^Force stop/, 'force-stop').split(' ')
  const verb = first.toLowerCase()
  if (!isVerb(verb)) return undefined
  const and = rest.indexOf('and')
  // A second verb may follow the object of the first one, as in "Mount /mnt/nas and reboot 303 web".
  const hasSecond = and === 0 || (and > 0 && rest[and + 1] === 'reboot')
  const second = hasSecond && parse(rest.slice(and + 1).join(' '))
  if (second) return [[verb, rest.slice(0, and).join(' ')], ...second]
  return [[verb, rest.join(' ').replace(/^(?=(?:service|container) in )/, 'a ') || 'it']]
}

export const formerPhrase = (name: string): Phrase => parse(name) ?? [['run', `"${name}"`]]
