/** Finds a question about the state of something that only a look-up knows by name, such as a check. */
import type { NamedThing } from '../lookups/lookup.ts'
import { isOnly } from './question.ts'
import { joined, type Reading } from './reading.ts'
import { foldCase } from './vocabulary.ts'

const ABOUT_STATE = `what how is are does do did it of for about show me tell please jarvis hey now right still
  again check service website status state up down online offline ok okay fine healthy alive dead broken
  running run working work doing going responding respond answering answer reachable available flapping
  paused uptime response_time latency why since when long has been my our`

const spaced = (text: string): string =>
  ` ${foldCase(text)
    .replace(/[^\p{L}\p{N}'-]+/gu, ' ')
    .trim()} `

/** The thing with the longest name in the message, if the other words only ask for its state. */
export const thingAskedIn = (
  message: string,
  things: readonly NamedThing[],
  read: (rest: string) => Reading[],
): NamedThing | undefined => {
  const text = spaced(message)
  const [thing] = things
    .filter(({ name }) => text.includes(spaced(name)))
    .sort((a, b) => b.name.length - a.name.length)
  if (!thing) return undefined
  const rest = text.replace(spaced(thing.name), ' ').trim()
  const asksForState = ({ clauses }: Reading): boolean => {
    const { words, subjects, span } = joined(clauses)
    return !span && subjects.length === 0 && isOnly(words, ABOUT_STATE)
  }
  return rest === '' || isOnly(rest.split(' '), ABOUT_STATE) || read(rest).some(asksForState)
    ? thing
    : undefined
}
