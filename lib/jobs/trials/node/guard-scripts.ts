/** The scripts with which a node takes back a change of its network, firewall or sshd, without any help from Jarvis. */
import { guestScript } from '../../../cluster/machine.ts'
import { RETURN_FILES } from '../files/scripts.ts'
import { PRELUDE } from '../run.ts'

/** This unit exists while a change is pending, and takes it back at the next boot. It fails if the files cannot go back. */
const NAME = 'jarvis-guard.service'
const UNIT = `/etc/systemd/system/${NAME}`
const LINK = `/etc/systemd/system/multi-user.target.wants/${NAME}`

/** The tries are 20 seconds apart, which gives a cluster a quarter of an hour to regain its quorum. */
const MOST_TRIES = 45

/** A router may ignore pings, but it must answer for its address. */
const GATEWAY = `find_gateway() { { ip -4 route show default; ip -6 route show default; } | sed -n 's/.*via \\([^ ]*\\) dev \\([^ ]*\\).*/\\1 \\2/p' | head -n 1; }
gateway_answers() {
  find_gateway | {
    read -r address card || exit
    ip neigh flush to "$address" dev "$card"
    ping -c 1 -w 5 -I "$card" "$address" >/dev/null || ip neigh show to "$address" dev "$card" | grep -q REACHABLE
  }
}`

/**
 * Both functions print the commands that bring back what runs now. ifreload does not give a bridge that it creates
 * again the ports of its guests, and a port that comes back without its VLANs would join the wrong network.
 */
const RUNNING = `list_ports() { ip -o link | sed -n 's/^[0-9]*: \\([A-Za-z0-9_.-]*\\)[@:].* master \\([A-Za-z0-9_.-]*\\) .*/\\1 \\2/p'; }
describe_ports() {
  list_ports | grep -E "$1" | while read -r port master; do
    echo "ip -o link show $port | grep -q ' master ' || { ip link set $port master $master up; bridge vlan del dev $port vid 1"
    bridge -compressvlans vlan show dev "$port" | sed "s/^$port//" |
      awk -v port="$port" '$1 ~ /^[0-9-]+$/ { print "bridge vlan add dev", port, "vid", $1, (/PVID/ ? "pvid" : ""), (/Untagged/ ? "untagged" : "") }'
    echo '}'
  done
}
describe_network() {
  ip -o link show up type bridge | awk -F'[: ]+' '$2 ~ /^vmbr[0-9]+$/ { print "ip link add", $2, "type bridge; ip link set", $2, "up mtu", $5 }'
  describe_ports ' (vmbr|bond)'
  ip -o address show scope global permanent | awk '$2 ~ /^[A-Za-z0-9_.-]+$/ { print "ip address replace", $4, "dev", $2 }'
  find_gateway | awk '{ print "ip route replace default via", $1, "dev", $2 }'
}`

const QUORUM = `is_clustered() { [ -e /etc/corosync/corosync.conf ]; }
has_quorum() { ! is_clustered || timeout 10 corosync-quorumtool -s | grep -q '^Quorate: *Yes'; }`

const REQUIRE_SAFE = `${QUORUM}
if [ -e ${UNIT} ] && ! grep -qF " $folder/guard.sh " ${UNIT}; then
  ! systemctl -q is-failed ${NAME} || refuse stuck
  refuse pending
fi
if [ "$area" != ssh ] && is_clustered; then
  has_quorum || refuse no-quorum
  if [ -e /run/watchdog-mux.active ] || grep -qE '^(vm|ct):' /etc/pve/ha/resources.cfg; then refuse active-ha; fi
fi`

const DISARM = `disarm() { touch "$folder/settled" && if grep -qF " $folder/guard.sh " ${UNIT}; then rm -f ${LINK} ${UNIT}; fi; sync -f "$folder" /etc; }`

/** Takes the area, and changes nothing. */
export const INSPECT_GUARD = guestScript(
  'guard-inspect',
  `${PRELUDE}
area=$1 folder=none
${REQUIRE_SAFE}
! is_clustered || echo clustered
[ ! -e /etc/network/interfaces.new ] || echo dialog
echo end`,
)

/**
 * This script lies in the folder of the job, and takes `apply`, `back`, `boot` or `undo`. Only `undo` also takes back a
 * confirmed change, because the answer to the confirmation may not have reached Jarvis. The former file may hold a mistake
 * that nobody has applied, so going back loads it only if it must, and then also restores what ran. The firewall reads its
 * files every ten seconds. Failed tries are counted in /run, because the disk may be what fails.
 */
const GUARD = guestScript(
  'guard',
  `folder=\${0%/*}
area=$(cat "$folder/area") tries=/run/jarvis-guard-\${folder##*/}
${[GATEWAY, RUNNING, DISARM].join('\n')}
load() {
  case $area in
    network) timeout -k 5 60 ifreload -a; sh "$folder/ports" ;;
    ssh) mkdir -p /run/sshd && sshd -t && { systemctl reset-failed ssh; timeout 60 systemctl reload-or-restart ssh; } ;;
    *) sleep 12
  esac 8<&-
}
exec 8<"$folder/area"
flock 8
if [ "$1" = undo ]; then set -- back; [ -e "$folder/taken-back" ] || rm -f "$folder/settled"; fi
[ ! -e "$folder/settled" ] || exit 0
if [ "$1" = apply ]; then
  [ -e "$folder/taken-back" ] || { touch "$folder/applied" && load; }
  exit 0
fi
touch "$folder/taken-back"
if ! { [ "$area" != firewall ] || mountpoint -q /etc/pve; } || ! xargs -d '\\n' sh "$folder/return.sh" "$folder" <"$folder/paths"; then
  echo "The node cannot put back $(paste -sd ' ' "$folder/paths"). The former version is in $folder/files." >&2
  if echo >>"$tries" && [ "$(wc -l <"$tries")" -lt ${MOST_TRIES} ]; then
    systemd-run -q --no-block --collect -p KillMode=process --on-active=20 --timer-property=AccuracySec=1s /bin/sh "$0" back
  elif [ "$1" = back ]; then
    systemctl daemon-reload; systemctl start --no-block ${NAME}
  fi
  exit 1
fi
if { [ "$1" = back ] || [ -e "$tries" ]; } && [ -e "$folder/applied" ]; then
  if [ -e "$folder/unapplied" ]; then
    describe_network | cmp -s - "$folder/network" || { load; sh "$folder/network"; }
  else
    load
    [ "$area" != network ] || [ ! -e "$folder/had-gateway" ] || gateway_answers || sh "$folder/network"
  fi
fi
[ ! -e "$tries" ] || systemctl reset-failed ${NAME}
disarm`,
)

/**
 * Takes the folder of the job, the area, the seconds until the change goes back, and the paths. At a boot, the unit runs
 * before pvenetcommit, so that a pending change of Proxmox' dialog is not overwritten.
 */
export const ARM_GUARD = guestScript(
  'guard-arm',
  `${PRELUDE}
${GATEWAY}
${RUNNING}
folder=$1 area=$2 seconds=$3; shift 3
exec 7</etc/systemd/system
flock 7
${REQUIRE_SAFE}
[ ! -e "$folder/taken-back" ] || refuse taken-back
give_up() { rm -f ${LINK} ${UNIT}; refuse unguarded; }
cd "$folder" && echo "$area" >area && printf '%s\\n' "$@" >paths || give_up
cat >guard.sh <<'END' || give_up
${GUARD}
END
cat >return.sh <<'END' || give_up
${RETURN_FILES}
END
describe_ports '^(veth|tap|fwpr)[0-9]+[ip][0-9]+ ' >ports && describe_network >network || give_up
! gateway_answers || touch had-gateway
[ "$area" != network ] || timeout 30 ifquery -a -c >/dev/null || touch unapplied
if [ "$area" = firewall ]; then after=pve-cluster.service before=pve-firewall.service
else after=local-fs.target before='pvenetcommit.service networking.service ssh.service'
fi
cat >${UNIT} <<END || give_up
[Unit]
Description=Take back a change that Jarvis has not confirmed
DefaultDependencies=no
After=$after
Before=$before
[Service]
Type=oneshot
KillMode=process
TimeoutStartSec=120
ExecStart=/bin/sh $folder/guard.sh boot
END
ln -sf ${UNIT} ${LINK} && sync -f . /etc || give_up
systemd-run -q --collect -p KillMode=process --on-active="$seconds" --timer-property=AccuracySec=1s /bin/sh "$folder/guard.sh" back || give_up
echo end`,
)

/** Takes the folder of the job, and `apply` or `undo`. A unit of its own outlasts the connection. */
export const RUN_GUARD = guestScript(
  'guard-run',
  `${PRELUDE}
[ ! -e "$1/guard.sh" ] || systemd-run -q --wait --collect -p KillMode=process /bin/sh "$1/guard.sh" "$2" </dev/null >/dev/null || {
  [ "$2" != undo ] || [ ! -e "$1/taken-back" ] || refuse not-back
  exit 1
}
[ "$2" = undo ] || [ ! -e "$1/taken-back" ] || refuse taken-back
echo end`,
)

/** Takes the folder of the job. Prints `confirmed`, or the word for what speaks against the change. */
export const CONFIRM_GUARD = guestScript(
  'guard-confirm',
  `${PRELUDE}
${GATEWAY}
${QUORUM}
${DISARM}
folder=$1 area=$(cat "$1/area")
answer() { echo "$1"; exit; }
exec 8<"$folder/area"
flock 8
[ ! -e "$folder/taken-back" ] || answer late
[ ! -e "$folder/settled" ] || answer confirmed
if [ -e "$folder/had-gateway" ] || { [ "$area" = network ] && [ -n "$(find_gateway)" ]; }; then gateway_answers || answer gateway; fi
ports=$(awk '$1 == "ip" { print $5 }' "$folder/ports")
for port in $ports; do
  ! ip -o link show "$port" | grep -qv ' master ' || answer ports
done
if [ "$area" = ssh ]; then sshd -t || answer sshd; else has_quorum || answer quorum; fi
disarm
[ ! -e "$folder/settled" ] || answer confirmed`,
)
