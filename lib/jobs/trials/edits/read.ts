/** Reads one text file of a guest. */

import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { isPlainPath } from '../../../base/sanitize.ts'
import { LARGEST_FILE } from '../../../cluster/changes/services/scripts.ts'
import type { FileVersion } from '../../../cluster/changes/types.ts'
import { guestScript } from '../../../cluster/machine.ts'
import { PRELUDE, refuseFor, runScript } from '../run.ts'
import type { TrialPlace } from '../types.ts'
import { requireOpen } from './access.ts'

/** Prints the path without its links, also if its last parts do not exist yet. */
const RESOLVE = guestScript(
  'file-resolve',
  `${PRELUDE}
known=$1
until [ -e "\${known:-/}" ] || [ -L "$known" ]; do known=\${known%/*}; done
real=$(readlink -f "\${known:-/}") || refuse link "$1"
printf 'real %s\\n' "\${real%/}\${1#"$known"}"
[ ! -e "$1" ] || echo exists
echo end`,
)

/** Takes `whole` or `end`, and a path without links. A service could put a link there meanwhile, so the open file is checked. */
const READ = guestScript(
  'file-read',
  `${PRELUDE}
[ -f "$2" ] || refuse no-file "$2"
exec 3<"$2"
file=/proc/self/fd/3
[ "$(readlink "$file")" = "$2" ] || refuse link "$2"
[ "$1" = end ] || [ "$(stat -Lc %s "$file")" -le ${LARGEST_FILE} ] || refuse too-large "$2"
if tail -c ${LARGEST_FILE} "$file" | grep -q 'PRIVATE KEY.*-----'; then refuse private-key "$2"; fi
stat -Lc 'file %u %g %a' "$file"
tail -c ${LARGEST_FILE} "$file" | base64 -w 0
printf '\\nend\\n'`,
)

/** Throws `forbidden` if the path is closed, or leads to a file that is. */
export const resolveFile = async (
  at: TrialPlace,
  given: string,
): Promise<{ path: string; exists: boolean }> => {
  requireOpen(at, given)
  const output = await runScript(at, RESOLVE, [given])
  const [, path = '', exists] = /^real (.*)\n(exists\n)?end\n$/.exec(output) ?? []
  if (!isPlainPath(path)) throw refuseFor('no-file', given)
  requireOpen(at, path)
  return { path, exists: exists !== undefined }
}

export const readText = async (
  at: TrialPlace,
  path: string,
  wanted: 'whole' | 'end',
): Promise<{ content: string; version: FileVersion }> => {
  const output = await runScript(at, READ, [wanted, path])
  const [, uid, gid, mode, encoded = ''] =
    /^file (\d+) (\d+) ([0-7]{1,4})\n(\S*)\n/.exec(output) ?? []
  const bytes = Buffer.from(encoded, 'base64')
  if (!mode || bytes.includes(0) || (wanted === 'whole' && !isUtf8(bytes)))
    throw refuseFor('binary', path)
  const id = at.site.changes.copies.identify(createHash('sha256').update(bytes).digest('hex'))
  return {
    content: bytes.toString(),
    version: { type: 'file', uid: Number(uid), gid: Number(gid), mode, id },
  }
}
