#!/bin/bash
# Installs Jarvis into a new container on this Proxmox VE node, or removes it. See docs/install.md.
# shellcheck disable=SC2016 # The scripts in single quotes run elsewhere.
set -euo pipefail
export LC_ALL=C

usage() {
  cat <<'END'
Usage, as root on a Proxmox VE node:
  install.sh [options]            in a checkout: builds Jarvis inside the new container
  install.sh PACKAGE [options]    PACKAGE is a file from `npm pack`, or its URL
  install.sh --update [PACKAGE] [--vmid N]
  install.sh --remove [--vmid N]

  --vmid N           default: the container of an earlier run, else the next free one
  --hostname NAME    default: jarvis
  --storage NAME     default: the local one with the most room; with --ha a shared one
  --bridge NAME      default: vmbr0
  --vlan TAG         from 1 to 4094; default: untagged
  --ip ADDRESS/BITS  with --gateway ADDRESS; default: DHCP
  --template VOLUME  default: Debian 13, downloaded if this node has none
  --restore FILE     begin with a backup of Jarvis
  --ha               put the container under Proxmox HA
  --no-ssh           give Jarvis no SSH key for the nodes
  --crash-evidence   let the nodes log whether a guest crashed or was shut down
  --keep-copies      keep copies of configuration files, to show and revert edits
  --keep-versions    keep each version that works, to go back after a bad update
  --fix-when-away    revert a faulty edit or update if nobody answers its alert within 15 minutes
  --dry-run          only show the plan
  --yes              ask nothing; the four options above are then off unless you name them
END
}
say() { printf '%s\n' "$@"; }
die() { say "install.sh: $1" "${@:2}" >&2 && exit "${code:-1}"; }
wrong() { code=2 die "$1" 'The options: install.sh --help'; }
# ask QUESTION DEFAULT. It reads the terminal, because the script itself may come through a pipe.
ask() {
  [[ $yes ]] && return
  { : </dev/tty; } 2>/dev/null || die 'There is no terminal to ask on. Nothing was changed.' 'Add --yes.'
  read -rp "$1 (yes/no) [$2] " answer </dev/tty && [[ ${answer:-$2} =~ ^[yY]([eE][sS])?$ ]]
}
# A step runs to its end even if this script is killed, and holds the lock (9) until then. So no
# half-made container is left, and the next run waits for it.
run() {
  setsid -fw bash -o pipefail -c '"$@" 2>&1 8<&- 9>&- | cat >"$0" 9>&-' "$log" "$@" ||
    die "This step has failed:" "$(tail -n 15 "$log")" "Fix the cause, then run install.sh again. It goes on from here."
}
# inside SCRIPT [ARGUMENT...]
inside() {
  run pct exec "$vmid" -- env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin sh -ec "cd /; $1" sh "${@:2}"
}
# rows PATH FIELD...: a line for each row of this list of the API; - for a missing field.
rows() {
  pvesh get "$1" --output-format json |
    perl -MJSON -e 'for my $row (@{decode_json(join "", <STDIN>)}) { print join(" ", map { $row->{$_} // "-" } @ARGV), "\n" }' "${@:2}"
}
setting() { sed -n "/^\[/q; s/^$1: //p" "$conf"; }
is_ha() { grep -qsx "ct: $vmid" /etc/pve/ha/resources.cfg; }
is_running() { [[ $(lxc-info -sHn "$vmid" 2>/dev/null) == RUNNING ]]; }
# on_node NAME ADDRESS COMMAND…: runs it over the SSH connection that the nodes already trust (PVE::SSHInfo).
on_node() {
  ssh -n -o BatchMode=yes -o ConnectTimeout=10 -o StrictHostKeyChecking=yes -o "HostKeyAlias=$1" \
    -o "UserKnownHostsFile=/etc/pve/nodes/$1/ssh_known_hosts" "root@$2" "${@:3}" 2>/dev/null 9>&-
}
# change_nodes FILE SCRIPT ADVICE: runs a script that changes this file on each node.
change_nodes() {
  local nodes name at
  nodes=$(rows /cluster/status type name ip | awk '$1 == "node" { print $2, $3 }') || true
  [[ -n $nodes ]] || say "  Proxmox does not list its nodes, so $1 changes only on $node."
  while read -r name at; do
    if [[ $name == "$node" ]]; then sh -c "$2"; else on_node "$name" "$at" "$2"; fi || say "  $1 on $name could not be changed. $3"
  done <<<"${nodes:-$node}"
}
# authorize_spare [LINE]: replaces the line of this installation in the file that each node reads without pve-cluster.
# The line that Jarvis writes there itself lacks the id, so it is known by the key in $former.
authorize_spare() {
  local keys=.ssh/authorized_keys2 edit
  edit="cd && umask 077 && { [ ! -e $keys ] || sed -i --follow-symlinks -e '/ jarvis-$id\$/d' -e '\| ${former:-none} spare jarvis\$|d' -e '\$a\\' $keys; }"
  [[ $# == 0 ]] || edit+=" && echo '$1 jarvis-$id' >>$keys"
  change_nodes "/root/$keys" "$edit" "Delete any line there that ends in jarvis-$id or in \"spare jarvis\"."
}
# authorize [LINE]: does the same in the file that all nodes share, too.
authorize() {
  local keys=/etc/pve/priv/authorized_keys former
  former=$(sed -n "/ jarvis-$id\$/{s|.* \(AAAA[A-Za-z0-9+/=]*\) .*|\1|p;q}" $keys 2>/dev/null) || true
  authorize_spare "$@"
  [[ $# == 1 ]] || grep -q " jarvis-$id\$" $keys || return 0
  { sed -e "/ jarvis-$id\$/d" -e "\$a\\" $keys && if [[ $# == 1 ]]; then say "$1 jarvis-$id"; fi; } >$keys.jarvis
  mv $keys.jarvis $keys
}
# The token with which `jarvis setup` logs in instead of root's password.
drop_login() {
  # Proxmox keeps the permissions of a deleted token, and then warns of them.
  if grep -qs "^acl:.*[:,]root@pam!setup-${id}[:,]" /etc/pve/user.cfg; then pveum acl delete / --tokens "root@pam!setup-$id" --roles Administrator 9>&- || true; fi
  if grep -qs "^token:root@pam!setup-$id:" /etc/pve/user.cfg; then pveum user token remove root@pam "setup-$id" 9>&-; fi
}

# Sets secret. The token lasts ten minutes, unless the token policy of the datacenter allows less.
add_login() {
  local policy separated seconds
  policy=$(pvesh get /cluster/options --output-format json | perl -MJSON -0777 -ne '
    my $policy = decode_json($_)->{"token-policy"};
    print $policy->{"require-privilege-separation"} ? 1 : 0, " ", $policy->{"max-lifetime"} // 600')
  read -r separated seconds <<<"$policy"
  secret=$(pveum user token add root@pam "setup-$id" --privsep "$separated" --expire $(($(date +%s) + (seconds < 600 ? seconds : 600))) --output-format json |
    perl -MJSON -0777 -ne 'print decode_json($_)->{value}')
  [[ $separated != 1 ]] || run pveum acl modify / --tokens "root@pam!setup-$id" --roles Administrator
}

HOOK=/etc/network/if-up.d/jarvis
# With a firewall, the link fwprNpM stands in for the port (pve-common, PVE/Network.pm). At a boot, no port exists yet.
RECONNECT='#!/bin/sh
# Reconnects the container of Jarvis if it has lost its bridge. install.sh --remove deletes this file.
cd /sys/class/net || exit 0
for port in veth[0-9]*i[0-9]*; do
  vmid=${port#veth}; vmid=${vmid%i*}
  link=fwpr${vmid}p${port##*i}; [ -e "$link" ] || link=$port
  [ -e "$link" ] && [ ! -e "$link/master" ] || continue
  settings=$(timeout 5 sed "/^\[/q" "/etc/pve/lxc/$vmid.conf" 2>/dev/null) || continue
  echo "$settings" | grep -q ^#jarvis-install= && echo "$settings" | grep "^net${port##*i}:" | grep -v link_down=1 |
    tr ", " "\n\n" | grep -qxF "bridge=$IFACE" &&
    LXC_NAME=$vmid timeout 30 /usr/share/lxc/lxcnetaddbr "$vmid" net up veth "$port"
done
exit 0'
add_hook() { change_nodes "$HOOK" "echo $(base64 -w0 <<<"$RECONNECT") | base64 -d | install -m 755 /dev/stdin $HOOK" 'Run install.sh again when that node is back.'; }

read_options() {
  package='' vmid='' hostname='' storage='' bridge='' vlan='' ip='' gateway='' template='' restore=''
  ha='' ssh=1 evidence='' copies='' versions='' away='' update='' checkout='' dry='' yes='' remove='' id=''
  while (($#)); do
    case $1 in
    --*=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" && continue ;;
    --vmid | --hostname | --storage | --bridge | --vlan | --ip | --gateway | --template | --restore)
      [[ ${2:-} && $2 != -* ]] || wrong "$1 needs a value."
      printf -v "${1#--}" %s "$2" && shift
      ;;
    --ha) ha=1 ;;
    --no-ssh) ssh='' ;;
    --crash-evidence) evidence=1 ;;
    --keep-copies) copies=1 ;;
    --keep-versions) versions=1 ;;
    --fix-when-away) away=1 ;;
    --update) update=1 ;;
    --dry-run) dry=1 ;;
    --yes | -y) yes=1 ;;
    --remove) remove=1 ;;
    --help | -h) usage && exit ;;
    -*) wrong "$1 is not an option." ;;
    *) [[ ! $package ]] || wrong "Name one package, not $package and $1." && package=$1 ;;
    esac
    shift
  done
  local v4='((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])'
  if [[ ! $package$remove ]]; then
    checkout=$(dirname "$(readlink -f "$0")")
    [[ -f $checkout/cli/build.ts ]] || wrong 'Name the package: a file from npm pack, or its URL. Or run the install.sh of a checkout.'
  fi
  [[ ! $update || ! $remove$hostname$storage$bridge$vlan$ip$template$restore$ha$evidence$copies$versions$away && $ssh ]] ||
    wrong '--update changes only the program. It takes only a package, --vmid, --dry-run and --yes.'
  [[ ! $remove || ! $package$hostname$storage$bridge$vlan$ip$template$restore$ha$evidence$copies$versions$away && $ssh ]] ||
    wrong '--remove deletes the whole container. It takes only --vmid, --dry-run and --yes.'
  [[ $ssh || ! $evidence ]] || wrong '--crash-evidence needs the SSH key, so it cannot be used with --no-ssh.'
  [[ $ssh || ! $copies ]] || wrong '--keep-copies needs the SSH key, so it cannot be used with --no-ssh.'
  [[ $ssh || ! $versions ]] || wrong '--keep-versions needs the SSH key, so it cannot be used with --no-ssh.'
  [[ $ssh || ! $away ]] || wrong '--fix-when-away needs the SSH key, so it cannot be used with --no-ssh.'
  [[ $vmid =~ ^([1-9][0-9]{2,8})?$ ]] || wrong "--vmid is a number from 100 on, not $vmid."
  [[ $hostname =~ ^([[:alnum:]]([[:alnum:].-]*[[:alnum:]])?)?$ ]] || wrong "$hostname is not a host name."
  [[ ! $vlan || $vlan =~ ^[1-9][0-9]{0,3}$ && $vlan -le 4094 ]] || wrong "--vlan is a number from 1 to 4094, not $vlan."
  [[ ! $bridge =~ ^([^,.]+)(,tag=|\.)([0-9]+)$ || -d /sys/class/net/$bridge/bridge ]] ||
    wrong "Name the VLAN by itself: --bridge ${BASH_REMATCH[1]} --vlan ${BASH_REMATCH[3]}"
  [[ $storage$bridge =~ ^[[:alnum:]_.-]*$ ]] || wrong '--storage and --bridge take a plain name.'
  [[ "${ip,,} $gateway" =~ ^((dhcp)? |$v4/([1-9]|[12][0-9]|3[0-2])\ $v4)$ ]] ||
    wrong 'Write a fixed address as: --ip 192.168.1.20/24 --gateway 192.168.1.1'
}

# Only these files leave a checkout, which may also hold data, tokens and keys.
SOURCES=(.npmrc CHANGELOG.md CONTRIBUTING.md LICENSE README.md SECURITY.md cli docs install.sh jarvis jarvis.example.yaml
  jarvis.ts lab lib migrations package-lock.json package.json routes static tsconfig.json views)

check_files() {
  [[ ! $restore || -f $restore ]] || die "$restore is not a file."
  [[ ! $restore ]] || cmp -sn 15 "$restore" <(say 'SQLite format 3') || die "$restore is not a backup of Jarvis."
  if [[ $checkout ]]; then
    local name
    for name in "${SOURCES[@]}"; do [[ -e $checkout/$name ]] || die "This checkout is incomplete: it has no $name." 'Clone or copy it again.'; done
    return
  fi
  if [[ $package =~ ^https?:// ]]; then
    # A file without a name, so that nothing stays if this script is killed.
    download=$(mktemp) && exec 8<"$download" && rm "$download"
    curl -fsSL --connect-timeout 20 --speed-limit 1 -o /dev/fd/8 -K - <<<"url = \"$package\"" ||
      die 'The package could not be downloaded.' 'Check the URL, or copy the file to this node.'
    package=/dev/fd/8
  fi
  [[ -f $package ]] || die "$package is not a file."
  files=$(tar -tz <"$package" 2>/dev/null) || die 'The package is incomplete or damaged.' 'Copy or download it again.'
  grep -qx package/dist/jarvis.js <<<"$files" || die 'This is not a package of Jarvis.' 'Make one with npm pack in a checkout.'
}

# Sets vmid and conf, and id if the container exists. Its notes mark it as ours.
find_container() {
  local own
  mapfile -t own < <(grep -ls '^#jarvis-install=' /etc/pve/nodes/*/lxc/*.conf | grep "/${vmid:-[0-9]*}\.conf$")
  ((${#own[@]} < 2)) || die "Several containers have Jarvis: $(basename -as .conf "${own[@]}" | xargs)." 'Choose one with --vmid.'
  if ((${#own[@]})); then
    conf=${own[0]} vmid=$(basename "${own[0]}" .conf)
    [[ -e /etc/pve/lxc/$vmid.conf ]] || die "Container $vmid is on the node $(cut -d/ -f5 <<<"$conf")." 'Run install.sh there.'
    id=$(sed -n '/^#jarvis-install=/ { s/^[^=]*=\([a-z0-9-]*\).*/\1/p; q }' "$conf")
    [[ $id ]] || die "The line jarvis-install= in the notes of container $vmid is damaged."
    [[ ! $(setting lock) ]] || die "Container $vmid is locked: $(setting lock)." "Wait for that task. If none runs: pct unlock $vmid"
    return
  fi
  [[ ! $update ]] || die "install.sh has made no container${vmid:+ $vmid} here. Nothing was changed." 'To install Jarvis, leave out --update.'
  [[ ! $remove ]] || die "install.sh has made no container${vmid:+ $vmid} here. Nothing was changed." \
    'For the Proxmox users of another installation: jarvis setup --remove'
  ! grep -q "^\"$vmid\":" /etc/pve/.vmlist || die "The VMID $vmid is taken by another guest. Nothing was changed." 'Choose another --vmid, or leave it out.'
  vmid=${vmid:-$(pvesh get /cluster/nextid)}
  conf=/etc/pve/lxc/$vmid.conf
}

# Older versions of pve-container refuse every point release of Debian 13 (PVE/LXC/Setup/Debian.pm).
check_version() {
  local version needed=6.0.10
  version=$(dpkg-query -Wf '${Version}' pve-container) || die 'The version of pve-container could not be read.'
  dpkg --compare-versions "$version" ge '6~' || needed=5.3.1
  dpkg --compare-versions "$version" ge $needed ||
    die "Debian 13 needs pve-container $needed, and this node has $version. Nothing was changed." 'Update the node, then run install.sh again.'
}

# Chooses storage and template for a new container.
choose() {
  local storages fitting name gib=1.5
  [[ ! $checkout ]] || gib=2.5
  storages=$(rows "/nodes/$node/storage" storage active shared avail content | awk '$2 == 1')
  fitting=$(awk -v gib=$gib '$5 ~ /rootdir/ && $4 > gib * 2^30' <<<"$storages" | sort "-k3,3n${ha:+r}" -k4,4nr | cut -d' ' -f1)
  storage=${storage:-${fitting%%$'\n'*}}
  [[ $storage ]] || die "No active storage for containers has $gib GiB free."
  grep -qxF "$storage" <<<"$fitting" || die "$storage is no active storage for containers with $gib GiB free." "These are: $(xargs <<<"$fitting")"
  [[ ! $template ]] || return 0
  # Debian 12 has only Node 18.
  wanted="debian-13-standard_[^ ]*_$arch\.tar\.[a-z]*"
  shelves=$(awk '$5 ~ /vztmpl/ { print $1 }' <<<"$storages")
  [[ $shelves ]] || die 'No storage holds container templates.' 'Allow that content in Datacenter, Storage.'
  template=$(for name in $shelves; do pveam list "$name"; done | grep -o "^[^ ]*/$wanted" | sort -t/ -k2V | tail -n1) || true
}

create() {
  if [[ ! $template ]]; then
    say 'Downloading the template'
    pveam update >/dev/null 2>&1 9>&- || true
    template=$(pveam available --section system 2>/dev/null | grep -o "$wanted" | sort -V | tail -n1) ||
      die 'pveam offers no Debian 13.' 'Check that this node reaches the internet (pveam update), or use --template.'
    run pveam download "${shelves%%$'\n'*}" "$template"
    template=${shelves%%$'\n'*}:vztmpl/$template
    # pveam exits with 0 after a failed download.
    [[ -f $(pvesm path "$template") ]] || die 'The template could not be downloaded:' "$(tail -n 3 "$log")" 'Check that this node reaches the internet, or use --template.'
  fi
  say "Creating container $vmid"
  id=ct$vmid-$(openssl rand -hex 3)
  # systemd needs nesting to confine the service. The tag protects it from every Jarvis.
  run pct create "$vmid" "$template" --hostname "${hostname:-jarvis}" --unprivileged 1 --features nesting=1 \
    --cores 1 --memory 1024 --rootfs "$storage:4" --net0 "$net" --onboot 1 --start 1 --timezone host \
    --tags jarvis-protected --description "jarvis-install=$id unfinished"
}

# Builds the package $1 of the commit $2 from the sources on standard input, and leaves nothing else behind.
BUILD='d=$(dirname "$1")/jarvis-build; rm -rf "$d"; mkdir -p "$d/dist"; trap "rm -rf $d" EXIT; cd "$d"
  tar -x --no-same-owner; printf %s "$2" >dist/commit.txt
  npm ci --cache "$d/.cache" --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel error
  npm pack --cache "$d/.cache" --no-update-notifier --loglevel error
  mv jarvis-*.tgz "$1"'

# Puts the package into the container, as /root/jarvis.tgz.
deliver_package() {
  if [[ ! $checkout ]]; then
    inside 'cat >/root/jarvis.tgz' < <(cat "$package" 9>&-)
    return
  fi
  say 'Building Jarvis, which takes a few minutes'
  inside 'export DEBIAN_FRONTEND=noninteractive
    dpkg --configure -a
    if command -v npm; then exit; fi
    apt-get update -q -o Acquire::Languages=none
    apt-get install -qy -o DPkg::Lock::Timeout=300 --no-install-recommends npm
    apt-get clean'
  inside "$BUILD" /root/jarvis.tgz "$(git -C "$checkout" rev-parse --short=8 HEAD 2>/dev/null)" < <(tar -cC "$checkout" "${SOURCES[@]}" 9>&-)
}

install_program() {
  say 'Installing Node'
  inside 'export DEBIAN_FRONTEND=noninteractive
    for _ in $(seq 90); do ip -4 route | grep -q ^default && break; sleep 1; done
    ip -4 route | grep -q ^default || { echo "The container has no network. Check --bridge and --vlan; without DHCP use --ip and --gateway."; exit 1; }
    # ifupdown runs the network, so this unit would wait 2 minutes for nothing at every start.
    systemctl --no-reload disable systemd-networkd-wait-online || true
    dpkg --configure -a
    apt-get update -q -o Acquire::Languages=none
    apt-get install -qy -o DPkg::Lock::Timeout=300 --no-install-recommends nodejs ca-certificates iputils-ping
    node -e "process.exit(+(parseInt(process.versions.node) < 20))" ||
      { echo "This template has no Node 20. Run install.sh --remove, then use Debian 13."; exit 1; }'
  deliver_package
  say 'Installing Jarvis'
  inside 'd=/var/tmp/jarvis-install; rm -rf $d; mkdir $d; trap "rm -rf $d /root/jarvis.tgz" EXIT
    tar -xzf /root/jarvis.tgz -C $d --no-same-owner
    [ ! -e /usr/local/lib/jarvis ] || $d/package/jarvis service remove
    $d/package/jarvis service install --no-start'
  # Each network namespace has its own range, so the setting of the node does not reach the container.
  inside 'group=$(id -g jarvis); mkdir -p /etc/sysctl.d
    echo "net.ipv4.ping_group_range = $group $group" >/etc/sysctl.d/60-jarvis-ping.conf
    echo "$group $group" >/proc/sys/net/ipv4/ping_group_range || echo "Ping checks will not work: net.ipv4.ping_group_range could not be set."'
  sed -n 's/^Ping checks/  &/p' "$log"
  [[ $restore ]] || return 0
  say 'Restoring the backup'
  inside 'f=/var/tmp/jarvis-restore.db; trap "rm -f $f" EXIT
    install -m 600 -o jarvis /dev/null $f; cat | setpriv --reuid=jarvis tee $f >/dev/null
    jarvis restore $f --overwrite-config' < <(cat "$restore" 9>&-)
  sed -n '/^Restored/,$ { /^Restored\|^The old database/d; s/^/  /p }' "$log"
}

connect() {
  say 'Connecting it to Proxmox'
  local members address certificate=/etc/pve/local/pveproxy-ssl.pem options=() name at key secret
  members=$(rows /cluster/status type name ip | awk '$1 == "node" { print $2, $3 }')
  # The address that the cluster uses may lie in a network that the container does not reach.
  address=$(ip -o -4 address show dev "$(setting net0 | sed 's/.*bridge=\([^,]*\).*/\1/')" | awk -F'[ /]+' 'NR == 1 { print $4 }')
  address=${address:-$(awk -v node="$node" '$1 == node { print $2 }' <<<"$members")}
  [[ -e $certificate ]] || certificate=/etc/pve/local/pve-ssl.pem
  if [[ $ssh ]]; then
    inside 'jarvis setup --reconnect --ssh-line'
    key=$(grep -Eom1 '^restrict,pty [a-z0-9-]+ [A-Za-z0-9+/=]+' "$log")
    authorize "$key"
    options=(--ssh-key new ${evidence:+--crash-evidence} ${copies:+--keep-copies} ${versions:+--keep-versions} ${away:+--fix-when-away})
    while read -r name at; do
      if key=$(on_node "$name" "$at" ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub | grep -o 'SHA256:[^ ]*'); then
        options+=(--ssh-fingerprint "$name=$key")
      else say "  The host key of $name could not be read. Confirm it later in Settings, Cluster, SSH."; fi
    done <<<"$members"
  else authorize; fi
  drop_login
  trap 'drop_login; rm -f $log' EXIT
  add_login
  inside 'jarvis setup "$@"' --reconnect --yes --address "$address" --login-token "root@pam!setup-$id" --token-name "$id" \
    --fingerprint "$(openssl x509 -in $certificate -noout -fingerprint -sha256 | cut -d= -f2)" "${options[@]}" < <(say "$secret")
  grep '^  [^ ]' "$log" || true
  drop_login
  run pct set "$vmid" --description "jarvis-install=$id (install.sh knows its container by this line)"
}

install_jarvis() {
  [[ $checkout ]] || grep -q "@libsql/linux-${arch/amd64/x64}-gnu/" <<<"$files" || die "This package was made for another system than Linux on $arch." 'Run install.sh in a checkout instead.'
  local unfinished=1 line warning net_options=$bridge$vlan$ip
  if [[ $id ]]; then
    grep -q "^#jarvis-install=$id unfinished" "$conf" || unfinished=''
    # The owner has answered the question about the SSH key in the first run.
    [[ $unfinished ]] || grep -qs " jarvis-$id\$" /etc/pve/priv/authorized_keys || ssh=''
    [[ $unfinished || ! $restore ]] || die "Container $vmid has a Jarvis already. Nothing was changed." 'To restore into a new container, add a free --vmid.'
    storage=$(setting rootfs | cut -d: -f1)
    [[ $bridge$vlan ]] || vlan=$(setting net0 | sed -n 's/.*,tag=\([0-9]*\).*/\1/p')
    bridge=${bridge:-$(setting net0 | sed 's/.*bridge=\([^,]*\).*/\1/')}
  fi
  net=name=eth0,bridge=${bridge:=vmbr0}${vlan:+,tag=$vlan},ip=${ip:-dhcp}${gateway:+,gw=$gateway} net=${net/DHCP/dhcp}
  [[ -d /sys/class/net/$bridge/bridge || -d /sys/class/net/ovs-system && -d /sys/class/net/$bridge ]] ||
    die "This node has no bridge $bridge." "Choose one with --bridge: $(ip -br link show type bridge | awk '!/^fwbr/ { print $1 }' | xargs)"
  [[ $id ]] || choose
  [[ $id || $template && $template != *debian-13* ]] || check_version

  say "The plan, on the node $node:"
  if [[ ! $id ]]; then
    say "- Create the unprivileged container $vmid (${hostname:-jarvis}): 1 core, 1 GiB, 4 GiB on $storage, ${ip:-DHCP} on $bridge${vlan:+ in VLAN $vlan}, starts at boot." \
      "  Template: ${template:-Debian 13, which pveam downloads}"
  elif [[ $unfinished ]]; then
    say "- Go on with container $vmid of an earlier run.${net_options:+ Its network becomes $net.}"
  else say "- Restart Jarvis in container $vmid, where it is installed. Its settings and version stay; to update, add --update."; fi
  if [[ $unfinished ]]; then
    say "- Install Node from Debian, and Jarvis as a service.${checkout:+ The container builds it from this checkout, with packages from npm.}${restore:+ Restore $restore; stop the Jarvis that wrote it, or both will act.}" \
      "- Give it Proxmox users and tokens to read and to operate the cluster${restore:+ (or the roles that the backup has)}, and pin the certificate authority." \
      '  The set-up logs in with a token of root that is deleted afterwards. Tokens of another Jarvis stay.'
    [[ ! $ssh ]] || say '- Let it log in as root on all nodes with an SSH key, to look into guests, repair services and open terminals.'
  fi
  if [[ ! $unfinished ]]; then
    [[ ! $evidence ]] || say '  --crash-evidence changes nothing now. Enable it in Jarvis, on the page of each node.'
  elif [[ $evidence || $ssh && ! $yes ]]; then
    say '- Enable crash evidence over SSH: Jarvis adds two small files to each node and restarts its qmeventd. Guests keep running.' \
      '  Without them, Proxmox logs the same for a crash and a shutdown, so most crashed guests are reported but not restarted.'
  elif [[ $ssh ]]; then say '  To have crashed guests restarted, add --crash-evidence. It puts two small files on each node.'; fi
  if [[ $unfinished && ($copies || $ssh && ! $yes) ]]; then
    say '- Keep copies of the configuration files of services, so that Jarvis can show and revert an edit. The copies contain passwords.'
  fi
  if [[ $unfinished && ($versions || $ssh && ! $yes$copies) ]]; then
    say '- Keep a copy of each version that works in its guest, so that Jarvis can go back after a bad update.'
  fi
  if [[ $unfinished && ($away || $ssh && ! $yes$restore) ]]; then
    say '- Revert the edit or update by which an application fails, if you do not answer its alert within 15 minutes. Most reverts have Undo for a day.'
  fi
  [[ ! $ssh ]] || say "- With the SSH key, add $HOOK to each node. It reconnects the container after a restart of the network."
  if [[ $ha ]]; then
    say '- Put the container under HA.'
    [[ -e /etc/pve/corosync.conf ]] || say '  Warning: this node is in no cluster, so no other node can take over.'
    rows "/nodes/$node/storage" storage shared | grep -xF "$storage 1" >/dev/null || grep -qs "^local: $vmid-" /etc/pve/replication.cfg ||
      say "  Warning: $storage is not shared and the container is not replicated, so it cannot start on another node."
  fi
  [[ ! $dry ]] || exit 0
  if [[ $unfinished && $ssh ]]; then ask 'Add the SSH key?' yes || ssh=''; fi
  # --yes is no consent to files on the nodes, as in `jarvis setup`.
  if [[ $unfinished && $ssh && ! $yes$evidence ]] && ask 'Enable crash evidence?' yes; then evidence=1; fi
  local kept='configuration files'
  [[ $versions ]] || kept+=' and of the versions that work'
  if [[ $unfinished && $ssh && ! $yes$copies ]] && ask "Keep copies of $kept?" yes; then copies=1 versions=1; fi
  # A backup brings the choice that its owner has made.
  if [[ $unfinished && $ssh && ! $yes$away$restore ]] && ask 'Fix what can be undone if you do not answer?' yes; then away=1; fi
  ask 'Go on?' yes || die 'Nothing was changed.'

  if [[ ! $id ]]; then create; elif [[ $unfinished && $net_options ]]; then
    ! is_running || run pct stop "$vmid"
    run pct set "$vmid" --net0 "$net"
  fi
  is_running || run pct start "$vmid"
  # HA starts a container some seconds after the request.
  for _ in {1..60}; do is_running && break; sleep 1; done
  if [[ $unfinished ]]; then
    install_program
    connect
  fi
  [[ ! $ssh ]] || add_hook
  if [[ $ha ]] && ! is_ha; then run ha-manager add "ct:$vmid" --state started; fi
  say 'Starting Jarvis'
  inside 'for _ in $(seq 30); do ip -4 route | grep -q ^default && break; sleep 1; done
    said=$(jarvis service install)
    # Without a private address, Jarvis names itself by its host name, which few routers resolve.
    echo "$said" | sed "s|//$(hostname):|//$(hostname -I | cut -d" " -f1):|gI"'
  line=$(grep -o 'https\?://[^ ]*' "$log" | tail -n1)
  say '' "Jarvis runs in container $vmid. Open:" '' "  $line" ''
  warning=$(grep -o 'Your browser .*' "$log" | tail -n1) || true
  [[ -z $warning ]] || say "$warning"
  [[ $line != *welcome* ]] || say 'There you choose your name and password. For a new link, run install.sh again.'
  [[ $(setting net0) != *ip=dhcp* ]] || say 'The address comes from DHCP: reserve it in your router.'
}

update_jarvis() {
  ! grep -q "^#jarvis-install=$id unfinished" "$conf" || die "The installation in container $vmid is unfinished." 'Run install.sh without --update.'
  is_running || die "Container $vmid is not running. Nothing was changed." "Start it: pct start $vmid"
  say "The plan, on the node $node:" \
    "- Update Jarvis in container $vmid from ${checkout:-the package}. It makes a backup, and goes back if the new version does not work."
  [[ ! $dry ]] || exit 0
  ask 'Go on?' yes || die 'Nothing was changed.'
  deliver_package
  say 'Updating Jarvis'
  inside 'trap "rm -f /root/jarvis.tgz" EXIT; jarvis update /root/jarvis.tgz'
  cat "$log"
}

remove_jarvis() {
  local users=/etc/pve/user.cfg user role pool twins others
  [[ $(setting protection) != 1 ]] || die "Container $vmid is protected. Nothing was changed." "To allow it: pct set $vmid --protection 0"
  twins=$(grep -l "^#jarvis-install=$id" /etc/pve/nodes/*/lxc/*.conf | grep -cvxF "$conf") || true
  others=$(grep -l '^#jarvis-install=' /etc/pve/nodes/*/lxc/*.conf | grep -cvxF "$conf") || true
  say "The plan, on the node $node:" \
    "- Delete container $vmid ($(setting hostname)), its snapshots, and its entries in HA, replication and backup jobs." \
    '  Lost with it: the accounts, settings, history, audit log and secrets of Jarvis, and the backups inside.'
  if ((twins)); then say '- Its tokens and SSH key stay, because a copy of the container uses them.'; else
    say "- Delete its tokens (jarvis-ROLE@pve!$id) and its lines in authorized_keys and authorized_keys2." \
      '- Delete the Proxmox users and roles of Jarvis and its empty pool, unless another Jarvis uses them.'
  fi
  ((others)) || say "- Delete $HOOK on each node."
  say '  Environments and other guests stay.'
  [[ ! $dry ]] || exit 0
  ask 'Delete all this?' no || die 'Nothing was changed.'

  ! is_ha || run ha-manager remove "ct:$vmid"
  ! is_running || run pct stop "$vmid"
  if ((!twins)); then
    authorize
    drop_login
    # `jarvis setup` marks what it makes with the comment "Jarvis: ROLE", and names the role after the user.
    while read -r role; do
      user=jarvis-$role@pve role=Jarvis${role^}
      if grep "^token:$user!" $users | grep -v "^token:$user!$id:" >/dev/null; then
        ! grep -q "^token:$user!$id:" $users || run pveum user token remove "$user" "$id" </dev/null
        say "$user stays: it has other tokens."
        continue
      fi
      run pveum user delete "$user" </dev/null
      ! grep -q "^role:$role:" $users || grep -Eq "^acl:.*[:,]${role}[:,]" $users || run pveum role delete "$role" </dev/null
    done < <(sed -n 's/^user:jarvis-\([a-z]*\)@pve:.*:Jarvis%3A \1:.*/\1/p' $users 2>/dev/null | sort)
    while read -r pool; do
      grep -q "^acl:.:/pool/$pool:" $users || run pveum pool delete "$pool" </dev/null
    done < <(sed -n 's/^pool:\([^:]*\):Jarvis%3A \(environments\|restore\):::$/\1/p' $users 2>/dev/null)
  fi
  ((others)) || change_nodes "$HOOK" "rm -f $HOOK" 'Delete it there.'
  # Last, because its notes tell the next run what is left to do.
  run pct destroy "$vmid" --purge
  say 'Jarvis is removed.'
}

main() {
  read_options "$@"
  [[ $remove ]] || check_files
  PATH=$PATH:/usr/sbin:/sbin
  command -v pct >/dev/null || die 'This machine is not a Proxmox VE node.' 'On other machines with systemd, unpack the package and run: ./jarvis service install'
  ((EUID == 0)) || die 'Only root can do this.'
  # As PVE::Cluster::check_cfs_quorum finds it out.
  [[ $(stat -c %A /etc/pve/local) == ?rw* ]] || die 'The cluster has no quorum, or /etc/pve is not mounted.' 'See: pvecm status'
  node=$(basename "$(readlink /etc/pve/local)") arch=$(dpkg --print-architecture)
  exec </dev/null 9>/run/jarvis-install.lock
  flock -n 9 || { say 'Waiting for another run of install.sh, or for its last step. See it with: fuser -v /run/jarvis-install.lock' && flock 9; }
  log=/run/jarvis-install.log
  install -m 600 /dev/null $log
  trap 'rm -f $log' EXIT
  find_container
  if [[ $remove ]]; then remove_jarvis; elif [[ $update ]]; then update_jarvis; else install_jarvis; fi
}

main "$@"
