/** Finds the password of a Redis inside its machine, which that password never leaves. */

/**
 * `find_password unit|container NAME` sets `password`, and fails if Docker does not answer. Redis overwrites its own
 * command line, so only Docker still knows the arguments of a container.
 */
export const FIND_REDIS_PASSWORD = String.raw`unquote() { sed -e 's/[[:space:]]*$//' -e 's/^"\(.*\)"$/\1/' -e "s/^'\(.*\)'\$/\1/"; }
read_password() { sed -n 's/^[[:space:]]*requirepass[[:space:]]\{1,\}//p' | tail -n 1 | unquote; }
value_of() { printf '%s\n' "$variables" | grep -E "^$1=." | tail -n 1 | cut -d = -f 2-; }
show() { [ -n "$2" ] && timeout 5 docker exec -- "$1" cat "$2" 2>/dev/null; }
find_password() {
  password=
  if [ "$1" = unit ]; then
    file=$(systemctl show -p ExecStart --value -- "$2" | grep -o '/[^ ]*\.conf' | head -n 1)
    [ ! -f "$file" ] || password=$(read_password < "$file")
    return 0
  fi
  arguments=$(timeout 5 docker inspect -f '{{range .Args}}{{println .}}{{end}}' -- "$2") || return 1
  variables=$(timeout 5 docker inspect -f '{{range .Config.Env}}{{println .}}{{end}}' -- "$2") || return 1
  word=$(printf '%s\n' "$variables" "$arguments" | grep -oE -e "--requirepass +(\"[^\"]*\"|'[^']*'|[^ ;]+)" | tail -n 1 |
    sed 's/^--requirepass *//' | unquote)
  variable=$(printf %s "$word" | sed -nE 's/^[$][{]?([A-Za-z_][A-Za-z0-9_]*)[}]?$/\1/p')
  password=$(printf '%s\n' "$arguments" | sed -n '/^--requirepass$/{n;p;}' | tail -n 1)
  [ -n "$password" ] || if [ -n "$variable" ]; then password=$(value_of "$variable"); else password=$word; fi
  [ -n "$password" ] || password=$(show "$2" "$(printf %s "$arguments" | grep -o '/[^ ]*\.conf' | head -n 1)" | read_password)
  [ -n "$password" ] || password=$(value_of '(REDIS|VALKEY)_PASSWORD')
  [ -n "$password" ] || password=$(show "$2" "$(value_of '(REDIS|VALKEY)_PASSWORD_FILE')")
  return 0
}`
