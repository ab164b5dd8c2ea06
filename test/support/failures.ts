/** Makes a failed test understandable from the last lines of the output. */

/** What went wrong beside the running test, such as the failed requests of its pages. */
export const clues = new Set<string>()

const MOST_CLUES = 10
const MOST_LINES = 5
const MOST_CHARACTERS = 300

/** Adds the latest clues, and the text that did not match, after the first line of the message. */
export const withClues = (error: Error & { operator?: string; actual?: unknown }): Error => {
  const lines = [
    error.operator?.endsWith('match') &&
      `    It was: ${JSON.stringify(error.actual)?.slice(0, MOST_CHARACTERS)}`,
    clues.size > 0 && `    Pages reported: ${[...clues].slice(-MOST_CLUES).join(' | ')}`,
  ].filter(Boolean)
  if (lines.length === 0) return error
  // The stack is read first, or it would repeat the new message.
  const { stack, message } = error
  return Object.assign(error, {
    stack,
    message: message.replace(/$/m, () => `\n${lines.join('\n')}`),
  })
}

/** The name, first lines and position of each failure in the output of a file; else how that ends. */
export const failuresIn = (file: string, output: string): string => {
  const [, ...failures] = output.split(/^ +FAIL +|^(?=A hook failed)/m)
  if (failures.length === 0) return block(file, linesOf(output).slice(-MOST_LINES))
  return failures
    .map((failure) => {
      const [name, ...lines] = linesOf(failure)
      const stack = lines.findIndex((line) => line.startsWith('at '))
      const message = lines.slice(0, stack < 0 ? undefined : stack).slice(0, MOST_LINES)
      const position = lines.filter((line) => line.startsWith('at ') && line.includes(file))
      return block(`${file}  ${name}`, [...message, ...position.slice(0, 1)])
    })
    .join('\n')
}

const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean)

const block = (title: string, lines: string[]): string =>
  [`FAILED ${title}`, ...lines].map((line) => line.slice(0, MOST_CHARACTERS)).join('\n     ')
