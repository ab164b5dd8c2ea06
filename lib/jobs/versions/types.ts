/** An updater deletes the former version, so Jarvis keeps each version in its machine while it works. */
import type { Survey } from '../../cluster/changes/services/types.ts'
import { KEPT_IN } from '../../cluster/changes/types.ts'
import type { InstalledVersion } from '../../cluster/changes/working-version.ts'

export type VersionKeeper = {
  /** Pure. */
  list(survey: Survey): InstalledVersion[]
  /**
   * Shell functions, which run with `set -f` in an empty folder that only root can read. `measure ARGS` prints the
   * KiB that the installed version takes. `keep ARGS` writes its copy into the present folder, and fails if another
   * version is installed by its end. The optional `verify` runs in the folder of a whole copy at each inspection, and renews
   * its notes on the data. Notes lie in files `.jarvis-*`, which the checksums leave out. The optional `filter COPY` writes
   * the files that are to replace those of a whole copy, and fails if nothing is to change. It may call `has_room KIB`.
   */
  functions: string
}

export const VERSIONS_IN = `${KEPT_IN}/versions`

export const locateVersion = (id: string): string => `${VERSIONS_IN}/${id}`
