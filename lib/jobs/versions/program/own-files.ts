/** Tells the files that an application has written among its code, such as posts in PHP, from those of an update. */
import { BURST } from '../../../cluster/changes/data/compare.ts'
import { LIST_RUNS } from '../../../cluster/changes/data/scripts.ts'
import { TREE } from '../../../cluster/changes/programs/listing.ts'

/** A place of more bytes is a program, and not the file with its version. */
const VERSION_BYTES = 100

/** Prints `TIME ROLE PATH` for each file of code that differs from the kept one. A copy or `chown` keeps the time of the write. */
const LIST_WRITES = String.raw`BEGIN { FS = OFS = "\t" }
FILENAME ~ /places$/ { places[$0]; next }
FILENAME ~ /manifest$/ { stamp[$5] = $2 " " $3; changed[$5] = $4; written[$5] = $7; next }
($1 == "code" || $1 == "part") && $4 >= since && changed[$5] "" != $4 "" {
  if (stamp[$5] == $2 " " $3 && ($4 - $7 >= 1 || written[$5] "" == $7 "")) next
  role = $5 ~ /${TREE}/ || ($5 in places && $2 > ${VERSION_BYTES}) ? "program" : $5 in places ? "version" : "file"
  print $7, role, $5
}`

/**
 * Reads the writes and the events of the unit in the order of time, and groups the writes of one second. A group is part of
 * the update if the service was off, if it has a dependency or the version, or if it is large. If no group is, the update was
 * the last one of its run. Without events, the service is taken to have run.
 */
const PICK_OWN = String.raw`BEGIN { FS = "\t"; run = 0; last = -2 }
$2 == "end" { is_off = 1; last = -2; next }
$2 == "start" { run += is_off; is_off = 0; next }
$2 == "stopping" { next }
{
  if ($1 - last > 1 || is_off != was_off) { groups++; run_of[groups] = run }
  last = $1; was_off = is_off
  if ($2 == "file") { files[$3] = groups; size[groups]++ }
  if ($2 != "file" || is_off || $1 < kept_at || size[groups] >= ${BURST}) updated[groups]
  if ($2 == "program") has_update = 1
}
END {
  for (group in updated) if (size[group]) has_update = 1
  for (group = 1; group <= groups && !has_update; group++) if (size[group] && (!guess || run_of[group] == run_of[guess])) guess = group
  for (path in files) if (!(files[path] in updated) && files[path] != guess) print path
}`

/** `list_own UNIT` reads the present listing, and needs `kept` and `since`. */
export const LIST_OWN = `${LIST_RUNS}
list_own() {
  kept_at=$(stat -c %Y "$kept/manifest")
  { awk -v since="$since" '${LIST_WRITES}' "$kept/places" "$kept/manifest" -
    list_runs "$1" "$((kept_at > since ? kept_at : since))" | awk '{ print $2 "\\t" $3 }'
  } | sort -n | awk -v kept_at="$kept_at" '${PICK_OWN}'
}`
