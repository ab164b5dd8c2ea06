/** Greetings, thanks and other messages that need no look-up, in the voice of the butler. */
import { isFresh } from '../../../../base/clock.ts'
import { count, namePartOfDay } from '../../../../base/format.ts'
import type { IntentContext } from '../../lookups/saying.ts'

/** `{, sir}` stands for how the reader is addressed, and `{day}` for the part of the day. */
const PLEASANTRIES: readonly (readonly [RegExp, string])[] = [
  [
    /^((ok|okay|cool|great|nice|perfect|awesome|good|alright|got it|makes sense|good to know|fair enough|phew)\W+)*(thanks?|thx|ty|cheers)( (you|mate|man|jarvis|a lot|buddy|dude))*\W*$/,
    'My pleasure{, sir}.',
  ],
  [
    /^((hi|hey|so)\W+)?((who|what) (are|r) (you|u)|what('?s| is) your name)( again| exactly)?\W*$/,
    'Jarvis, the butler of this cluster{, sir}. I watch it, repair what I may, and ask before anything drastic. "What can you do?" lists my orders.',
  ],
  [
    /^((ok|okay|alright|right|thanks)\W+)*(good ?night|night|bye|goodbye|see (you|ya))( jarvis)?\W*$/,
    'Goodbye{, sir}. I shall keep watch.',
  ],
  [
    /\bremind me (to|in|at|on|tomorrow|later|about)\b/,
    'I cannot remind you, and nothing was changed. An order with an exact time, such as "restart 302 at 23:30", runs by itself.',
  ],
  [
    /\b(not|never) (touch|mess with)\b|^leave .* (as is|be)\W*$/,
    'Nothing was changed. To make every change of a guest or node need your approval, protect it under Settings, Protection.',
  ],
  [
    /^((lol|haha|nice|cool|great|perfect|awesome|sweet|good|got it|makes sense|fair enough|i see|phew|ok|okay|k)\b\W*)+$/,
    'Very good{, sir}.',
  ],
  [
    /^((ok|okay|fine|alright|right|nah|no)\W+)*(i'?ll|i will|i'?m (going|gonna|off|heading)|let me) (?!need|want|see\b|know)[^?]*$/,
    'Very good{, sir}. I have changed nothing, and shall keep watch.',
  ],
  [
    /^(ugh+|argh+|sigh|oof|damn|dammit|ffs|typical|yikes|oh no|great\W+just great)\b[\W]*(\w+\W*){0,2}$/,
    'I quite understand{, sir}. {state}',
  ],
  [
    /^(how (are|r) (you|u)( doing| today)?|sorry\b[\w ]{0,20}|(\w+\W+)?(keep up the good work|good (job|work)|well done))\W*$/,
    'You are very kind{, sir}. {state}',
  ],
  [
    /^(hi|hey|hello|yo|(good )?(morning|afternoon|evening))( there| jarvis)?\W*$/,
    'Good {day}{, sir}. {state} How may I help?',
  ],
  [
    /^((actually|oh|oops|no|nah|wait|ok|hm+)\W+)*(nvm|never ?mind|forget it|no|nah|nope|cancel( that)?|leave it|do not)( thanks)?\W*$/,
    'As you wish{, sir}. This message changes nothing. An order that is planned or waits ends when you press Stop below it.',
  ],
]

const describeState = ({ problems = [], snapshot: { parts, now } }: IntentContext): string => {
  const down = problems.filter(({ severity }) => severity === 'crit').length
  if (down > 0) return `I am afraid that we have ${count(down, 'critical problem')}.`
  return isFresh(parts.resources, now)
    ? 'No problem is critical.'
    : 'I cannot see the cluster at present.'
}

/** `text` is in lower case. Returns undefined for any other message. */
export const replyToPleasantry = (text: string, world: IntentContext): string | undefined => {
  const { address, snapshot, timeZone } = world
  return PLEASANTRIES.find(([words]) => words.test(text))?.[1]
    .replace('{day}', namePartOfDay(snapshot.now, timeZone))
    .replace('{state}', () => describeState(world))
    .replace('{, sir}', () => (address ? `, ${address}` : ''))
}
