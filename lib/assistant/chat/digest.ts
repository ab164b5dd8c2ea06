/** Sums up the turns that no longer fit into a prompt. By rule: it costs nothing and invents nothing. */
import { usefulWords } from '../memory/recall.ts'

/** The start of a question and of its answer. `actions`: how many changes the turn has made. */
export type Outline = { id: number; question: string; answer: string; actions: number }

const OPENING_TURNS = 2

/**
 * At most `maxLength` characters, in this priority: the opening, turns that share rare words with the
 * question, turns that changed something, the newest. Empty without turns.
 */
export const digestOf = (turns: Outline[], question: string, maxLength: number): string => {
  if (turns.length === 0) return ''
  const lines = turns.map((turn, i) => {
    const text = `${i + 1}. ${turn.question} → ${turn.answer}`.replace(/\s+/g, ' ')
    const score = (i < OPENING_TURNS ? 2 : 0) + (turn.actions > 0 ? 0.1 : 0)
    return { text, score, words: new Set(usefulWords(text)) }
  })
  for (const word of new Set(usefulWords(question))) {
    const matching = lines.filter(({ words }) => words.has(word))
    for (const line of matching) line.score += 1 / matching.length
  }
  const heading = `# Earlier in this conversation\nA selection of ${turns.length} older turns, shortened:`
  let left = maxLength - heading.length
  const kept = lines
    .toReversed()
    .sort((a, b) => b.score - a.score)
    .filter(({ text }) => {
      left -= text.length + 1
      return left >= 0
    })
  return [heading, ...lines.filter((line) => kept.includes(line)).map(({ text }) => text)].join(
    '\n',
  )
}
