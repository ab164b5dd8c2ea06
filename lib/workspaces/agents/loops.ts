/** Finds a run that repeats itself: the same tool with the same input, again and again. */

export const MAX_REPEATS = 5

/** Returns true when a tool was used with the same input for the fifth time in a row. */
export const createLoopDetector = () => {
  let last = ''
  let count = 0
  return (tool: string, input: Record<string, unknown>): boolean => {
    const use = JSON.stringify([tool, input])
    count = use === last ? count + 1 : 1
    last = use
    return count >= MAX_REPEATS
  }
}
