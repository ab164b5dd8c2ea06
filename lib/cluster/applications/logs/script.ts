/**
 * Reads what the parts of an application have logged within some whole seconds of their machine's clock. The agent of a
 * VM cannot stream, and systemd 257 gives all lines of a burst one time, so the cursor is the second at which a reading ends.
 */
import { HAS_DOCKERD, LIMIT } from '../../inside/script.ts'
import type { ServiceOwner } from '../../inside/types.ts'
import { guestScript, type ScriptCall } from '../../machine.ts'

export const MOST_PARTS = 24
/** A reading brings the newest lines of each part, and all parts share its bytes. */
const MOST_LINES = 500
const MOST_BYTES = 120_000
export const LINE_BYTES = 8000
/** Lines beyond this number are not even counted. */
const MOST_COUNTED = 50_000
/** The agent cannot end a script, so it begins no further part after this time. */
const READS_S = 8

/** Prints the newest rows first, and counts the rest. `$1` is 1 if the input begins with the newest. */
const KEEP = `keep() {
  awk -v reversed="$1" -v budget="$budget" '
    $0 == "cut" { cut = 1; next }
    !NF { next }
    !reversed || n < ${MOST_LINES} { rows[n % ${MOST_LINES}] = substr($0, 1, ${LINE_BYTES}) }
    { n++ }
    END {
      for (i = 0; i < n && i < ${MOST_LINES} && bytes < budget; i++) {
        row = rows[reversed ? i : (n - 1 - i) % ${MOST_LINES}]
        bytes += length(row); print (reversed ? "journal" : "docker"), row
      }
      print "rest", n - i, (cut || n >= ${MOST_COUNTED / 2} ? "more" : "all")
    }'
}`

/** The fields of an entry come in any order, so its message is put last, where it can be cut. */
const JOURNAL = `journal() {
  most=${MOST_COUNTED}; [ -n "$since" ] || most=${MOST_LINES}
  {
    $limit journalctl --quiet --no-pager --all --reverse --output=json --output-fields=MESSAGE,PRIORITY \${since:+--since=@$since} --until="@$last.999999" "$1"
    [ $? != 137 ] || printf '\\ncut\\n'
  } 2>/dev/null | awk -v most=$most '
    function after(name) { return match($0, "\\"" name "\\" ?: ?") ? substr($0, RSTART + RLENGTH, ${LINE_BYTES}) : "" }
    NR > most { exit }
    !/^[{]/ { print; next }
    NR > ${MOST_LINES} { print "-"; next }
    { print substr(after("__REALTIME_TIMESTAMP"), 2, 16), (after("PRIORITY") ~ /^"[0-7]"/ ? substr(after("PRIORITY"), 2, 1) : 6), after("MESSAGE") }' | keep 1
}`

/**
 * Without `--tail`, Docker reads the whole file to find a time. Home Assistant OS deletes the container of a stopped
 * add-on, but its log stays in the journal.
 */
const CONTAINER = `container() {
  fresh=failed
  [ -z "$dockerd" ] || fresh=$({ $limit docker logs --timestamps --tail ${MOST_LINES} \${since:+--since=$since} "$1" 2>&1 || printf '\\nfailed\\n'; } |
    awk '{ last = $0 } END { print (last == "failed" ? last : NR) }')
  case $fresh in
    0) return ;;
    failed) echo unread; journal "CONTAINER_NAME=$1"; return ;;
  esac
  most=${MOST_LINES}
  [ -z "$since" ] || most=$((fresh < ${MOST_LINES} ? ${10 * MOST_LINES} : ${MOST_COUNTED}))
  { $limit docker logs --timestamps --tail $most \${since:+--since=$since} --until="$last.999999999" "$1" 2>&1 || printf '\\ncut\\n'; } | tr -d '\\000' | keep 0
}`

/** Takes the first second or `start`, and then `unit:NAME` or `container:NAME` for each part. */
const READ = guestScript(
  'application-log',
  `${[LIMIT, HAS_DOCKERD, KEEP, JOURNAL, CONTAINER].join('\n')}
since=\${1#start}; shift
now=$(date +%s); last=$((now - 1)); budget=$((${MOST_BYTES} / $#))
echo "until $now"
if [ -n "$since" ] && [ "$since" -ge "$now" ]; then echo end; exit; fi
case $* in *container:*) has_dockerd && dockerd=1; esac
for part; do
  echo part
  if [ $(($(date +%s) - now)) -ge ${READS_S} ]; then echo 'rest 0 more'
  elif [ "\${part%%:*}" = container ]; then container "\${part#*:}"
  elif command -v journalctl >/dev/null; then journal "--unit=\${part#*:}"
  else echo unread
  fi
done
echo end`,
)

/** `since` is the `until` of the last reading, in seconds since 1970. */
export const buildReading = (
  parts: readonly ServiceOwner[],
  since: number | undefined,
): ScriptCall => ({
  script: READ,
  args: [String(since ?? 'start'), ...parts.map(({ kind, name }) => `${kind}:${name}`)],
  timeoutMs: 20_000,
})
