/** Accounts are stored as alerts tell them, with the name "Jarvis". On his own screen, he says "I". */

const IRREGULAR: Record<string, string> = { is: 'am', has: 'have', does: 'do', tries: 'try' }
/** The verbs that accounts use in the present tense. */
const PRESENT =
  'is|has|does|tries|waits|keeps|takes|leaves|knows|changes|uses|repeats|reads|examines|advises|restarts|repairs|asks'
/** These forms are the same for every person. */
const UNCHANGED =
  'can|cannot|could|will|would|must|did|found|went|woke|sent|saw|ran|put|set|reset|made|took|shut|began|[a-z]+ed'
/** "Jarvis is down" is about a check with that name. */
const SUBJECT = new RegExp(
  `(?<=^|[.,] |\\b(?:and|so|but|because|until) )Jarvis (?!is (?:down|back))(?:(${PRESENT})|(${UNCHANGED}))\\b((?:[^."]|\\.\\S)*)`,
  'g',
)
const SECOND_VERB = new RegExp(`\\b(and(?: then)?) (${PRESENT})\\b`, 'g')

const inflect = (verb: string): string => IRREGULAR[verb] ?? verb.slice(0, -1)

const rewordClauses = (text: string): string =>
  text.replace(SUBJECT, (_, present?: string, unchanged?: string, rest = '') => {
    const own = (rest as string)
      .replace(SECOND_VERB, (_all, and: string, verb: string) => `${and} ${inflect(verb)}`)
      .replace(/(?<!\b(?:if|whether|until|that)\b.*)by itself/, 'by myself')
      .replace('its next try', 'my next try')
    return `I ${present ? inflect(present) : unchanged}${rewordClauses(own)}`
  })

/** Quotations stay as they are, and so does a sentence whose verb is not known here. */
export const putInFirstPerson = (text: string): string =>
  text
    .split(/("[^"]*")/)
    .map((part) => (part.startsWith('"') ? part : rewordClauses(part)))
    .join('')
