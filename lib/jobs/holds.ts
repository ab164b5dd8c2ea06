/** What a job reserves while it runs. It follows from the stored job, so it survives a restart. */

/** Keys with their site, such as `guest/berlin:303`. */
export type Holds = {
  /** Nothing else may change or rely on these. `backup/303` stands for all backups of a guest. */
  changes: readonly string[]
  /** These must stay as they are, but others may rely on them too: the node of a guest. */
  needs: readonly string[]
}

const sharedBy = (a: readonly string[], b: readonly string[]): string | undefined =>
  a.find((key) => b.includes(key))

/** A key over which the two get in each other's way. */
export const contestedKey = (a: Holds, b: Holds): string | undefined =>
  sharedBy(a.changes, [...b.changes, ...b.needs]) ?? sharedBy(a.needs, b.changes)
