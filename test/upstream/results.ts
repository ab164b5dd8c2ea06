/** The results of look-ups, and how they are printed. */
export type Verdict = 'found' | 'gone' | 'changed' | 'not understood'
export type Result = { kind: string; where: string; name: string; verdict: Verdict }
/** `of` has the names by their place. Another verdict for such a name is still listed. */
export type Excuse = {
  why: string
  verdict: Verdict
  of: Record<string, string[]>
  /** The first version of a repository that is known to have these names. Only an older checkout is excused. */
  since?: { repository: string; version: string }
}

/** `versions` are by repository, and are numbers or dates. A checkout of an unknown version must have all names. */
export const selectExcuses = (
  excuses: Excuse[],
  versions: Record<string, string | undefined>,
): Excuse[] =>
  excuses.filter(({ since }) => {
    if (!since) return true
    const version = versions[since.repository]
    return (
      version !== undefined && version.localeCompare(since.version, 'en', { numeric: true }) < 0
    )
  })

export const report = (results: Result[], excuses: Excuse[]) => {
  const [listed, counts] = [new Map<string, string[]>(), new Map<string, Record<string, number>>()]
  for (const { kind, where, name, verdict } of results) {
    const isExcused = excuses.some((e) => e.verdict === verdict && e.of[where]?.includes(name))
    const [state, count] = [isExcused ? 'excused' : verdict, counts.get(kind) ?? {}]
    counts.set(kind, { ...count, [state]: (count[state] ?? 0) + 1 })
    const line = `${verdict}: ${where}`
    if (verdict !== 'found' && !isExcused) listed.set(line, [...(listed.get(line) ?? []), name])
  }
  const sum = (count: object) => Object.entries(count).map(([state, n]) => `${n} ${state}`)
  return {
    listed: [...listed].map(([line, names]) => `${line}: ${names.join(' | ')}`).sort(),
    totals: [...counts].map(([kind, count]) => `${kind}: ${sum(count).join(', ')}`),
  }
}
