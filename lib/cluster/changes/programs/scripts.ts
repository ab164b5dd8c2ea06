/** The part of a survey that finds the program of a unit, and the packages that it has loaded. */
import { LIST_PLACE } from './listing.ts'
import { READ_VERSION } from './version-reader.ts'

/** Turns the paths on its input into the installations to which they belong. A folder ends with a slash. */
const TO_PLACES = `to_places() {
  while read -r path; do
    case $path in
      */lib/node_modules/*) echo "$path" | sed -E 's,(/lib/node_modules/(@[^/]+/)?[^/]+).*,\\1,' ;;
      /opt/?*|/srv/?*) echo "$path" | cut -d/ -f1-3 ;;
      */uv/python/*) echo "\${path%/bin/*}" ;;
      /usr/local/bin/*|/usr/local/sbin/*) echo "$path" ;;
      /var/www/?*|/usr/lib/?*) echo "$path" | cut -d/ -f1-4 ;;
      /usr/local/?*) echo "$path" | sed -E 's,(/usr/local/((lib|share|etc)/)?[^/]+).*,\\1,' ;;
      *)
        if [ -f "\${path%/bin/*}/pyvenv.cfg" ]; then echo "\${path%/bin/*}"
        elif [ -f "\${path%/*}/package.json" ] || [ -f "\${path%/*}/requirements.txt" ]; then echo "\${path%/*}"
        else echo "$path"
        fi
    esac
  done | grep -vE '/$|^/(root|home/[^/]*|usr/local/[^/]*(bin|lib|share|etc)|(s?bin|lib|tmp|run|mnt|media|snap|nix)/.*)?$' | awk '!seen[$0]++'
}`

/**
 * Prints what a unit runs: its folder, its programs with their links, and the Python behind an environment. The unit
 * alone is asked, because a program that has crashed has no process.
 */
const LIST_ENTRIES = `list_entries() {
  command=$(value ExecStart | sed -n '1s/^{ path=\\([^ ]*\\).*/\\1/p')
  [ "\${command##*/}" != env ] || command=$(value ExecStart | sed 's/.*argv..=[^ ]* //' | tr ' ' '\\n' | grep -vm 1 '^-\\|=')
  case $command in /*|'') ;; *) command=$(command -v "$command" || echo "/usr/bin/$command /usr/local/bin/$command"); esac
  for site in $sites; do [ ! -f "$site/index.php" ] || echo "$site/"; done
  for path in $(echo "$paths" | grep -E '[.]([cm]?js|py|rb|sh|jar|dll)$|/bin/') \${script:+"$folder/$script"} \${folder:+"$folder/"} $command; do
    case $path in */) echo "$(readlink -m "$path")/" ;; *) readlink -m "$path"; esac
    echo "$path"
    [ ! -L "\${path%/*}/python" ] || readlink -m "\${path%/*}/python"
    case $path in *.sh) grep -ohE '/opt/[A-Za-z0-9_.-]+' "$path" | head -n 3 | sed 's,$,/,'; esac
  done
  ! { echo "$command"; head -c 40 "$command"; } | grep -qaE '^(#! ?)?/usr/bin/(env )?python' || printf '%s/\\n' /usr/local/lib/python3*/dist-packages
  find /opt -maxdepth 1 -type d '(' -iname "$word" -o -iname "\${word%%-*}" ')' -printf '%p/\\n'
  [ ! -d "$home/.\${command##*/}/node_modules" ] || echo "$home/.\${command##*/}/node_modules"
}`

/** A runtime goes back with its application, but does not give that application its name or version. */
const RUNTIME = '/(node|bun|deno|p?npm|yarn|corepack|uv|java|dotnet)$|/python[0-9/]'

/**
 * Prints `place CHANGED STAMP PATH` for each installation that no package owns, and `program NAME VERSION`. A unit of the
 * owner may run the code of a package, so an installation that has one owner gives `package NAME`.
 */
export const OF_PROGRAM = `${[READ_VERSION, LIST_PLACE, TO_PLACES, LIST_ENTRIES].join('\n')}
of_program() {
  HOME=/root
  entries=$(list_entries | grep -xE '/[A-Za-z0-9_./@+-]+' | on_disks)
  places=$(echo "$entries" | to_places | head -n 8)
  [ -n "$places" ] || return
  owners=$(echo "$places" | sed 'p; s,^/usr/,/,' | xargs dpkg-query -S)
  echo "$owners" | grep -vE ': (/usr)?/s?bin/|${RUNTIME}' | awk '$2 ~ /^[/]/ { sub(/:.*/, "", $1); print "package", $1 }'
  owned=$(echo "$owners" | sed 's,.*: /,/,; p; s,^,/usr,')
  places=$(echo "$places" | grep -vxF "$owned") || return
  places=$(echo "$places" | grep -vE '${RUNTIME}'; echo "$places" | grep -E '${RUNTIME}')
  main=$(echo "$places" | head -n 1)
  names=$(printf '%s\\n' "$word" "\${main##*/}" "\${word%%-*}" | tr '[:upper:]' '[:lower:]' | uniq)
  names="$names $(for name in $names; do find /root -maxdepth 1 -type f -name ".\${name}[-_]*" -printf '%f\\n' | cut -c2-; done)"
  for place in $places $(for name in $names; do version_files "$name"; done | sort -u); do
    echo "place $(stamp_place "$place") $place"
  done
  for within in '' "$main" "$folder"; do
    for name in $names; do read_version "$name" "$within" | sed "s/^/program $word /"; done
  done | head -n 1
  [ ! -f "\${program%/bin/*}/pyvenv.cfg" ] || printf '%s\\n' "\${program%/bin/*}"/lib/python*/site-packages/*.dist-info |
    sed -n 's,.*/\\([^/-]*\\)-\\([^/]*\\)[.]dist-info$,version \\1 \\2,p' | head -n 300
}`

/** Prints the packages of the programs and libraries that the first processes of a unit have mapped. */
export const OF_LOADED = `of_loaded() {
  mapped=$(for pid in $(value MainPID) $(head -n 3 "/sys/fs/cgroup$(value ControlGroup | grep . || echo /none)/cgroup.procs"); do
    awk '$2 ~ /x/ && $6 ~ /^.usr/ { print $6; print substr($6, 5) }' "/proc/$pid/maps"
  done | sort -u | head -n 400)
  [ -z "$mapped" ] || dpkg-query -S $mapped | sed -n '/^diversion/!s/^\\([^:,]*\\).*/mapped \\1/p' | sort -u
}`
