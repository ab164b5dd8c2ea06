/** The lines of evidence and the headlines that several rules share, each with its sentence for messages. */

import { capitalised, withStop } from '../../base/format.ts'
import { withoutPaths } from '../../base/sentences/actions.ts'
import type { Evidence } from '../../base/sentences/problem.ts'

/** A sentence that begins with a host and its address keeps the case of that name. */
export const toSentence = (text: string): string => {
  const plain = withoutPaths(text)
  return withStop(/^\S+ \(/.test(plain) ? plain : capitalised(plain))
}

/** The line matters only to somebody who works on the problem, so messages leave it out. */
export const pageLine = (label: string, value: string): Evidence => ({ label, value, sentence: '' })

/** The value is a sentence that needs no label. */
export const sentenceLine = (label: string, value: string): Evidence => ({
  label,
  value,
  sentence: value && toSentence(value),
})

/** The reason also follows the headline where there is room for only one line. */
export const reasonLine = (value: string): Evidence => ({
  ...sentenceLine('Reason', value),
  key: 'reason',
})

export const exitCodeLine = (code: string): Evidence => ({
  label: 'Exit code',
  value: code,
  sentence: `It exited with code ${code}.`,
})

export const usedLine = (line: Evidence): Evidence => ({
  ...line,
  sentence: `${line.value} are used.`,
})

export const essentialLine = (
  label: string,
  value: string,
  sentence = withStop(value),
): Evidence => ({ label, value, sentence, isEssential: true })

export const sameCauseLine = (sentence: string): Evidence => ({
  label: 'Same cause',
  value: sentence,
  sentence,
})

export const nameDisk = (mount: string): string =>
  `The disk ${mount === '/' ? '' : `${mount} `}of {name}`

export const describeFill = (disk: string, isFull: boolean): string =>
  `${disk} is ${isFull ? 'full' : 'nearly full'}`
