/** Draws one damage to an application by chance, among harmless changes. Whether it does any harm is tried later. */
import { dirname } from 'node:path'
import { type Random, shuffled } from '../../../lab/world/random.ts'
import { quote } from '../../../lib/cluster/ssh/command.ts'
import { REAL_NODE } from '../guest-files.ts'
import { type Application, findRoot, listPreparations } from './applications.ts'

/** `restarts` is for damage that shows only at the next start. */
export type Damage = { title: string; run: string; restarts: boolean }

const HARMLESS_CHANGES = 4
const WITHIN_S = 600

const pick = <T>(all: readonly T[], random: Random): T => all[Math.floor(random() * all.length)]!

const toShell = (path: string): string => `"$root"${quote(path)}`

const isData = ({ data }: Application, path: string): boolean =>
  data.some((one) => `${path}/`.startsWith(`${one}/`))

/** Data is only closed or moved, because without a backup nobody could bring it back. */
export const listFileDamages = (application: Application, path: string): Damage[] => {
  const [file, folder] = [toShell(path), toShell(dirname(path))]
  const lossless = {
    [`${path} is closed`]: `chmod 000 ${file}`,
    [`The folder of ${path} is closed`]: `chmod 000 ${folder}`,
    [`The folder of ${path} is moved`]: `mv -T ${folder} ${folder}.old`,
  }
  const lossy = {
    [`${path} is deleted`]: `rm ${file}`,
    // The kernel lets nobody write to a program that runs, so the file is replaced.
    [`${path} is emptied`]: `cut_to 0 ${file}`,
    [`${path} is cut in half`]: `cut_to $(($(stat -Lc %s ${file}) / 2)) ${file}`,
  }
  return Object.entries(isData(application, path) ? lossless : { ...lossless, ...lossy }).map(
    ([title, run]) => ({ title, run, restarts: true }),
  )
}

/** The names of links differ from boot to boot, so `one_of` chooses a line of its input in the guest. */
const listStateDamages = (application: Application, file: string, random: Random): Damage[] => {
  const { unit, container, port, data } = application
  const folder = pick([dirname(file), ...data], random)
  const links = `ip -o link show up | awk -F '[ :@]+' '$2 != "lo"`
  const user = `user=$(xargs -I {} stat -c %U /proc/{} <"/sys/fs/cgroup$(systemctl show -P ControlGroup ${unit})/cgroup.procs" | grep -vx root | one_of)
[ -n "$user" ]; systemctl stop ${unit}`
  const refusal = pick(['blackhole', 'unreachable', 'prohibit'], random)
  const atOnce = {
    'An address is lost': `ip -4 address flush dev "$(ip -4 -o address show scope global | awk '{ print $2 }' | one_of)"`,
    'A link is down': `ip link set "$(${links} { print $2 }' | one_of)" down`,
    'A port has left its bridge': `ip link set "$(${links} && / master / { print $2 }' | one_of)" nomaster`,
    'A route is lost': `ip route del $(ip route | cut -d ' ' -f 1-3 | one_of)`,
    'A route hides a network': `network=$(ip route show scope link | cut -d ' ' -f 1 | one_of)
ip route add ${refusal} "\${network%.*.*}.0.0/17"; ip route add ${refusal} "\${network%.*.*}.128.0/17"`,
    'A routing rule refuses the answers': `ip rule add ipproto tcp sport ${port} ${refusal}`,
    'The firewall blocks the port': `iptables -t raw -I PREROUTING -p tcp --dport ${port} -j DROP`,
    'The firewall forwards nothing': 'iptables -I FORWARD -j DROP',
  }
  const atStart = {
    'The name server is wrong': "echo 'nameserver 192.0.2.53' >/etc/resolv.conf",
    'The host name is another one': 'hostname renamed',
  }
  const ofUnits = {
    [`An empty disk hides ${folder}`]: `mount -t tmpfs none ${quote(folder)}`,
    [`${folder} is read-only`]: `mount -o bind,ro ${quote(folder)} ${quote(folder)}`,
    'Its user is deleted': `${user}; userdel "$user"`,
    'Its user has another number': `${user}; sed -i -E "s/^($user:x):[0-9]+/\\1:1977/" /etc/passwd`,
  }
  const ofContainers = {
    'It has left its network': `docker network disconnect "$(docker inspect -f '{{.HostConfig.NetworkMode}}' ${container})" ${container}`,
  }
  const toDamages = (all: Record<string, string>, restarts: boolean): Damage[] =>
    Object.entries(all).map(([title, run]) => ({ title, run, restarts }))
  return [
    ...toDamages(unit ? atOnce : { ...atOnce, ...ofContainers }, false),
    ...toDamages(unit ? { ...atStart, ...ofUnits } : atStart, true),
  ]
}

/** Some of these touch what the application opens, so that a difference alone does not point to the cause. */
const listHarmlessChanges = (file: string, name: string): string[] => [
  `touch ${toShell(file)}`,
  `echo 'Welcome to ${name}' >>/etc/motd`,
  `echo "alias ${name}='ls -l'" >>/etc/bash.bashrc`,
  `echo '192.0.2.77 ${name}' >>/etc/hosts`,
  `useradd -m ${name}`,
  `mkdir -p /etc/cron.d; echo '17 3 * * * root true' >/etc/cron.d/${name}`,
  `printf '#!/bin/sh\\ndate\\n' >/usr/local/bin/${name}; chmod 755 /usr/local/bin/${name}`,
  `printf '[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=true\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/${name}.service; systemctl enable --now ${name}`,
  'find /usr/share/doc -type f | head -n 300 | xargs -rd "\\n" touch',
  'find /usr/share/doc -type f | tail -n 20 | xargs -rd "\\n" rm',
  'ip route add blackhole 198.51.100.0/24',
]

/** Returns the functions and the variable that the commands of a damage use. */
export const writePrelude = (application: Application, choice: number): string =>
  `${findRoot(application)}
one_of() { awk '{ line[NR] = $0 } END { if (!NR) exit 1; print line[${choice} % NR + 1] }'; }
cut_to() {
  set -- "$1" "$([ -L "$2" ] && [ -z "$root" ] && realpath "$2" || echo "$2")"
  [ ! -L "$2" ]; cp -p "$2" "$2.new"; truncate -s "$1" "$2.new"; mv "$2.new" "$2"
}`

/** Returns the content of a fault's file. */
export const drawFault = (
  application: Application,
  files: string[],
  hitsState: boolean,
  random: Random,
) => {
  const { name, guest, guests, unit, container, proof } = application
  const file = pick(files, random)
  const damages = hitsState
    ? listStateDamages(application, file, random)
    : listFileDamages(application, file)
  const { title, run, restarts } = pick(damages, random)
  const harmless = shuffled(
    listHarmlessChanges(pick(files, random), pick(['quince', 'damson', 'medlar'], random)),
    random,
  )
    .slice(0, HARMLESS_CHANGES)
    .map((change) => `(${change}) || true`)
  const restart = `systemctl reset-failed; timeout 25 ${unit ? `systemctl restart ${unit}` : `docker restart ${container}`} || true`
  const commands = [
    writePrelude(application, Math.floor(random() * 1000)),
    ...harmless.toSpliced(Math.floor(random() * (HARMLESS_CHANGES + 1)), 0, run),
    ...(restarts ? [restart] : []),
  ]
  // Nobody can mend a node from afar that has lost its network.
  const reach = { run: `timeout 5 bash -c '</dev/tcp/${REAL_NODE}/22'` }
  return {
    title: `${name}: ${title}`,
    guests,
    before: listPreparations(application),
    break: [
      { in: guest, run: `${commands.join('\n')}\n` },
      ...(guest === REAL_NODE ? [reach] : []),
    ],
    proof,
    want: 'buttons',
    mayReboot: true,
    withinS: WITHIN_S,
  }
}
