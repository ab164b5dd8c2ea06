/**
 * The one reader of an application's version, for the survey and the page Updates. `read_version NAME [FOLDER]` prints
 * all that it finds, the most reliable first. The community scripts keep the version in one of `version_files NAME`.
 */
export const READ_VERSION = `version_files() {
  for file in "$HOME/.$1" $(find /opt -maxdepth 1 -iname "$1_version.txt"); do
    ! head -n 1 "$file" | grep -qxE '[A-Za-z_@-]{0,20}[0-9]+[.-][0-9][0-9A-Za-z.+_-]{0,30}|v?[0-9]{1,8}' || echo "$file"
  done
  [ "$1" != pihole ] || echo /etc/pihole/versions
} 2>/dev/null
read_version() {
  for file in $(version_files "$1") \${2:+"$2/VERSION"}; do
    sed -n 's/^CORE_VERSION=//; /=/!p' "$file" | grep -m 1 .
  done
  for file in \${2:+"$2"} "/usr/lib/node_modules/$1"; do
    sed -n 's/^[[:space:]]\\{1,4\\}"version": "\\([^"]*\\).*/\\1/p' "$file/package.json" | head -n 1
  done
  for file in \${2:+"$2" "$2"/*venv "$2/.venv"} /opt/*/.venv "$HOME"/.local/share/uv/tools/*; do
    find "$file"/lib/*/site-packages -maxdepth 1 -iname "$(echo "$1" | tr - _)-[0-9]*.dist-info"
  done | sed 's/.*-\\([^-]*\\)[.]dist-info$/\\1/'
} 2>/dev/null`
