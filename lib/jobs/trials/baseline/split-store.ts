/** Keeps a moved part of a database from replacing what its server has written in the old place since. */
import { isPartOfDatabase } from '../../../cluster/changes/data/moves.ts'
import { guestScript, machineKey } from '../../../cluster/machine.ts'
import { PRELUDE, runScript } from '../run.ts'
import type { InGuest } from '../types.ts'

type Group = { how: string; path: string; movedTo?: string | undefined }

/** `require_unwritten FOLDER` refuses if the old place of that folder holds a file. */
export const REQUIRE_UNWRITTEN = `require_unwritten() { [ -z "$(find "$1" -xdev -type f | head -n 1)" ] || refuse split-store "$1"; }`

/** Takes a folder, and that of the job, which may have moved it back already. */
const CHECK_PLACE = guestScript(
  'baseline-unwritten',
  `${PRELUDE}
${REQUIRE_UNWRITTEN}
grep -qxF -- "$1" "$2/moved" || require_unwritten "$1"
echo end`,
)

export const listStoreParts = ({ site, guest }: InGuest, groups: readonly Group[]): string[] => {
  const moved = groups.filter(({ how }) => how === 'moved')
  if (moved.length === 0) return []
  const records = Object.values(site.changes.versions.dataOf(machineKey(guest.ref))).flat()
  return moved
    .filter((move) => records.some((record) => isPartOfDatabase(record, move)))
    .map(({ path }) => path)
}

/** PostgreSQL makes a missing folder again, moves its latest writes from its log to there, and then discards that log. */
export const requireWholeStore = async (
  at: InGuest,
  groups: readonly Group[],
  ofJob = '/dev/null',
): Promise<void> => {
  for (const path of listStoreParts(at, groups)) await runScript(at, CHECK_PLACE, [path, ofJob])
}
