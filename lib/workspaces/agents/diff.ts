/** Reads the output of `git diff`. */

export type DiffLine = {
  kind: 'same' | 'added' | 'removed' | 'place'
  text: string
  /** Line numbers before and after the change. */
  old?: number | undefined
  new?: number | undefined
}

export type ChangedFile = {
  path: string
  kind: 'changed' | 'new' | 'deleted'
  added: number
  removed: number
  /** Empty for binary files. */
  lines: DiffLine[]
}

/** `text` begins with the counts of all files, so those beyond the end of a cut diff are listed too. */
export const readDiff = (text: string): ChangedFile[] => {
  // With the flag m, a carriage return inside a file would begin a line too.
  const [counts = '', ...parts] = text.split(/(?<=^|\n)diff --git /)
  const files = parts.map(readFile)
  const rest = [...counts.matchAll(/^([\d-]+)\t([\d-]+)\t(.+)\n/gm)].slice(files.length)
  for (const [, added, removed, path = ''] of rest)
    files.push({
      path,
      kind: 'changed',
      added: Number(added) || 0,
      removed: Number(removed) || 0,
      lines: [],
    })
  return files
}

const readFile = (part: string): ChangedFile => {
  const all = part.split('\n')
  const first = all.findIndex((line) => line.startsWith('@@'))
  const header = all.slice(0, first < 0 ? all.length : first)
  const lines = first < 0 ? [] : readLines(all.slice(first))
  const count = (kind: DiffLine['kind']) => lines.filter((line) => line.kind === kind).length
  return {
    path: pathOf(header),
    kind: header.some((line) => line.startsWith('new file'))
      ? 'new'
      : header.some((line) => line.startsWith('deleted file'))
        ? 'deleted'
        : 'changed',
    added: count('added'),
    removed: count('removed'),
    lines,
  }
}

const pathOf = (header: string[]): string => {
  const named = (mark: string) =>
    header.find((line) => line.startsWith(mark) && !line.endsWith('/dev/null'))?.slice(mark.length)
  // Binary files have no such lines, only both names in the first one.
  const path = named('+++ b/') ?? named('--- a/') ?? header[0]?.split(' b/').at(-1) ?? ''
  return path.replace(/\t$/, '')
}

const readLines = (all: string[]): DiffLine[] => {
  let before = 0
  let after = 0
  return all.flatMap((line): DiffLine[] => {
    const place = /^@@ -(\d+)(?:,\d+)? \+(\d+)(?:,\d+)? @@ ?(.*)/.exec(line)
    if (place) {
      before = Number(place[1])
      after = Number(place[2])
      return [{ kind: 'place', text: place[3]! }]
    }
    const text = line.slice(1)
    if (line.startsWith('+')) return [{ kind: 'added', text, new: after++ }]
    if (line.startsWith('-')) return [{ kind: 'removed', text, old: before++ }]
    return line.startsWith(' ') ? [{ kind: 'same', text, old: before++, new: after++ }] : []
  })
}
