/** Reads which ports of guests have left their bridge, as all do when the network of their node restarts. */
import { minutes } from '../../../base/clock.ts'
import { defineProbe } from '../../../cluster/probes/command.ts'

/** `port` is the link of the guest's card. `pending`: a change of that card waits for the next start of its VM. */
export type LoosePort = {
  port: string
  vmid: number
  bridge: string
  state: 'loose' | 'no-bridge' | 'pending'
}

/**
 * A card is the link vethNiM or tapNiM. With a firewall, it hangs on a bridge of its own, which the pair fwlnNiM and
 * fwprNpM connects (pve-common, PVE/Network.pm). Unless its bridge knows VLANs, a card with a tag hangs on a bridge
 * such as vmbr0v20, which needs a port to the outside. A link with an address or a route is routed on purpose.
 */
const LIST = String.raw`list_loose() {
  links=$(ip -o link) || return
  echo "$links" | awk '
    { row[NR] = $0; name = $2; sub(/[@:].*/, "", name); for (i = 3; i < NF; i++) if ($i == "master") master[NR] = $(i + 1) }
    name !~ /^(veth|tap|fwpr)[0-9]+[ip][0-9]+$/ { has_uplink[master[NR]] }
    END { for (n = 1; n <= NR; n++) if (master[n] == "" || (master[n] ~ /^vmbr[0-9]+v[0-9]+$/ && !(master[n] in has_uplink))) print row[n] }' |
    sed -nE 's/^[0-9]+: ((veth|tap|fwln|fwpr)([0-9]+)[ip]([0-9]+))[@:].*/\1 \3 \4/p' |
    while read -r link vmid card; do
      [ -z "$(ip -4 route show table all dev "$link" 2>/dev/null)" ] || continue
      port="veth$vmid"i$card file=/etc/pve/lxc/$vmid.conf
      [ -f "$file" ] || port="tap$vmid"i$card file=/etc/pve/qemu-server/$vmid.conf
      [ -f "$file" ] || continue
      bridge=$(sed -nE "/^\[/q; /link_down=1/d; s/^net$card:.*[ ,]bridge=([[:alnum:]_.-]+).*/\1/p" "$file")
      [ -n "$bridge" ] || continue
      state=loose
      case $port in tap*) ! sed -nE '/^\[PENDING\]/I,/^\[/p' "$file" | grep -q "^net$card:" || state=pending; esac
      ip link show dev "$bridge" >/dev/null 2>&1 || state=no-bridge
      echo "$state $port $bridge"
    done | sort -u
}`

const LINE = /^(loose|no-bridge|pending) ((?:veth|tap)(\d{1,9})i\d{1,3}) ([\w.-]{1,15})$/

/** A guest that starts has a loose port for a moment, so a finding is read twice. */
export const loosePorts = defineProbe<LoosePort[]>({
  name: 'loosePorts',
  every: minutes(30),
  readsLog: false,
  program: 'ip',
  lines: LINE,
  script: `# jarvis loose-ports
${LIST}
[ -d /etc/pve/local ] && first=$(list_loose) || exit 3
[ -z "$first" ] || { sleep 3; list_loose; }`,
  parse: (output) =>
    output.split('\n').flatMap((line) => {
      const [, state, port = '', vmid, bridge = ''] = LINE.exec(line) ?? []
      return state ? { port, vmid: Number(vmid), bridge, state: state as LoosePort['state'] } : []
    }),
})
