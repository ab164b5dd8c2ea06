/** The read-only script that compares a machine with its baseline. It works in memory, so a full disk does not stop it. */
import { guestScript } from '../../machine.ts'
import { KEPT_IN } from '../types.ts'
import { JUDGE_AUTHORS } from './authors.ts'
import { CONTAINERS_IN, IMAGES_IN } from './containers.ts'
import { LISTING, MOST_ENTRIES } from './listing.ts'
import { JUDGE_MOUNTS } from './mounts.ts'
import { ACCOUNT_FILES, BASELINES_IN, KEYS_FILE } from './types.ts'

/** The first alert of an outage waits for the comparison. */
const LISTS_S = 20
const LISTS_CONTAINERS_S = 8
const MOST_GROUPS = 200
const MOST_PACKAGES = 30
const MOST_MOUNTS = 3
/** Each round rules out one level of folders that only seem to have moved. */
const MOST_ROUNDS = 30

const PATHS = String.raw`BEGIN { FS = OFS = "\t" }
function above(path) { sub(/\/[^\/]*$/, "", path); return path }
function container(path,  names) { return index(path, "${CONTAINERS_IN}/") == 1 && split(path, names, "/") ? names[${CONTAINERS_IN.split('/').length + 1}] : "" }
function top(path, set,  found) { for (; path != ""; path = above(path)) if (path in set) found = path; return found }`

/**
 * A new folder is a moved one if it has nearly all names of a lost folder, and either was born before the baseline or
 * has only the same files. A folder that was made again in the old place is not lost itself, and a file that was made again in it only differs.
 */
const FIND_MOVES = `function find_moves(  path, to, from, name, n, i, pair, folders) {
  for (path in now) if (!(path in was) && now[path] == "d") made[path]
  for (path in now) if (!(path in was))
    for (to = above(path); to in made; to = above(to)) { name = substr(path, length(to) + 1); if (++holders[name] <= 5) holds[name] = holds[name] FS to }
  for (path in unfound) for (from = above(path); from != ""; from = above(from)) {
    name = substr(path, length(from) + 1); below[from]++
    for (i = split(holds[name], folders, FS); i > 1; i--) {
      votes[from FS folders[i]]++
      if (stamp[path] != new_stamp[folders[i] name]) unlike[from FS folders[i]]
    }
    if (!(from in gone || from in young)) break
  }
  for (n in votes) {
    split(n, pair, FS)
    if (pair[1] in occupied || index(pair[2], pair[1] "/") == 1 || container(pair[1]) != container(pair[2])) continue
    if (!(above(pair[1]) in gone) && votes[n] >= below[pair[1]] * 0.9 && (pair[2] in old || !(n in unlike))) moved[pair[1]] = pair[2]
  }
}`

/**
 * Prints `HOW SUBJECT PATH TYPE MODE OWNER SIZE MTIME NEW_MODE NEW_OWNER NEW_SIZE MOVED_TO` for each lost entry.
 * What one baseline has below a link of the other is left out, because root would write it through that link.
 */
const GROUP = `${PATHS}
${FIND_MOVES}
function has_lost(a, b,  bit) {
  a = substr("0000" a, length(a) + 1); b = substr("0000" b, length(b) + 1)
  for (digit = 1; digit <= 4; digit++) for (bit = 1; bit <= 4; bit *= 2)
    if (int(substr(a, digit, 1) / bit) % 2 > int(substr(b, digit, 1) / bit) % 2) return 1
}
function report(how, subject) { print how, subject, $1, $2, $3, $4, $5, $6, mode[$1], owner[$1], size[$1], how == "moved" ? moved[subject] : "" }
FILENAME == "skipped" { skipped[$0]; next }
FILENAME == "occupied" { occupied[$0]; next }
FILENAME == "births" { if ($1 >= taken) young[$2]; else if ($1 > 0) old[$2]; next }
top($1, skipped) != "" { next }
FILENAME == "fresh" { now[$1] = $2; mode[$1] = $3; owner[$1] = $4; size[$1] = $5; new_stamp[$1] = $5 FS $6; next }
$2 == "d" && $1 in now && now[$1] != "d" { skipped[$1]; next }
{ was[$1]; rows[++count] = $0; stamp[$1] = $5 FS $6; if (!($1 in now)) gone[$1]; if (!($1 in now) || (above($1) in young && stamp[$1] != new_stamp[$1])) unfound[$1] }
$2 == "l" && !($1 in now && now[$1] == "d") { skipped[$1] }
END {
  find_moves()
  for (row = 1; row <= count; row++) {
    $0 = rows[row]
    if ($1 in unfound && top($1, moved) != "") report("moved", top($1, moved))
    else if ($1 in gone) report("deleted", top($1, gone))
    else if (now[$1] == $2) {
      if (stamp[$1] != new_stamp[$1]) report("changed", $1)
      if ($4 != owner[$1] || has_lost($3, mode[$1])) { closed[$1]; report("closed", top($1, closed)) }
    }
  }
}`

/**
 * Adds `SOURCE ARCHIVE MEMBER SUM` to each row. A copy counts if it has the size and time that the baseline has.
 * Lost code comes from its kept program, also if it has a copy. A file of an image counts as a copy does, which leaves out what an entrypoint or an application has written.
 * Of a package, only its checksums tell what is right, because it may have been upgraded since.
 * Other files change while their application works, so they count as changed only if they have shrunk after a rest.
 * A link is of no use without its file. A file that another user has owned may be his program, so it gets no bit setuid.
 * A file in a folder of caches that is named after unchanged code beside that folder is made from it, and so needs no source.
 * A backup may lack the last write to a file, so it is the source only of what was installed.
 */
const FIND_SOURCES = String.raw`${PATHS}
${JUDGE_AUTHORS}
function named(path) { return path in wanted ? path : "/usr" path in wanted ? "/usr" path : "" }
function package(  name) { name = FILENAME; sub(/.*\//, "", name); sub(/[.][a-z0-9]*$/, "", name); return name }
function has_source(path) { return path in packed || path in copied || path in program || path in imaged }
function stem(path) { sub(/[.][^\/]*$/, "", path); return path }
function origin(path) { return above(above(path)) stem(substr(path, length(above(path)) + 1)) }
function note_code(path) { if (has_caches && stem(path) in cached && !(path in wanted)) made[stem(path)] }
function is_cache() { return $1 == "changed" && $4 == "f" && $11 < $7 && tolower(above($3)) ~ /cache[^\/]*$/ }
function follow(link, target) {
  if (target !~ /^\//) target = above(link) "/" target
  while (sub(/\/[^\/]*\/[.][.]\//, "/", target)) continue
  return target
}
FILENAME == "groups" { rows[++count] = $0; wanted[$3] = $7 FS $8; note_row(); if ($1 == "deleted" && $4 == "f") deleted[$3]; if (is_cache()) cached[origin($3)] = has_caches = 1; next }
FILENAME == "loaded" { loaded[$2]; next }
FILENAME ~ /diversions$/ { diverted[named($0)]; next }
FILENAME == "copies" { if ($1 in wanted && wanted[$1] == $2 FS $3) copied[$1]; next }
FILENAME == "images" { if ($1 in wanted && wanted[$1] == $5 FS $6) imaged[$1]; next }
FILENAME ~ /manifest$/ {
  if ($1 == "code" || $1 == "part") note_code($5)
  if ($1 == "data") data[$5]
  else if ($5 in wanted && wanted[$5] == $2 FS $3) { program[$5] = above(FILENAME) "/program.tar.gz"; if ($1 != "asset") is_code[$5] }
  next
}
FILENAME ~ /list$/ { if (named($0) != "") listed[named($0)] = package(); next }
{ note_code("/" substr($0, 35)); path = named("/" substr($0, 35)); if (path != "" && !(path in diverted)) packed[path] = "package" FS package() FS "./" substr($0, 35) FS substr($0, 1, 32) }
END {
  for (row = 1; row <= count; row++) {
    $0 = rows[row]
    if (is_cache() && origin($3) in made && !has_source($3)) { print $0, "cache"; continue }
    if ($1 == "changed" && ($4 == "l" ? $3 in listed : !($3 in packed || $3 in copied || ($11 < $7 && ($3 in is_code || $3 in loaded || $3 in imaged || is_installed()))))) {
      if ($4 == "f" && $11 < $7 && has_rested()) print $0, "none"
      continue
    }
    if ($1 == "deleted" && $4 == "l" && follow($3, $7) in deleted && !has_source(follow($3, $7))) print $0, "none"
    else if ($1 == "closed" && $4 == "f" && length($5) > 3 && $6 != $10) print $0, "none"
    else if ($1 == "moved" || $1 == "closed" || $4 != "f") print $0, "baseline", listed[$3]
    else if ($3 in packed) print $0, packed[$3]
    else if ($3 in copied && !($3 in program && ($1 == "deleted" || ($3 in is_code && $11 < $7)))) print $0, "copy"
    else if ($3 in imaged) print $0, "image", "", "${IMAGES_IN}" substr($3, ${CONTAINERS_IN.length + 1})
    else if ($3 in program) print $0, "program", program[$3], substr($3, 2)
    else print $0, is_installed() ? "backup" : "none"
  }
}`

/** `find_deb PACKAGE` prints its file in the machine, or else the word under which apt downloads it. */
const FIND_DEB = `find_deb() (
  fields=$(dpkg-query -W -f '\${Package} \${Version} \${Architecture}' "$1"); set -- $fields
  stem=$1_$(echo "$2" | sed 's/:/%3a/')
  for file in "${KEPT_IN}/versions/$stem/package.deb" "/var/cache/apt/archives/\${stem}_$3.deb"; do
    [ ! -f "$file" ] || { echo "$file"; exit; }
  done
  $limit apt-cache madison "$1" | grep -F " $2 |" | grep -q ' Packages$' && echo "$1=$2"
)`

/** A person's account may have been deleted on purpose, so it returns only to a file that has lost root too. */
const MERGE_ACCOUNTS = `merge_accounts() {
  for file in ${ACCOUNT_FILES.join(' ')}; do
    [ -f "copy$file" ] && grep -q ^root: "$file" || continue
    awk -F : 'NR == FNR { if ($3 < 1000) { line[$1] = $0; number[$1] = $3 } next }
      { print $1 in line && $3 != number[$1] ? line[$1] : $0; delete line[$1] }
      END { for (name in line) print line[name] }' "copy$file" "$file" >merged && mv merged "copy$file"
  done
}`

/**
 * A file whose content is still right has only been touched or upgraded. Those that have shrunk are read first.
 * A file with a key counts only if it is cut within a block, because a renewed or revoked key must not come back.
 * A file of an image counts only if it is cut too, because any other content may be the first write of its application.
 */
const DROP_SOUND = String.raw`is_cut() { head -c "$1" "$2" | cmp -s - "$3"; }
drop_sound() {
  by_line=$(command -v stdbuf && echo -oL)
  awk -F "$tab" '$1 == "changed" && $13 == "package" { print $11 < $7 ? 0 : 1, $16 "  " $3 }' sourced | sort | cut -c 3- >sums
  awk -F "$tab" '$1 == "changed" && $13 == "copy" { print "copy" $3 }' sourced | each md5sum | sed 's,  copy,  ,' | cat - sums |
    $limit $by_line md5sum -c | sed -n 's/: FAILED$//p' >unlike
  awk -F "$tab" '$1 == "changed" && $13 == "copy" { print $11, $3 }' sourced | while read -r size path; do
    grep -q 'PRIVATE KEY' "copy$path" || continue
    is_cut "$size" "copy$path" "$path" && ! tail -n 1 "$path" | grep -q '^-----END .*-----' || printf '%s\n' "$path"
  done >renewed
  awk -F "$tab" '$1 == "changed" && $13 == "image" { print $11 FS $15 FS $3 }' sourced | while IFS=$tab read -r size former path; do
    [ ! -f "$path" ] || ! is_cut "$size" "$former" "$path" || printf '%s\n' "$path"
  done >>unlike
  awk -F "$tab" 'FILENAME == "unlike" { unlike[$0]; next } FILENAME == "renewed" { delete unlike[$0]; next }
    $1 != "changed" || $13 !~ /package|copy|image/ || $3 in unlike' unlike renewed sourced
}`

/** A folder that still holds files can give way only if it and all of them are newer than the baseline. */
const LIST_OCCUPIED = `list_occupied() {
  awk -F "$tab" '$1 == "moved" && !seen[$2]++ { print $2 }' groups | head -n ${MOST_GROUPS} | while IFS= read -r path; do
    set -- ! -newermt "@$taken"
    [ "$(stat -c %W "$path")" -ge "$taken" ] || set --
    [ -z "$(find "$path" ! -type d "$@" -print | head -n 1)" ] || printf '%s\\n' "$path"
  done
}`

/** An occupied folder has not moved, but has lost single files. */
const FIND_GROUPS = `find_groups() {
  group() { awk -v taken="$taken" '${GROUP}' skipped occupied births fresh lost >groups; }
  : >occupied; rounds=0
  while [ $((rounds += 1)) -le ${MOST_ROUNDS} ] && group && list_occupied >found; do [ -s found ] || return 0; cat found >>occupied; done
  return 1
}`

/**
 * `differ ROOT` adds the rows in which the file `present` differs from `first` and `newest`, with ROOT before them.
 * BusyBox ignores `-u` in a stable sort.
 */
const DIFFER = `differ() {
  sort -m -s -t "$tab" -k 1,1 first newest | awk -F "$tab" 'NR == 1 || $1 != last; { last = $1 }' |
    comm -23 - present | sed "s,^,$1," >>lost &&
    comm -13 first present | sed "s,^,$1," >>fresh && rm first newest present
}`

/** A container that was down when one baseline was taken goes by the other. One that was created since has none. */
const COMPARE_CONTAINERS = `compare_containers() {
  deadline=$(($(date +%s) + ${LISTS_CONTAINERS_S}))
  while read -r id name; do
    set -- "$first/$id.gz" "$newest/$id.gz"
    [ -f "$1" ] || set -- "$2" "$2"
    [ -f "$2" ] || set -- "$1" "$1"
    gzip -dc "$1" >first && gzip -dc "$2" >newest && list_root "${CONTAINERS_IN}/$name" && mv listed present &&
      differ "${CONTAINERS_IN}/$name" && list_root "${IMAGES_IN}/$name" && sed "s,^,${CONTAINERS_IN}/$name," listed |
      awk -F "$tab" 'FILENAME == "lost" { lost[$1]; next } $1 in lost' lost - >>images
  done <${CONTAINERS_IN}/.open
}`

/** The disk of a volume that was compared hides nothing, as long as it has been mounted all the time. */
const COMPARE_VOLUMES = `find_listing() { volume=$volume awk -v baseline="$1" 'substr($0, length($1) + 2) == ENVIRON["volume"] { print baseline "/volume-" $1 ".gz" }' "$1/volumes"; }
compare_volumes() {
  cat "$first/volumes" "$newest/volumes" | cut -d ' ' -f 2- | sort -u | while read -r volume; do
    listings=$(find_listing "$first"; find_listing "$newest"); set -- $listings
    ! grep -qF " $volume " /proc/mounts && gzip -dc "$1" >first && gzip -dc "\${2:-$1}" >newest && list_root "$volume" &&
      mv listed present && differ "$volume" && echo "$volume"
  done >volumes
}
list_hiding() {
  sed -n 's,^mount \\(/.\\),\\1,p' state "$first/state" "$newest/state" | grep -vx /run | awk '${PATHS}
    FILENAME == "volumes" { for (path = $0; path != ""; path = above(path)) holds[path]; next }
    { count[$0]++ } END { for (path in count) if (count[path] < 3 || !(path in holds)) print path }' volumes -
}`

/** The file of a package that cannot be had is left to a backup, and keeps its checksum. */
const CHECK_PACKAGES = `check_packages() {
  awk -F "$tab" '$13 == "package" && !seen[$14]++ { print $14 }' damaged | head -n ${MOST_PACKAGES} |
    while read -r name; do [ -z "$(find_deb "$name")" ] || echo "$name"; done >debs
  awk '${PATHS} FILENAME == "debs" { debs[$0]; next } $13 == "package" && !($14 in debs) { $13 = "backup" } 1' debs damaged
}`

const SUM_UP = `sum_up() {
  list_occupied >occupied
  awk '${PATHS}
    function of_owner(mode) { return int(mode / 100) % 10 }
    FILENAME == "occupied" { occupied[$0]; next }
    FILENAME == "loaded" { if (!seen[$0]++) loaded[$2] = loaded[$2] " " $1; next }
    {
      group = $1 FS $2; count[group]++; to[group] = $1 == "changed" && $4 == "l" ? $7 : $12
      if ($13 == "none" || ($1 == "moved" && $2 in occupied)) { lacking[group]++; is_lost[group] }
      if ($13 == "backup") { lacking[group]++; if ($8 >= written[group] + 0) written[group] = $8 }
      if ($1 == "changed" && $4 == "f" && $11 < $7) has_shrunk[group] = 1
      if ($1 != "closed" || $6 != $10 || of_owner($5) != of_owner($9)) shuts_owner[group]
      if ($13 == "cache" || ($13 == "copy" && index($3, "/etc/") != 1)) origin[group] = $13
      if ($1 == "changed" && $4 == "f" && $13 ~ /backup|program/ && $16 == "") origin[group] = "unproved"
      if ($13 != "program" && $4 != "d" && $14 != "") package[group] = $14
      if ($3 in loaded && length(units[group]) < 500) units[group] = units[group] loaded[$3]
      dated[group] = $1 == "moved" ? $12 : $1 == "deleted" ? above($2) "/" : $2
    }
    END {
      for (group in count)
        print units[group] != "" ? 0 : lacking[group] ? 3 : group ~ /^deleted/ ? 2 : 1, dated[group], group, count[group], lacking[group] + 0, has_shrunk[group] + 0, package[group], units[group], to[group], (group in is_lost ? "" : written[group]), origin[group], (group in shuts_owner ? 0 : 1)
    }' occupied loaded rows | sort | head -n ${MOST_GROUPS} | cut -f 2- >sums
  cut -f 1 sums | each stat -c "%n$tab%Z" >dates
  awk '${PATHS} FILENAME == "dates" { time[$1] = $2; next } { $1 = "differs" FS time[$1]; print }' dates sums
}`

/**
 * `compare SINCE` goes by the first baseline since that time, which holds what a service has started with, and by the
 * newest one for all that has come since. It prints a line for each group, and leaves its entries in the file `rows`
 * of the present folder. A mount hides what lies below it, but /run is where the containers are shown.
 * It fails without a baseline that can be read, or if the listing was cut.
 */
export const COMPARE = String.raw`${[LISTING, FIND_DEB, MERGE_ACCOUNTS, DROP_SOUND, LIST_OCCUPIED, FIND_GROUPS, DIFFER, COMPARE_CONTAINERS, COMPARE_VOLUMES, CHECK_PACKAGES, SUM_UP].join('\n')}
compare() {
  cd -P ${BASELINES_IN} && can_list && work=$(mktemp -d /run/jarvis-baseline.XXXXXX) || return
  trap 'rm -rf "$work"' EXIT
  taken=$(first_since "$1"); first=$PWD/$taken newest=$PWD/$(list_baselines | tail -n 1)
  cd "$work" && mkdir copy && gzip -dc "$first/files.gz" >first && gzip -dc "$newest/files.gz" >newest || return
  sort -u "$first/loaded" "$newest/loaded" >loaded && sort -u "$first/large" "$newest/large" >large && list_state >state || return
  list_files ${LISTS_S} large | head -n ${2 * MOST_ENTRIES} | sort -S 16M -T . >present
  [ -s present ] && ! grep -qx cut present && [ "$(wc -l <present)" -lt ${2 * MOST_ENTRIES} ] || return
  differ '' && : >images || return
  compare_containers
  compare_volumes
  list_hiding | cat - large >skipped
  awk -F "$tab" '$2 != "d" { sub(/\/[^\/]*$/, "", $1) } { do if (!seen[$1]++ && n++ < 5000) print $1; while (sub(/\/[^\/]*$/, "", $1) && $1 != "") }' fresh | each stat -c "%W$tab%n" >births
  find_groups || return
  for one in "$newest" "$first"; do tar -xzf "$one/etc.tar.gz" -C copy; tar -xzf "$one/${KEYS_FILE}" -C copy; done
  find copy -type f -exec stat -c "%n$tab%s$tab%Y" {} + | cut -c 5- >copies
  sources=$(find ${KEPT_IN}/versions -maxdepth 2 -name manifest
    find /var/lib/dpkg -maxdepth 1 -name diversions; find /var/lib/dpkg/info -name '*.list' -o -name '*.md5sums')
  cat "$first/users" "$newest/users" >users
  awk -v since="$1" -v newest="$newest" '${FIND_SOURCES}' groups loaded copies images $sources >sourced || return
  merge_accounts
  drop_sound >damaged && check_packages >rows && date '+now %s' && echo "taken $taken" && sum_up
}`

/** Prints the line of each new mount that only hides files of the baseline, or only keeps them from being written. A further line tells that a package has one of them. */
const LIST_COVERS = String.raw`hides_package() {
  find /var/lib/dpkg/info -name '*.list' -exec cat {} + | path=$1/ awk -F "$tab" '
    FILENAME == "lost" { if ($2 == "f" && index($1, ENVIRON["path"]) == 1) hidden[$1]; next }
    $0 in hidden || ("/usr" $0) in hidden { found = 1; exit } END { exit !found }' lost -
}
list_covers() {
  comm -13 "$newest/state" state | sed -n 's,^mount \(/.\),\1,p' | head -n ${MOST_MOUNTS} | while IFS= read -r place; do
    if is_own_bind "$place"; then printf 'cover read-only %s\n' "$place"
    elif path=$place/ awk -F "$tab" '$2 == "f" && index($1, ENVIRON["path"]) == 1 { found = 1; exit } END { exit !found }' lost && is_empty "$place"
    then printf 'cover mount %s\n' "$place"; ! hides_package "$place" || printf 'packaged mount %s\n' "$place"
    fi
  done
}`

/** Takes the time in seconds since which the first baseline counts. The running state goes by the newest one. */
export const COMPARE_BASELINE = guestScript(
  'baseline-compare',
  `${[COMPARE, JUDGE_MOUNTS, LIST_COVERS].join('\n')}
if compare "$1"; then
  list_covers
  comm -23 "$newest/state" state | head -n 100 | sed 's/^/gone /'
  comm -13 "$newest/state" state | head -n 100 | sed 's/^/new /'
  sed -n 's/^address /network /p' "$newest/state" | head -n 50
  echo compared
fi
echo end`,
)
