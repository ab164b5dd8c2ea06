import type { Mark } from '../../test/lib/assistant/chat/score.ts'
import { atLeast, helper, type Line } from '../frame.ts'

type Score = { marks: Mark[]; right: number; wrong: number; score: number }

export const line: Line = {
  id: 26,
  name: 'questions without a model',
  async run() {
    const child = helper('inside/questions.ts')
    try {
      const scores = await child.ask<Score[]>('marks')
      for (const { asks, text } of scores.flatMap((s) => s.marks.filter((m) => m.mark === 'wrong')))
        console.error(`answered wrongly: ${asks} ${text}`)
      // The lower score of two: a healthy cluster, and one with a node off.
      const worst = scores.reduce((a, b) => (b.score < a.score ? b : a))
      return [
        atLeast(40, {
          id: '26',
          what: 'points for everyday questions answered without a model',
          unit: 'of 100',
          value: worst.score,
          note: `${worst.right} right, ${worst.wrong} wrong, ${100 - worst.right - worst.wrong} left to a model`,
        }),
      ]
    } finally {
      await child.end()
    }
  },
}
