/** Tells a file that was installed from one that an application may have written, by its times, its neighbours and its owner. */
import { CODE, OWN_SETTINGS, TREE } from '../programs/listing.ts'
import type { ServiceState } from '../services/types.ts'

const MOST_FOLDERS = 400

/**
 * Returns `FOLDER UID` with a tab for each folder of a service. A service whose user is unknown counts as root.
 * A cut list could lack the one service that writes to a folder, so it is empty instead.
 */
export const listUsers = (
  services: readonly Pick<ServiceState, 'uid' | 'roots' | 'program' | 'volumes'>[],
): string[] => {
  const lines = services.flatMap(({ uid = 0, roots, program, volumes = [] }) =>
    [
      ...Object.keys(program?.places ?? {}),
      ...roots.filter(({ scope }) => scope === 'top').map(({ path }) => path),
      ...volumes,
    ].map((folder) => `${folder}\t${uid}`),
  )
  const unique = [...new Set(lines)]
  return unique.length > MOST_FOLDERS ? [] : unique
}

/**
 * Notes the owner of each folder that has lost something, and what was written there since the start of the service.
 * One crash may cut several files, so they do not count against each other. Most comparisons never need this.
 */
const READ_NEIGHBOURS = `function kind(path,  name) { name = substr(path, length(above(path)) + 1); return above(path) FS (sub(/.*[.]/, "", name) ? name : "") }
function note_row() { concerned[above($3)]; if ($1 == "changed" && $11 < $7) shrunk[$3] }
function note_entry(line, is_present,  of) {
  split(line, of, FS)
  if (of[2] == "d") { if (of[1] in concerned) access[of[1]] = access[of[1]] FS of[3] FS of[4] }
  else if (of[2] == "f" && of[6] > since + 1 && !(is_present && of[1] in shrunk)) { busy[above(of[1])]; busy[kind(of[1])] }
}
function read_neighbours(  line, of, unpack) {
  if (has_neighbours++) return
  unpack = "gzip -dc " newest "/files.gz"
  while ((unpack | getline line) > 0) note_entry(line, 0)
  while ((getline line <"lost") > 0) note_entry(line, 0)
  while ((getline line <"fresh") > 0) note_entry(line, 1)
  while ((getline line <"users") > 0) if (split(line, of, FS) == 2) users[of[1]] = users[of[1]] FS of[2]
}`

/**
 * A file is sealed if it lies in a folder of a service, and no such service can write it or its folder.
 * What not every user may read may be a key, which must not come back once it has been renewed.
 */
const IS_SEALED = `function may_write(uid, entries,  of, i) {
  for (i = split(entries, of, FS); i > 1; i -= 2) if (index(of[i], uid ":") == 1 || of[i - 1] ~ /[2367].?$/) return 1
  return uid == 0
}
function is_sealed(  entries, path, uids, i, is_used) {
  if ($5 !~ /[4-7]$/ || !(above($3) in access)) return 0
  entries = access[above($3)] FS $5 FS $6 ($10 == "" ? "" : FS $9 FS $10)
  for (path = $3; path != ""; path = above(path)) if (path in users)
    for (i = split(users[path], uids, FS); i > 1; i--) { if (may_write(uids[i], entries)) return 0; is_used = 1 }
  return is_used
}`

/**
 * These functions of awk judge the present row of a comparison. They need `since`, the folder `newest`, the sets `loaded`
 * and `data`, and a call of `note_row` for each row.
 * `has_rested`: nothing in its folder was written since the start. That lets a file be seen, but data may rest too.
 * `is_installed`: it may be replaced. Of a file that its service can write, a rest does not prove that, so the name must agree.
 */
export const JUDGE_AUTHORS = String.raw`${READ_NEIGHBOURS}
${IS_SEALED}
function is_old() { return $4 == "f" && $8 <= since + 1 && container($3) == "" }
function has_rested() { if (!is_old()) return 0; read_neighbours(); return !(above($3) in busy) }
function has_name_of_code(  name) {
  if ($3 ~ /${OWN_SETTINGS}/) return 0
  name = tolower($3)
  return name ~ /${CODE}/ || $3 ~ /${TREE}/ || (name ~ /\/s?bin\/[^\/]*$/ && $5 ~ /[57]..$/)
}
function is_installed() {
  if (!is_old()) return 0
  if ($3 in loaded) return 1
  if (top($3, data) != "") return 0
  read_neighbours()
  return !(kind($3) in busy) && (is_sealed() || has_name_of_code())
}`
