import { FIND_FILES } from '../../lib/cluster/changes/services/scripts.ts'

/** A survey leaves out what takes more than seconds, which on a busy machine may be anything. This one has no limits. */
export const FIND_FILES_PATIENTLY = FIND_FILES.replace(
  /^began=.*$/m,
  '$&; limit=; has_time() { :; }',
)
