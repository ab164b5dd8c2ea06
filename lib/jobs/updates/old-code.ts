/** Finds the services of a guest that still run code from before an update, and restarts them. */
import { AppError } from '../../base/errors.ts'
import { nameOf } from '../../base/sanitize.ts'
import { HAS_OPENRC } from '../../cluster/inside/script.ts'
import { guestScript, runOn } from '../../cluster/machine.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { causeIn, detachedScript, follow, newRunName } from '../steps/detached.ts'
import { once } from '../steps/step.ts'
import type { JobSite, Step } from '../steps/types.ts'

/** Logins and jobs, which end by themselves. */
const PASSING = `*getty*|user@*|ssh@*|sshd@*|run-*|apt-daily*|unattended-upgrades*|cron-*|emergency.*|rescue.*`

/** After `override_rc` of needrestart 3.11. A restart ends sessions, the network, mounts, containers or backups. */
const HELD = [
  'dbus*|systemd-logind.*|elogind.*|rc-local.*|local.*',
  'display-manager.*|gdm*|[kwx]dm.*|nodm.*|sddm.*|slim.*|lightdm.*|lxdm.*|greetd.*|xrdp*|*vnc*',
  'network*|net.*|systemd-networkd.*|NetworkManager*|ModemManager.*|ifup*|dhcpcd*|wpa_supplicant*|iwd.*',
  'openvpn*|tinc*|*swan*|ipsec.*|bird.*|bird6.*|frr.*|quagga.*|bluetooth.*',
  'docker*|snap.docker.*|containerd.*|podman*|k3s*|kubelet.*|lxc*|*lxd*|incus*|libvirt*|virtlo*|xendomains.*',
  '*fuse*|rclone*|mergerfs*|iscsid.*|multipathd.*|mythtv-backend.*',
  'bacula-*|systemd-nspawn*|usbguard.*|qrtr-ns*|rmtfs*',
].join('|')

/**
 * `old_processes`: those that execute a file which was deleted or replaced. Only the folders of packages
 * count, which leaves out memfd, shared memory and what a JIT unpacks. No device numbers are compared,
 * because they differ on btrfs and overlayfs. A second PID marks the process of a container.
 *
 * `is_newer SECONDS FILE…` finds interpreted programs, which keep no file mapped. Packages set the
 * mtime of their files, so only the ctime tells when they were installed.
 */
const COMMON = `old_processes() {
  grep -lsE '^[^ ]+ ..x. [^/]+/(usr|lib[^/]*|s?bin|opt)/.* [(]deleted[)]$' /proc/[0-9]*/maps | cut -d/ -f3 |
    while read -r pid; do grep -qsE '^NSpid:.*[0-9][[:space:]]+[0-9]' "/proc/$pid/status" || echo "$pid"; done
}
is_newer() {
  since=$1; shift
  for changed in $(stat -Lc %Z "$@" 2>/dev/null); do [ "$changed" -gt "$since" ] 2>/dev/null && return; done
  return 1
}
programs_of() { cat "/proc/$1/cmdline" 2>/dev/null | tr '\\000' '\\n' | grep -E '^/(usr/)?(s?bin|lib|libexec|share)/[[:alnum:]_./+@-]+$'; }
is_passing() { case $1 in ${PASSING}) return 0; esac; return 1; }
is_held() { for one; do case $one in ${HELD}) return 0; esac; done; return 1; }`

/**
 * With KillMode=process, as for ssh and cron, the other processes are sessions that outlive a restart.
 * A restart spreads to the units that require the service.
 */
const SYSTEMD = `old_services() {
  old=$(for pid in $(old_processes); do
    sed -nE "s,^(0:|[0-9]+:name=systemd):/(system.slice/([^/]+[.]slice/)*([^/]+[.]service)(/.*)?|(init.scope))$,$pid \\\\4\\\\6,p" "/proc/$pid/cgroup"
  done 2>/dev/null)
  printf '%s\\n' "$old" | grep -qx '1 init.scope' && echo 'init systemd'
  units=$(systemctl list-units --type=service --state=running,exited --plain --no-legend --full | awk '{ print $1 }')
  [ -n "$units" ] || return 0
  { TZ=UTC systemctl show -p Id,Type,MainPID,KillMode,FragmentPath,ExecMainStartTimestamp,Transient,TriggeredBy \\
    -p RefuseManualStart,RefuseManualStop,RequiredBy,BoundBy,ConsistsOf -- $units; echo; } |
  while IFS== read -r key value; do
    case $key in
      Id) unit=$value ;; MainPID) main=$value ;; ExecMainStartTimestamp) began=$value ;;
      FragmentPath) case $value in /usr/lib/*|/lib/*) file=$value; esac ;;
      RequiredBy|BoundBy|ConsistsOf) is_held $value && held=1 ;;
      ?*) case $key=$value in
        Type=oneshot|RefuseManual*=yes) held=1 ;; KillMode=process) alone=1 ;; Transient=yes|TriggeredBy=*.timer*) passing=1 ;;
      esac ;;
      *) is_held "$unit" && held=1
        if [ -n "$passing" ] || is_passing "$unit"; then :
        elif printf '%s\\n' "$old" | awk -v pid="\${alone:+$main}" '!pid || $1 == pid { print $2 }' | grep -qxF -- "$unit"; then
          if [ -n "$held" ]; then printf 'held %s\\n' "$unit"; else printf 'old %s\\n' "$unit"; fi
        elif [ -z "$held" ] && [ "$main" != 0 ] && [ -n "$began" ] &&
          is_newer "$(date -d "$began" +%s)" $file $(programs_of "$main"); then printf 'old %s\\n' "$unit"
        fi
        file= held= alone= passing= began= ;;
    esac
  done
}
restart() { timeout 300 systemctl try-restart -- "$1"; }`

/**
 * In a container OpenRC often has no control groups, so a service is the process of its pidfile, or
 * else of its program, with its children. Without --nodeps, a restart spreads.
 */
const OPENRC = `old_services() {
  old=$(for pid in $(old_processes); do echo "$pid"; awk '$1 == "PPid:" { print $2 }' "/proc/$pid/status"; done 2>/dev/null)
  for started in /run/openrc/started/*; do
    name=\${started##*/}; unit=$name.service
    is_passing "$unit" && continue
    pids=$({ sed -n 's/^pidfile=//p' "/run/openrc/daemons/$name"/*; cat "/run/openrc/options/$name/pidfile"; echo; } 2>/dev/null |
      while read -r file; do [ -f "$file" ] && awk 'NR == 1 { print $1 + 0 }' "$file"; done)
    [ -n "$pids" ] || pids=$(sed -n 's,^exec=.*/,,p' "/run/openrc/daemons/$name"/* 2>/dev/null | xargs -r pidof)
    pids=$(for pid in $pids; do [ -d "/proc/$pid" ] && echo "$pid"; done)
    [ -n "$pids" ] || continue
    pids="$pids $(cat "/run/openrc/options/$name/child_pid" 2>/dev/null)"
    if printf '%s\\n' $pids | grep -qxF "$old"; then
      if is_held "$unit"; then echo "held $unit"; else echo "old $unit"; fi
    elif ! is_held "$unit" && is_newer "$(stat -c %Y "$started")" "/etc/init.d/$name" $(for pid in $pids; do programs_of "$pid"; done); then
      echo "old $unit"
    fi
  done
}
restart() { timeout 300 rc-service --nodeps "\${1%.service}" restart; }`

/** `$kind`: lxc or qemu. A kernel counts until the next boot, so that one which is never booted causes no loop. */
const FIND = `${COMMON}
if [ -d /run/systemd/system ]; then
${SYSTEMD}
elif ${HAS_OPENRC}; then
${OPENRC}
else old_services() { :; }; fi
find_old() {
  [ "$kind" = qemu ] && is_newer "$(awk '$1 == "btime" { print $2 }' /proc/stat)" /boot/vmlinu[xz]-* && echo kernel
  [ -e /run/reboot-required ] && echo asked
  old_services
  echo end
}`

export const OLD_CODE = guestScript('updates-old-code', `kind=$1\n${FIND}\nfind_old`)

/** Without a unit of its own, the run would end with the unit that has started it. */
const WORK = `dir=$1 kind=$2
exec >"$dir/log" 2>&1 </dev/null
${FIND}
found=$(find_old)
if [ -d /run/systemd/system ]; then
  case $found in *'init systemd'*) systemctl daemon-reexec ;; *'old '*) systemctl daemon-reload ;; esac
fi
for unit in $(printf '%s\\n' "$found" | sed -n 's/^old //p'); do
  grep -qF "/$unit" /proc/$$/cgroup && continue
  printf 'Restarting %s\\n' "$unit"
  if restart "$unit"; then end=restarted; else end=failed; fi
  printf '%s %s\\n' $end "$unit" >>"$dir/plan"
done
find_old | sed 's/^old /held /' >>"$dir/plan"
echo 0 >"$dir/exit"`

export const RESTART = detachedScript('updates-restart', WORK)

const MAX_UNITS = 200
const NAMED = 3

const unitsIn = (output: string, word: 'restarted' | 'failed' | 'held'): string[] =>
  [...output.matchAll(new RegExp(`^${word} (\\S{1,255})$`, 'gm'))]
    .slice(0, MAX_UNITS)
    .map(([, name = '']) => nameOf(name))

const listOf = (units: readonly string[]): string => {
  const more = units.length > NAMED ? [`${units.length - NAMED} more`] : []
  return new Intl.ListFormat('en-GB').format([...units.slice(0, NAMED), ...more])
}

const whyReboot = (output: string): string | undefined => {
  if (/^kernel$/m.test(output)) return 'its kernel is new'
  const held = unitsIn(output, 'held')
  if (held.length > 0) return `${listOf(held)} still ${held.length > 1 ? 'run' : 'runs'} old code`
  return /^asked$/m.test(output) ? 'one of its packages asks for a reboot' : undefined
}

/** `failure` and `needsReboot` are clauses: "nginx.service did not start again", "its kernel is new". */
export type RestartSummary = {
  restarted: string[]
  failure: string | undefined
  needsReboot: string | undefined
}

/** Once per step, however often it is called. Throws like `follow`. */
export const restartOldCode = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
): Promise<RestartSummary> => {
  const name = await once(step, 'restart run', async () => newRunName())
  const run = { script: RESTART, name, args: [ref.kind] }
  const { code, cause, plan } = await follow(site, step, ref, run)
  const failed = unitsIn(plan, 'failed')
  const failure = failed.length > 0 ? `${listOf(failed)} did not start again` : undefined
  return {
    restarted: unitsIn(plan, 'restarted'),
    failure: code === 0 ? failure : `the restart of its services failed (${cause})`,
    needsReboot: whyReboot(plan),
  }
}

/** Why only a reboot brings all new code into use. Changes nothing. Throws if the guest does not tell. */
export const readNeedsReboot = async (
  site: JobSite,
  ref: GuestRef,
): Promise<string | undefined> => {
  const { stdout, stderr } = await runOn(site.ssh, ref, { script: OLD_CODE, args: [ref.kind] })
  if (/^end$/m.test(stdout)) return whyReboot(stdout)
  throw new AppError('unreachable', `Jarvis cannot look into ${ref.vmid}: ${causeIn(stderr)}`)
}
