/** The shell functions that read, stop, start and restart a service of systemd, OpenRC or Docker. */

import { HAS_OPENRC } from './inside/script.ts'

/**
 * `show_unit NAME` tells the state in the words of systemd. In OpenRC, what sets up or shuts down the system counts as
 * a one-shot. The exit codes of `status` are those of sh/supervise-daemon.sh in OpenRC; 64 is unsupervised.
 */
export const SHOW_UNIT = `show_unit() (
  if ! { ${HAS_OPENRC}; }; then
    systemctl show --property=Id,LoadState,ActiveState,SubState,Job,UnitFileState,Type,Result,InvocationID -- "$1"
    exit
  fi
  name=\${1%.service}
  echo Init=openrc
  rc-service --exists "$name" || { echo LoadState=not-found; echo ActiveState=inactive; exit; }
  rc-service "$name" status >/dev/null 2>&1
  case $? in 0|64) state=active ;; 3) state=inactive ;; 4) state=deactivating ;; 8|16) state=activating ;; *) state=failed ;; esac
  echo LoadState=loaded; echo "ActiveState=$state"
  [ -e "/etc/runlevels/default/$name" ] && echo UnitFileState=enabled
  for level in sysinit boot shutdown; do [ -e "/etc/runlevels/$level/$name" ] && echo Type=oneshot; done
  case $name in local|netmount|networking) echo Type=oneshot ;; esac
  stat -c InvocationID=%Y.%i "/run/openrc/started/$name" 2>/dev/null || :
)`

/**
 * `control VERB KIND:NAME` stops, starts or restarts a service. With `--no-block` after that, a restart does not wait for systemd.
 * - Docker would ignore a mere start of a container that is still stopping, as after a cancelled job.
 * - A daemon of OpenRC would inherit the output and keep the command open. One that has crashed (32) may fail to stop,
 *   and `zap` then resets its state.
 * - Unlike a restart, a stop leaves the units down that require this unit, so the next start includes them.
 * - A stopped process (SIGSTOP) would let ExecStop= wait for its whole time limit.
 */
export const CONTROL_SERVICE = `control_docker() {
  if [ "$1" = stop ]; then docker stop "$2"; else docker restart "$2"; fi
}
control_openrc() {
  rc-service "$2" "$1" && return
  rc-service "$2" status
  [ $? = 32 ] && [ "$1" = restart ] && rc-service "$2" zap && rc-service "$2" start
} 2>/dev/null
stop_unit() {
  for dependant in $(systemctl show --value -p RequiredBy,BoundBy,ConsistsOf -- "$1"); do
    if systemctl -q is-active -- "$dependant"; then dependants="$dependants $dependant"; fi
  done
  systemctl stop -- "$1"
}
start_unit() {
  systemctl reset-failed -- "$1" 2>/dev/null
  systemctl start --no-block -- "$1" $dependants
}
restart_unit() {
  systemctl reset-failed -- "$1" 2>/dev/null
  systemctl kill --signal=CONT -- "$1" 2>/dev/null
  systemctl restart $2 -- "$1"
}
control() {
  name=\${2#*:}
  if [ "$2" = "container:$name" ]; then control_docker "$1" "$name"
  elif ${HAS_OPENRC}; then control_openrc "$1" "\${name%.service}"
  else "$1_unit" "$name" "$3"
  fi </dev/null >/dev/null
}`
