/** Tells the files of a program from the data that lies between them. A file of unknown kind never counts as code. */
import { basename } from 'node:path'

const DATA_FOLDERS =
  '[^/]*[-_]data|(app|user)?data|conf|configs?|uploads?|media|storage|files|library|attachments|consume|export|downloads|certs|custom|[.]?cache|logs?|te?mp|backups?'
/** In these folders, a subfolder named data or media is source code. */
const SOURCE_FOLDERS = 'src|lib|dist|build|app|server|node_modules'

/** These files look like code, but hold the settings of an owner. */
export const OWN_SETTINGS = String.raw`\/(config([.]inc)?[.]php|sites\/[^\/]+\/settings[.]php|local[._-](settings|config)[.][a-z]+|(settings|config)[._-]local[.][a-z]+|(settings|conf|config)\/local[.][a-z]+)$`

/** Only a file with such a name can be code. Whether it is data all the same depends on who has written it. */
export const CODE =
  '[.]([cm]?js|[jt]sx|d[.]ts|vue|py|php|rb|lua|sh|css|map|wasm|node|dll|pdb|[jw]ar|so([.][0-9.]+)?|appimage)$'
const MANIFEST =
  '^(package(-lock)?[.]json|pnpm-.*[.]yaml|(yarn|uv|composer|gemfile)[.]lock|pyproject[.]toml|pyvenv[.]cfg|requirements[.]txt|version)$|[.](deps|runtimeconfig)[.]json$'
const CODE_NAME = new RegExp(`${CODE}|${MANIFEST}`, 'i')
export const isCodeName = (path: string): boolean => CODE_NAME.test(basename(path))

/** A release keeps its icons and texts in these subfolders, which have no code. */
export const SHIPPED_FOLDERS = '^(public|static|assets|templates|views|locales?|Localization)$'
export const isShippedFolder = (name: string): boolean => new RegExp(SHIPPED_FOLDERS).test(name)

/** Package managers and bundlers own all files below these folders. */
export const TREE = String.raw`\/(node_modules|(site|dist)-packages|[.]next|[.]output|uv\/python)\/`

/** After `chmod -R 755`, data is executable too, so the first bytes decide. The separator ends the read right after them. */
const IS_EXECUTABLE = String.raw`function is_executable(file, head) {
  RS = "[^#!\177ELF]"; getline head <file; close(file); RS = "\n"
  return head ~ /^(#!|\177ELF)/
}`

const CLASSIFY = String.raw`${IS_EXECUTABLE}
BEGIN { FS = OFS = "\t"; place = ENVIRON["place"] }
{
  depth = split($6, names, "/"); name = tolower(names[depth]); path = place (depth ? "/" $6 : ""); in_tree = path ~ /${TREE}/
  if ($1 == "data") class = "data"
  else if ($1 == "d") class = "folder"
  else if ($1 == "l") class = (!depth || in_tree || $7 !~ /^(\/|[.][.])/ || index($7, place "/") == 1 || path ~ /\/bin\//) ? "code" : "asset"
  else if (!depth) class = "code"
  else if (name ~ /[.](db|sqlite3?|rdb)$/) class = in_tree ? "asset" : "data"
  else if (name ~ /[.](log|pid)$|-(wal|shm|journal)$/) next
  else if (depth == 1 && name ~ /^[.]env$|^((wp|local)[-_]?)?(config|configuration|settings)[.]/) class = in_tree ? "asset" : "data"
  else if ("/" $6 ~ /${OWN_SETTINGS}/ && depth <= 3 && !in_tree) class = "asset"
  else if (name ~ /${CODE}/) class = "code"
  else if (name ~ /${MANIFEST}/) class = "code"
  else if ($5 ~ /^[0-7]?[57]..$/ && $5 != 777 && name !~ /[.][a-z][a-z0-9]*$/ && (path ~ /\/s?bin\// || (depth <= 2 && is_executable(path)))) class = "code"
  else if (path ~ /\/(data|uploads?)\//) class = "asset"
  else if (in_tree || (depth > 1 && name ~ /^index[.]html$|manifest[.]json$/) || "/" $6 ~ /^\/(src|lib|server)\/.*[.]ts$|\/migrations\/|\/(dist|templates)\/.*[.](html|hash)$/) class = "part"
  else class = "asset"
  print class, $2, int($3), $4, path, $8 ":" $5, $3
}`

/**
 * `list_place PATH [SKIPPED]` prints `CLASS SIZE MTIME CTIME PATH OWNER:MODE EXACT_MTIME` with tabs, and enters no folder that matches SKIPPED.
 * `code` and `part` belong to a release. An `asset` may also be data. A folder of `data` is not entered.
 * `stamp_place PATH` prints the last change of the code, and `COUNT-CHECKSUM` of its files. It leaves out the inner folders of
 * dependencies, because a survey has only seconds. It prints nothing if the listing was cut.
 */
export const LIST_PLACE = String.raw`list_place() (
  export place="$1"; start=$1; row='\t%s\t%T@\t%C@\t%m\t%P\t%l\t%U:%G\n'; data='[.]/(${DATA_FOLDERS})'
  if [ -d "$1" ] && [ ! -L "$1" ]; then cd "$1" || exit; start=.; elif [ ! -e "$1" ] && [ ! -L "$1" ]; then exit; fi
  case $1 in */node_modules|*/node_modules/*) data=none; esac
  { $limit find "$start" -xdev -regextype posix-extended '(' -name '*[[:cntrl:]]*' -o -name .git -o -name __pycache__ ')' -prune -o \
      -xtype d '(' -iregex "$data" -o -regex '[.]/[^/]+/(data|uploads|media|cache)' ! -regex '[.]/(${SOURCE_FOLDERS})/.*' -a ! -iregex "$([ "$data" = none ] && echo '.*')" ')' -printf "data$row" -prune -o \
      -type d -regex "$2" -printf "d$row" -prune -o -type f,d,l -printf "%y$row"
    [ $? -lt 124 ] || printf 'd\tcut\n'
  } | awk '${CLASSIFY}'
)
stamp_place() {
  list_place "$1" '.*/(site|dist)-packages/.*|.*/node_modules/(@[^/]*/)?[^@/]*/.*|[.](/[^/]*){6}' | sort | awk -F '\t' '
    $2 == "cut" { cut = 1 }
    $1 == "code" { rows[++n] = $2 " " $3 " " $5 }
    $1 == "folder" && $5 ~ /[.]dist-info$|[.]pnpm\/.*@/ { rows[++n] = $5 }
    $1 == "code" && $4 > changed { changed = int($4) }
    END {
      if (cut) exit
      if (!n) { print "0 none"; exit }
      printf "%d %d-", changed, n; fflush()
      for (i = 1; i <= n; i++) print rows[i] | "sort | md5sum | cut -c-16"
    }'
}`
