/** The part of a look that examines single services. Its arguments are `unit:NAME` or `container:NAME`. */

import { INSTALLING } from './activity.ts'
import { LOGS } from './log-script.ts'
import { OF_A_GUEST } from './node-units.ts'
import { UPGRADES } from './upgrades.ts'

/** After this time, counted from the start of the look, no further service is examined. */
const EXAMINES_S = 12

/** One sample of all processes whose control group has `$1` in its path, and of their listening sockets. */
const PROCESSES = `processes() {
  members=$(grep -lsF -- "$1" /proc/[0-9]*/cgroup | xargs -r grep -LsE '${OF_A_GUEST}' | sed 's,/cgroup$,,' | head -n 500)
  set -- $members
  [ $# = 0 ] && { echo 'processes 0 0 0 0 0'; return; }
  $limit cat $(printf '%s/stat\\n' "$@") $(printf '%s/io\\n' "$@") | awk '
    /^(rchar|wchar|write_bytes): / { bytes += $2 }
    /^[0-9]+ [(]/ {
      sub(/.*[)] /, "")
      all += $1 != "Z"; frozen += $1 == "T"; active += $1 == "R" || $1 == "D"; ticks += $12 + $13 + $14 + $15
    }
    END { printf "processes %d %d %d %.0f %.0f\\n", all, frozen, active, ticks, bytes }'
  for kind in tcp tcp6 udp udp6; do
    awk -v kind=$kind '
      kind ~ /^tcp/ && $4 != "0A" && $4 != "st" { exit }
      $4 ~ /^0[A7]$/ && $5 !~ /:0+$/ && n++ < 20 { sub(/.*:/, "", $2); print "queued", $2 }' "$1/net/$kind"
  done
}`

/** These properties tell whether a unit has ended by itself or has never run, and where it runs. */
const OF_ITS_END = [
  'ActiveState',
  'Type',
  'UnitFileState',
  'ExecMainCode',
  'TriggeredBy',
  'Job',
  'WorkingDirectory',
  'InactiveExitTimestampMonotonic',
  'ActiveExitTimestampMonotonic',
  'ExecMainExitTimestampMonotonic',
]

/** Few units declare their USB stick or graphics card, but their programs name it when it is missing. */
const CANNOT_OPEN = 'no such|not exist|not found|(cannot|could not|unable to|failed to) open'
const DEVICE =
  '/dev/(tty(USB|ACM|AMA)|serial/by-|dri/|apex_|video|hidraw|bus/usb/|dvb/)[A-Za-z0-9_./:-]*[A-Za-z0-9]'

/** SD_MESSAGE_UNIT_FAILURE_RESULT: `x.service: Failed with result 'oom-kill'.` */
const UNIT_FAILED = 'd9b373ed55a64feb8242e02dbe79a49c'

/**
 * SD_MESSAGE_UNIT_STOPPING, _STOPPED and _SUCCESS. MariaDB tells systemd when it begins to end, so the times of its
 * unit look like those of a stop. Only the journal shows that no stop was ordered.
 */
const OF_A_STOP = [
  'de5b426a63be47a7b6ac3eaac82e2f6f',
  '9d1aaa27d60140bd96365438aad20286',
  '7ad2d189f7e94e70a38c781354912448',
]

/** SD_MESSAGE_UNIT_STARTED. Of a job, systemd logs it at the end. */
const STARTED = '39f53479d3a045ac8e11786248231fbf'

/** systemd logs a start and a stop for targets too. */
const OF_A_RUN = [STARTED, ...OF_A_STOP.slice(1), UNIT_FAILED]

/**
 * systemd forgets a disabled unit once it has ended, so only the journal tells whether it has run. A shutdown
 * stops these targets before any process has ended, so a unit that ended earlier was stopped by somebody.
 */
const RAN_BEFORE_BOOT = `ran_before_boot() {
  now=$($limit journalctl --quiet --no-pager --boot --output=cat --lines=1 _PID=1 "UNIT=$1") && [ -z "$now" ] || return
  $limit journalctl --quiet --no-pager --boot=-1 --output=cat --lines=50 _PID=1 ${OF_A_RUN.map((id) => `MESSAGE_ID=${id}`).join(' ')} "UNIT=$1" UNIT=multi-user.target UNIT=timers.target |
    awk '/^Reached target/ { down = 0; next } /^Stopped target/ { down = 1; next }
      /^Started/ { runs = 1; next } !down { runs = 0 } END { exit !runs }'
}`

/** SD_MESSAGE_UNIT_FAILED, which systemd also logs if a start ends at a unit that it requires. */
const START_FAILED = 'be02cf6855d2428ba40df7e9d022f03d'

/**
 * A job without `RemainAfterExit` is inactive after its work, and systemd then unloads it with the times of that run.
 * A start that a condition has skipped has the same id and result, so only its words tell.
 */
export const HAS_FINISHED = `has_finished() {
  [ "$(printf '%s\\n' "$shown" | grep -cxE 'Type=oneshot|RemainAfterExit=no|ActiveState=inactive')" = 3 ] &&
    $limit journalctl --quiet --no-pager --output=cat --lines=1 _PID=1 ${[STARTED, START_FAILED, UNIT_FAILED].map((id) => `MESSAGE_ID=${id}`).join(' ')} "UNIT=$1" |
    grep -qE '^(Finished|Started) '
}`

/** EXIT_EXEC of man systemd.exec, and the codes of a shell that cannot run a command. */
const CANNOT_RUN = '203|126|127'

const OF_SYSTEMD = `of_systemd() {
  shown=$(TZ=UTC $limit systemctl show --property=LoadState,InactiveExitTimestamp,ExecMainStartTimestamp,Requires,BindsTo,ExecCondition,RemainAfterExit,${OF_ITS_END.join()} -- "$1") || return
  printf '%s\\n' "$shown" | grep -E '^(${OF_ITS_END.join('|')})='
  printf '%s\\n' "$shown" | sed -n 's/^LoadState=not-found$/missing/p; s/^LoadState=bad-setting$/invalid/p; s/^LoadState=error$/invalid/p; s/^.*Timestamp=[A-Za-z]* \\([0-9-]*\\) \\([0-9:]*\\) UTC$/started \\1T\\2Z/p'
  needs=$(printf '%s\\n' "$shown" | sed -n 's/^Requires=//p; s/^BindsTo=//p' | tr -d '"' | sed 's/\\\\\\\\/\\\\/g' | tr ' ' '\\n' | grep -E '[.](service|mount|device|socket)$' | head -n 20)
  [ -z "$needs" ] || $limit systemctl show --property=Id,ActiveState -- $needs | awk -F= '
    { value[$1] = $2 }
    ("Id" in value) && ("ActiveState" in value) { print "needs", value["Id"], value["ActiveState"]; split("", value) }'
  processes "/$1"
  printf '%s\\n' "$shown" | grep -qE '^ExecCondition=.* status=(${CANNOT_RUN})[^0-9]' && echo Skipped=yes
  printf '%s\\n' "$shown" | grep -qE '^UnitFileState=(disabled|static)$' && [ -z "$members" ] && ran_before_boot "$1" && echo RanBeforeBoot=yes
  has_finished "$1" && echo Finished=yes
  [ -n "$members" ] || $limit journalctl --quiet --no-pager --boot --output=cat --lines=2 _PID=1 ${OF_A_STOP.map((id) => `MESSAGE_ID=${id}`).join(' ')} "UNIT=$1" |
    awk '/^Stopping/ { asked = 1 } { last = $0 } END { if (!asked && last ~ /(successfully|Succeeded)[.]$/) print "Unasked=yes" }'
  $limit journalctl --quiet --no-pager --output=short-unix --since=-6h --lines=20 _PID=1 MESSAGE_ID=${UNIT_FAILED} "UNIT=$1" |
    awk '{ gsub(/[^a-z-]/, "", $NF); print "crashed", $1, $NF }'
  said=$(journal "$1")
  for device in $(printf '%s\\n' "$said" | tail -n 8 | grep -iE '${CANNOT_OPEN}' | grep -oE '${DEVICE}' | sort -u); do
    [ -e "$device" ] || echo "needs $device inactive"
  done
  printf '%s\\n' "$said"
  log_files "$1"
}`

const OF_OPENRC = `of_openrc() {
  [ -e "/etc/init.d/$1" ] || echo missing
  date -u -d "@$(stat -c %Y "/run/openrc/started/$1")" '+started %Y-%m-%dT%H:%M:%SZ'
  processes "/openrc.$1"
  tail -n 500 /var/log/messages | grep -F " $1" | log
}`

const OF_DOCKER = `of_docker() {
  has_dockerd || return
  found=$($limit docker container inspect --format '{{.Id}} {{.State.StartedAt}}{{range .HostConfig.Devices}} {{.PathOnHost}}{{end}}' "$1") || return
  set -- $found
  id=$1; echo "started $2"; shift 2
  for device; do [ -e "$device" ] || echo "needs $device inactive"; done
  processes "$id"
  $limit docker logs --timestamps --tail 600 "$id" 2>&1 | sort | digest
  $limit docker container inspect --format '{{.State.Error}}' "$id" | log
}`

export const SERVICES = `${[PROCESSES, LOGS, RAN_BEFORE_BOOT, HAS_FINISHED, OF_SYSTEMD, OF_OPENRC, OF_DOCKER, INSTALLING, UPGRADES].join('\n')}
services() {
  date '+now %s'
  for file in /var/log/dpkg.log /var/log/dnf.rpm.log /lib/apk/db/installed; do
    [ -s $file ] && stat -c 'updated %Y' $file
  done
  installing 'dpkg|apk|rpm|dnf'
  upgrades
  for service in $suspects; do
    [ $(($(date +%s) - began)) -lt ${EXAMINES_S} ] || break
    printf 'service %s\\n' "$service"
    name=\${service#*:}
    if [ "$service" = "container:$name" ]; then of_docker "$name"
    elif [ -d /run/systemd/system ]; then of_systemd "$name"
    else of_openrc "\${name%.service}"
    fi
  done
  return 0
}`
