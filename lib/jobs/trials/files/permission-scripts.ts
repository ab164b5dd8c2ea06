/** The scripts that keep and set owners and modes. */
import { guestScript } from '../../../cluster/machine.ts'
import { PRELUDE } from '../run.ts'
import { FILE_FUNCTIONS } from './scripts.ts'

const MOST_ENTRIES = 200_000

/**
 * Takes the folder of the job, the minutes since the change, and the topmost paths. Its input has a line
 * `PATH|UID|GID|MODE|UID|GID|MODE` for each recorded path, now and formerly. An entry that is not recorded follows
 * the nearest folder that is, in what it shares with that folder, if its inode has changed within those minutes.
 * The script writes the list `permissions`, whose lines are `OWNER MODE NEW_OWNER NEW_MODE PATH`.
 * A file loses its bit setuid in both directions once another user can write it, because he would gain the rights of its owner.
 */
export const KEEP_PERMISSIONS = guestScript(
  'revert-keep-permissions',
  `${FILE_FUNCTIONS}
folder=$1; minutes=$2; shift 2
give_up() { rm -f "$folder/rules" "$folder/permissions"; refuse "$@"; }
{ mkdir -p "$folder" && cat >"$folder/rules"; } || give_up no-room "$folder"
newline='
'
{
  awk -F'|' 'NF > 1 { print $1 }' "$folder/rules" | tr '\\n' '\\0' | xargs -0 stat -c 'known %A %u %g %a %n'
  find "$@" -xdev -name "*$newline*" -prune -o -cmin "-$minutes" -exec stat -c 'found %A %u %g %a %n' {} +
} | awk '
  function plain(mode) {
    mode = substr("00" mode, length(mode))
    gsub(/1/, 0, mode); gsub(/3/, 2, mode); gsub(/5/, 4, mode); gsub(/7/, 6, mode)
    return mode
  }
  NR == FNR { split($0, rule, "|"); rules[rule[1]] = $0; next }
  {
    path = substr($0, index($0, "/"))
    if ($1 == "found" && (path in rules)) next
    above = path
    while (above != "" && !(above in rules)) sub("/[^/]*$", "", above)
    if (split(rules[above], rule, "|") < 7) next
    owner = ($3 == rule[2] ? rule[5] : $3) ":" ($4 == rule[3] ? rule[6] : $4)
    mode = was = $2 ~ /^l/ ? "-" : $5
    if (was == rule[4] && was != rule[7]) mode = $1 == "known" || $2 ~ /^d/ ? rule[7] : plain(rule[7])
    if (owner == $3 ":" $4 && mode == was) next
    if ($2 ~ /^-/ && length(was) > 3 && (owner != $3 ":" $4 || mode ~ /[2367].?$/)) {
      if ($1 == "found" && mode == was) mode = substr(mode, 2)
      was = substr(was, 2)
    }
    if (++n > ${MOST_ENTRIES}) exit 9
    print $3 ":" $4, was, owner, mode, path
  }' "$folder/rules" - >"$folder/permissions"
case $? in 0) ;; 9) give_up too-many "$1" ;; *) give_up no-room "$folder" ;; esac
[ -s "$folder/permissions" ] || give_up no-room "$folder"
rm "$folder/rules"
flush "$folder"
echo end`,
)

/**
 * Takes the folder of the job, and `new` or `kept`. Neighbours with the same owner and mode are set in one call. chown
 * clears the bit setuid, so chmod comes second, and GNU chmod clears that bit of a folder only with five digits.
 */
export const SET_PERMISSIONS = guestScript(
  'revert-set-permissions',
  `${FILE_FUNCTIONS}
list=$1/permissions; wanted=$2; batch=; failed=; shift 2
[ -f "$list" ] || refuse changed "$list"
exec 9<"$list"
flock 9
apply() {
  [ $# -gt 0 ] || return 0
  chown -h "$owner" "$@" && { [ "$mode" = - ] || chmod "0000$mode" "$@"; }
}
apply_each() { for one; do apply "$one" || [ ! -e "$one" ] || failed=$PWD; done; }
while IFS= read -r line; do
  path=/\${line#*/}; both=\${line%% /*}; name=./\${path##*/}
  if [ "$wanted" = new ]; then goal=\${both#* * }; else goal=\${both% * *}; fi
  if [ "$batch" != "$goal \${path%/*}" ] || [ $# -ge 200 ]; then
    apply "$@" || apply_each "$@"
    set --
    batch=
    enter "\${path%/*}" || continue
    batch="$goal \${path%/*}"; owner=\${goal% *}; mode=\${goal#* }
  fi
  [ -L "$name" ] && [ "$mode" != - ] || set -- "$@" "$name"
done <"$list"
apply "$@" || apply_each "$@"
[ -z "$failed" ] || refuse unwritable "$failed"
echo end`,
)

/** Takes a VMID, and prints `u|g FIRST FIRST_ON_NODE COUNT` for each range of the ids with which that container has started. */
export const READ_ID_MAP = guestScript(
  'revert-id-map',
  `${PRELUDE}
sed -nE 's/^lxc[.]idmap *[=:] *//p' "/var/lib/lxc/$1/config" || refuse no-file "/var/lib/lxc/$1/config"
echo end`,
)

/**
 * Takes folders of a node with line breaks between them, a script and its arguments. A container writes in those
 * folders, and could put a link in the place of a file just before chmod. So that script follows no link there.
 */
export const WITHOUT_LINKS = guestScript(
  'revert-without-links',
  `${PRELUDE}
folders=$1 script=$2; shift 2
printf '%s\\n' "$folders" | while IFS= read -r one; do
  [ "$(realpath "$one")" = "$one" ] || refuse link "$one"
  mount --bind "$one" "$one" && mount -o remount,bind,nosymfollow "$one" &&
    findmnt -no VFS-OPTIONS -M "$one" | tail -n 1 | grep -q nosymfollow || refuse follows-links "$one"
done && exec sh -c "$script" sh "$@"`,
)

/** The mounts of that script must be its own. */
export const IN_OWN_MOUNTS = guestScript('revert-own-mounts', 'exec unshare -m sh -c "$@"')
