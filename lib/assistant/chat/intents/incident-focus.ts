/** Chooses what a message wants to know of an incident. The page of the incident has the rest. */
import type { IncidentCard } from '../lookups/saying.ts'

type CardPartName = keyof IncidentCard['parts']

const QUESTIONS: [RegExp, CardPartName[]][] = [
  [/\b(since when|when did|how long)\b/i, ['since']],
  [/\b(why|how come|caused?|happen(ed)?|wrong|affected)\b/i, ['cause', 'opinion']],
  [/\bchange[ds]?\b/i, ['changes']],
  [/\b(tried|you (try|do|done)|still)\b/i, ['attempts', 'next']],
  [/\b(fix|repair|options|what (should|can|do) (i|we) do)\b/i, ['next']],
  [
    /\b(details|tell me more)\b|^more\b/i,
    ['since', 'cause', 'changes', 'attempts', 'next', 'opinion'],
  ],
]

/** `isAnswered` is true if a look-up answers the message, so that the incident is only its background. */
export const chooseParts = (card: IncidentCard, message: string, isAnswered: boolean): string[] => {
  if (isAnswered) return [card.parts.headline]
  const asked = QUESTIONS.flatMap(([pattern, parts]) => (pattern.test(message) ? parts : []))
  if (asked.length === 0) asked.push('cause', 'next')
  if (card.hasUntoldChange && asked.includes('cause'))
    asked.splice(asked.indexOf('cause') + 1, 0, 'changes')
  return [...new Set<CardPartName>(['headline', ...asked])].map((part) => card.parts[part])
}

const OPTIONS = /\b(options|alternatives?|what else can|(an?other|better|less \w+) way)\b/i

const SYNONYMS: Record<string, string[]> = {
  enlarge: ['grow', 'resize', 'bigger', 'larger'],
  mute: ['silence', 'quiet', 'snooze'],
  terminal: ['shell', 'console'],
  backups: ['backup', 'restore'],
  log: ['logs'],
}

/** A further button appears if the message has its first word, or asks for the options. */
export const isAskedFor = (button: string, message: string): boolean => {
  const [first = ''] = button.toLowerCase().split(' ')
  const words = message.toLowerCase().split(/\W+/)
  return (
    OPTIONS.test(message) || [first, ...(SYNONYMS[first] ?? [])].some((one) => words.includes(one))
  )
}
