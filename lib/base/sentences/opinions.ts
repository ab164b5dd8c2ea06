/** How the finding of a model is worded for people. */
import { harmless } from '../sanitize.ts'

/** `line`: the line of a log or of another reading that it rests on. */
export type Opinion = {
  text: string
  model: string
  line?: string | undefined
  /** These are Jarvis' own words about a script that has worked before. */
  workedAt?: number | undefined
}

const LONGEST = 500

/** The numbers of its readings mean something only on the page. */
export const describeOpinion = ({ text, model, line, workedAt }: Opinion): string => {
  if (workedAt) return text
  const words = harmless(text.replace(/\s*\[\d+\]/g, '').replace(/\s+/g, ' '), LONGEST)
  const opinion = `Opinion of the model ${harmless(model, 60)}, which can be wrong: ${words}`
  return line ? `${opinion}\nIt rests on this line:\n| ${harmless(line, LONGEST)}` : opinion
}

export type ModelNews = 'proposal' | 'diagnosis' | 'needs-files' | 'gave-up'
