/** Tells whether a version of a file is well formed, without asking the program that reads it. Pure. */
import { parseDocument } from 'yaml'

/** A line is a setting unless it is empty or a comment. */
export const isSetting = (line: string): boolean =>
  !/^\s*(?:$|#(?!!)|;|\/\/|\/\*|\*(?:[ /]|$))/.test(line)

export const countOpenBrackets = (lines: readonly string[]): number => {
  const text = lines.filter(isSetting).join('\n')
  return text.split(/[{[(]/).length - text.split(/[}\])]/).length
}

const isJson = (text: string): boolean => {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

/** The parser of YAML would hold up the server with a longer file. */
const MOST_PARSED = 3000

/** Dialects differ, so the answer means something only if it is true for a version that has worked. */
export const isWellFormed = (path: string, lines: readonly string[]): boolean => {
  const text = lines.join('\n')
  if (path.endsWith('.json')) return isJson(text)
  if (/\.ya?ml$/.test(path) && lines.length <= MOST_PARSED)
    return parseDocument(text, { prettyErrors: false, uniqueKeys: false }).errors.length === 0
  const quotes = lines.filter(isSetting).join('').split('"').length - 1
  return countOpenBrackets(lines) === 0 && quotes % 2 === 0
}
