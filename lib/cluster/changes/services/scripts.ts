/** The read-only scripts of a survey. They run only after a look has shown a difference. */

import { PREFIX } from '../../inside/compose.ts'
import { LISTING, MOST_LISTED } from '../../inside/file-script.ts'
import { IS_HOME_ASSISTANT_OS } from '../../inside/home-assistant.ts'
import { OPEN_PATHS } from '../../inside/node-secrets.ts'
import { LOCATE_STACK } from '../../inside/portainer.ts'
import { HAS_DOCKERD, LIMIT, SECONDS_UP } from '../../inside/script.ts'
import { guestScript } from '../../machine.ts'
import { OF_LOADED, OF_PROGRAM } from '../programs/scripts.ts'
import { OF_COMPOSE, REFERENCES } from './reference-scripts.ts'
import { OF_HOME_ASSISTANT } from './supervised.ts'
import { CONTAINER_TRAITS, HOSTS, LIST_PEERS } from './traits.ts'

export const LARGEST_FILE = 256 * 1024
/** systemd applies the files in this folder to every service. */
const FOR_ALL_UNITS = '/etc/systemd/system/service.d'

/** A package is split into several, such as mariadb-server and mariadb-common, which share their source. */
const OF_PACKAGE = `of_package() {
  package=$(dpkg-query -S "$1" "\${1#/usr}" | sed -n '/^diversion/!s/[:,].*//p' | head -n 1)
  [ -n "$package" ] || return
  source=$(printf '%s\\n' "$installed" | awk -v name="$package" '$1 == name { print $2; exit }')
  own=$(printf '%s\\n' "$installed" | awk -v source="$source" '$2 == source { print $1 }')
  for one in $own; do echo "$2 $one"; [ "$2" = package ] || echo "runs $one"; done
  [ "$2" = library ] || dpkg-query -W -f 'release \${source:Upstream-Version}\\n' "$package"
  dpkg-query -W -f '\${Depends},' $own | tr ',|' '\\n\\n' | awk 'NF { sub(/:.*/, "", $1); print "library", $1 }' | sort -u
  [ "$2" = library ] || for one in $own; do cut -d/ -f1-3 "/var/lib/dpkg/info/$one.conffiles"; done | sort -u | sed 's/^/path /'
}`

/**
 * Prints the main file of an nginx that systemd runs as root. `nginx -T` would name the others too, but it creates
 * logs and folders and changes their owners.
 */
const OF_NGINX = `of_nginx() {
  case \${user:-root}:$program in root:*/nginx|root:*/openresty) ;; *) return; esac
  value ExecStart | grep -q ' -c ' || $limit "$program" -V 2>&1 |
    sed -n -e 's,.*--conf-path=\\(/[^ ]*\\).*,file \\1,p' -e 's,.*--prefix=\\(/[^ ]*\\).*,file \\1/conf/nginx.conf,p'
}`

/** systemd shows a command without its quotes, so words count as one path if that path exists. */
const WITH_BLANKS = `with_blanks() {
  sed 's,[ =]/,\\n/,g' | grep -vE '^/(mnt|media)/' |
    awk '/^[/]/ { path = $1; for (i = 2; i <= NF && i < 7 && $i !~ /^[-;]/; i++) print path = path " " $i }' | on_disks |
    while read -r path; do
      if [ -d "$path" ]; then echo "path $path"; elif [ -f "$path" ]; then echo "file $path"; fi
    done
}`

/** Only the paths of a command line leave the guest, because its other words may be passwords. */
const OF_UNIT = `of_unit() {
  shown=$(TZ=UTC $limit systemctl show -p MainPID,ControlGroup,FragmentPath,DropInPaths,PIDFile,EnvironmentFiles,ExecStart,ExecReload,WorkingDirectory,User,Description,LoadState,After,Type,TriggeredBy,InactiveExitTimestamp -- "$1")
  [ $? -ne 137 ] || echo cut
  value() { printf '%s\\n' "$shown" | sed -n "s/^$1=//p"; }
  word=\${1%.service}; word=\${word%%@*}; unit=$(value FragmentPath); folder=$(value WorkingDirectory | sed 's/^[!-]//')
  paths=$({ value ExecStart; value EnvironmentFiles; } | tr ' =' '\\n\\n' | grep -E '^/([A-Za-z0-9_./@+-]|[^ -~])+$' | grep -vE '^/(mnt|media)/' | uniq | head -n 10)
  program=$(printf '%s\\n' "$paths" | head -n 1); user=$(value User); home=$(getent passwd "\${user:-root}" | cut -d: -f6)
  { value InactiveExitTimestamp; value ExecReload | grep -v kill | grep 'status=0' | sed 's/.*start_time=.//'; } |
    sed -n 's/^[A-Za-z]* \\([0-9-]*\\) \\([0-9:]*\\) UTC.*/loaded \\1T\\2Z/p'
  printf 'file %s\\n' "/etc/systemd/system/$1" "/etc/systemd/system/$1.d" "/etc/conf.d/$word" "$unit"
  case $1 in *@*) printf 'file %s\\n' "/etc/systemd/system/$word@.service" "/etc/systemd/system/$word@.service.d"; esac
  printf 'file %s\\n' ${FOR_ALL_UNITS} "/etc/systemd/system.control/$1.d"
  value DropInPaths | tr ' ' '\\n' | sed -n 's,^"*\\(/.*[.]d\\)/.*,file \\1,p'
  printf 'pid %s\\n' "$(value PIDFile)" "/run/$word" "/tmp/$word"
  { value ExecStart; value EnvironmentFiles; } | with_blanks
  of_nginx
  sites=; case $word in nginx|apache2|caddy|lighttpd)
    sites=$(grep -RhoE '^[[:space:]]*(root|DocumentRoot|server.document-root)[ *="]+/[A-Za-z0-9_./-]+' "/etc/$word" | sed 's,^[^/]*,,; s,/$,,' | sort -u | head -n 5)
  esac
  printf 'load %s\\ndescription %s\\nfolder %s\\n' "$(value LoadState)" "$(value Description)" "$folder"
  [ -z "$user" ] || echo "uid $(getent passwd "$user" | cut -d: -f3)"
  case $(value Type)$(value TriggeredBy) in oneshot*|*.timer*) echo job; esac
  [ -z "$sites" ] || printf 'site %s\\n' $sites
  value After | tr ' ' '\\n' | sed -n '/^systemd-/d; s/.*[.]service$/after &/p'
  script=$(value ExecStart | tr ' ' '\\n' | grep -xE '[A-Za-z0-9_./-]+[.](js|py|rb|ru|sh)' | grep -v '^/' | head -n 1)
  for path in $paths \${script:+"$folder/$script"}; do
    if [ -d "$path" ]; then echo "path $path"; else echo "file $path"; fi
  done
  printf 'path %s\\n' "$folder" $sites
  for name in $(printf '%s\\n' "$word" "\${word%%[-_0-9]*}" "$program" $sites | sed 's,.*/,,' | grep -vxE '|env|(ba)?sh|python.*|node|java|perl|ruby' | sort -u); do
    for path in "/etc/$name" "/var/lib/$name" "/var/log/$name" "/opt/$name" "$home/.$name" "$home/.local/state/$name"; do
      [ ! -d "$path" ] || echo "path $path"
    done
    [ ! -d "$home/.config" ] || find "$home/.config/" -maxdepth 1 -iname "$name" | sed 's/^/path /'
    for path in "/etc/$name".*; do [ ! -e "$path" ] || echo "file $path"; done
  done
  of_package "$unit" package || of_package "$(readlink -f "$program")" library
  of_loaded
  of_program
}`

/** Prints the real path of a file that a log names, its mtime and ctime, and the mtime of its folder. Further lines have its owner and mode, and the mode of each folder above it. */
const OF_NAMED = `of_named() {
  [ -n "$(echo "$1" | on_disks)" ] && real=$($limit readlink -f "$1") || return
  echo "times $real $($limit stat -c '%Y %Z' "$real") $($limit stat -c %Y "\${real%/*}")"
  $limit find "$real" -maxdepth 0 -type f -exec stat -c 'owner %u %a' {} +
  set --
  while [ -n "$real" ]; do real=\${real%/*}; set -- "$@" "$real/"; done
  $limit stat -c 'above %a' "$@"
}`

const label = (name: string): string => `{{json (index .Config.Labels "${name}")}}`

const COMPOSE_LABELS = [
  'service',
  'project.working_dir',
  'project.config_files',
  'project.environment_file',
]
  .map((name) => label(PREFIX + name))
  .join('|')

/** A disk that is mounted below /run is not temporary, and an empty folder in its place would hide its loss. */
const OF_CONTAINER = `${LOCATE_STACK}
is_temporary_folder() { [ -d "$1" ] && stat -Lc %d /run /tmp | grep -qx "$(stat -Lc %d "$1")"; }
of_container() {
  shown=$(has_dockerd && $limit docker container inspect --format 'loaded {{.State.StartedAt}}
start {{.HostnamePath}}
labels ${COMPOSE_LABELS}
image {{.Image}} {{.Config.Image}} ${label('org.opencontainers.image.version')}
{{range .Mounts}}mount {{json .Source}} {{json .Destination}}
{{end}}${CONTAINER_TRAITS}' "$1")
  [ $? -ne 137 ] || echo cut
  printf '%s\\n' "$shown" | hosts
  image=$(printf '%s\\n' "$shown" | awk '$1 == "image" { print $2; exit }')
  [ -z "$image" ] || $limit docker image inspect --format '{{range .RepoDigests}}source {{println .}}{{end}}' "$image"
  printf '%s\\n' "$shown" | sed -nE 's,^mount "(((/var)?/run|/tmp)/[^"]*)".*,\\1,p' | on_disks | while read -r path; do
    [ -e "$path" ] && ! is_temporary_folder "$path" || of_volatile "\${path%/}"
  done
  printf '%s\\n' "$shown" | sed -n '/^labels "[^"]/{ s/^labels //; s/"//g; p; }' | while IFS='|' read -r member folder files environment; do
    locate_stack
    printf 'compose "%s" "%s"\\n' "$folder" "$files"
    of_compose "$member" "$folder" "$files" "$environment" | sed -n 's,^/,composes /,p'
  done
}`

/** Takes `unit:NAME`, `container:NAME` or `named:PATH`, and prints where each service keeps its files, and its versions. */
export const FIND_FILES = guestScript(
  'survey-services',
  `exec 2>/dev/null
${[LIMIT, HAS_DOCKERD, OF_PACKAGE, OF_PROGRAM, OF_LOADED, OF_NGINX, WITH_BLANKS, OF_UNIT, REFERENCES, OF_COMPOSE, OF_NAMED, HOSTS, OF_CONTAINER].join('\n')}
began=$(date +%s)
echo "now $began"
awk '$3 != "overlay" && n++ < 200 { print "mounted", $2, $3 }' /proc/mounts
installed=$(dpkg-query -W -f '\${Package} \${source:Package}\\n')
dpkg-query -W -f '\${db:Status-Status} \${Package} \${source:Package} \${Version} \${db-fsys:Last-Modified}\\n' | grep '^installed'
peers=$(has_dockerd && $limit ${LIST_PEERS})
if ${IS_HOME_ASSISTANT_OS}; then
${OF_HOME_ASSISTANT}
  of_home_assistant
fi
for service; do
  printf 'service %s\\n' "$service"
  case $service in
    unit:*) found=$(of_unit "\${service#*:}"); printf '%s\\n' "$found"; printf '%s\\n' "$found" | references ;;
    named:*) of_named "\${service#*:}" ;;
    *) of_container "\${service#*:}"
  esac
done
echo end`,
)

/** Takes the roots, and prints their files. The digest comes first, so that a change in between shows in the next look. */
export const LIST_FILES = guestScript(
  'survey-files',
  `exec 2>/dev/null
${LIMIT}
${LISTING}
${SECONDS_UP}
split_roots "$@"
date '+now %s'
echo "up $(seconds_up)"
files | sed 's/^/digest /'
listing | awk '$0 == "cut" || NR <= ${MOST_LISTED}'
echo end`,
)

/**
 * `$1` is `copy` or `hash`. Prints `SHA256 PATH BASE64` for each further argument; a link counts by its target. A private key and
 * a binary file never leave the guest.
 */
export const READ_FILES = guestScript(
  'survey-contents',
  `exec 2>/dev/null
${OPEN_PATHS}
wanted=$1; shift
content() { if [ -L "$1" ]; then readlink -n "$1"; else head -c ${LARGEST_FILE} "$1"; fi; }
for path; do
  [ -L "$path" ] || [ -f "$path" ] || continue
  [ -L "$path" ] || [ -n "$(open_paths "$path")" ] || continue
  sum=$(content "$path" | sha256sum)
  printf '%s %s ' "\${sum%% *}" "$path"
  if [ "$wanted" = copy ] && { [ -L "$path" ] || { grep -qI '' "$path" && ! grep -qE 'PRIVATE KEY|^PrivateKey' "$path"; }; }; then
    content "$path" | base64 -w 0
  fi
  echo
done
echo end`,
)
