/** Services, the journal and the log of the kernel. */
import { readOnly } from '../read-only-rule.ts'
import type { CommandRule, ParsedArguments, SandboxAccess } from '../rule.ts'

const UNIT_FORM =
  '-l --full --no-pager --no-legend -q --quiet -a --all -n:number --lines:number -o:word --output:word --plain --no-ask-password --type:columns -t:columns --state:columns --failed --show-types --user-unit:word --with-dependencies --recursive -r --reverse --after --before --legend:bool --timestamp:word --value'

/** Other properties can contain the environment of a service, and with it secrets. */
const SAFE_PROPERTIES =
  /^(?:Id|Names|Description|LoadState|ActiveState|SubState|UnitFileState|UnitFilePreset|Result|MainPID|ExecMainPID|ExecMainStatus|ExecMainCode|ExecMainStartTimestamp|ExecMainExitTimestamp|NRestarts|MemoryCurrent|MemoryPeak|MemoryMax|MemoryHigh|CPUUsageNSec|TasksCurrent|TasksMax|ActiveEnterTimestamp|ActiveExitTimestamp|InactiveEnterTimestamp|StateChangeTimestamp|FragmentPath|DropInPaths|After|Before|Requires|Wants|WantedBy|RequiredBy|PartOf|Conflicts|Restart|RestartUSec|StatusText|StatusErrno|Type|Slice|ControlGroup|NextElapseUSecRealtime|LastTriggerUSec|Triggers|TriggeredBy|Version|SystemState|NFailedUnits|NJobs|Where|What|Options|LimitNOFILE|TimeoutStartUSec|TimeoutStopUSec|NeedDaemonReload)$/

const namesProperties = ({ flags }: ParsedArguments) => {
  const asked = flags.filter((f) => f.name === '-p' || f.name === '--property' || f.name === '-P')
  return (
    asked.length > 0 &&
    asked.every((f) => f.value!.split(',').every((name) => SAFE_PROPERTIES.test(name)))
  )
}

/** `status` also shows the last lines of the journal. */
const SERVICES: readonly SandboxAccess[] = ['services', 'logs']

const ctl = (verb: string, operands: string, match: string[], notMatch: string[] = []) =>
  readOnly(`systemctl ${verb}`, UNIT_FORM, operands, match, notMatch, {
    access: SERVICES,
    anywhere: true,
  })

export const services: readonly CommandRule[] = [
  readOnly(
    'systemctl',
    '--failed --no-pager --no-legend --all -a --plain -q -l --full --type:columns -t:columns --state:columns --version',
    '',
    ['systemctl --failed', 'systemctl', 'systemctl --no-pager --failed'],
    [
      'systemctl -H root@10.0.0.1',
      'systemctl --root=/tmp',
      'systemctl daemon-reload',
      'systemctl --fail',
    ],
    { access: SERVICES },
  ),
  ctl(
    'status',
    'unit*',
    [
      'systemctl status',
      'systemctl status pveproxy --no-pager',
      'systemctl --no-pager status pveproxy pvedaemon',
      'systemctl status -n 50 corosync',
    ],
    [
      'systemctl -H root@other status x',
      'systemctl stop pveproxy',
      'systemctl -M 105 status',
      'systemctl --no-pager restart corosync',
      'systemctl status --root=/x',
    ],
  ),
  ctl(
    'is-active',
    'unit+',
    ['systemctl is-active corosync', 'systemctl is-active -q pveproxy'],
    ['systemctl start x'],
  ),
  ctl('is-enabled', 'unit+', ['systemctl is-enabled pveproxy'], ['systemctl enable x']),
  ctl(
    'is-failed',
    'unit*',
    ['systemctl is-failed pve-cluster'],
    ['systemctl reset-failed --root=/x'],
  ),
  ctl(
    'is-system-running',
    '',
    ['systemctl is-system-running'],
    ['systemctl is-system-running --wait'],
  ),
  ctl(
    'list-units',
    'unit*',
    [
      'systemctl list-units --failed',
      'systemctl list-units --type=service --state=running',
      "systemctl list-units 'pve*'",
    ],
    ['systemctl isolate rescue'],
  ),
  ctl(
    'list-unit-files',
    'unit*',
    ['systemctl list-unit-files --type=service'],
    ['systemctl mask x'],
  ),
  ctl('list-timers', 'unit*', ['systemctl list-timers --all'], ['systemctl edit x']),
  ctl('list-sockets', 'unit*', ['systemctl list-sockets'], ['systemctl kill x']),
  ctl('list-jobs', '', ['systemctl list-jobs'], ['systemctl cancel 5']),
  ctl(
    'list-dependencies',
    'unit*',
    ['systemctl list-dependencies pve-cluster', 'systemctl list-dependencies --reverse corosync'],
    ['systemctl disable x'],
  ),
  // Not `cat`: a unit can contain the environment of a service, and with it passwords.
  ctl(
    'get-default',
    '',
    ['systemctl get-default'],
    ['systemctl set-default rescue.target', 'systemctl cat x'],
  ),
  readOnly(
    'systemctl show',
    `${UNIT_FORM} -p:columns --property:columns -P:columns`,
    'unit*',
    [
      'systemctl show pveproxy -p ActiveState',
      'systemctl show -p NRestarts,MemoryCurrent pvestatd',
      'systemctl show --property=MainPID corosync',
      'systemctl show -P SubState corosync',
    ],
    [
      'systemctl show pveproxy',
      'systemctl show --property=Environment app',
      'systemctl show -p ExecStart x',
      'systemctl show-environment',
      'systemctl show -p ActiveState,Environment x',
    ],
    { access: SERVICES, anywhere: true, check: namesProperties },
  ),
  readOnly(
    'systemd-analyze',
    '--no-pager',
    'word? unit*',
    [
      'systemd-analyze',
      'systemd-analyze blame',
      'systemd-analyze critical-chain pveproxy.service',
      'systemd-analyze time',
    ],
    [
      'systemd-analyze log-level debug',
      'systemd-analyze set-log-level debug',
      'systemd-analyze dump',
      'systemd-analyze service-watchdogs no',
    ],
    {
      access: ['services'],
      check: ({ operands }) =>
        operands.length === 0 || /^(?:blame|critical-chain|time)$/.test(operands[0]!),
    },
  ),
  readOnly(
    'systemd-cgls',
    '-alkx --no-pager --all',
    '',
    ['systemd-cgls --no-pager'],
    ['systemd-cgls -M x'],
  ),
  readOnly(
    'systemd-cgtop',
    '-bptcmi1rn -b --batch -n:count --iterations:count -d:fraction --depth:number',
    '',
    ['systemd-cgtop -b -n 1', 'systemd-cgtop -bn1'],
    ['systemd-cgtop', 'systemd-cgtop -b'],
    {
      check: ({ flags }) =>
        flags.some((f) => /^(?:-n|--iterations)$/.test(f.name)) &&
        flags.some((f) => /^(?:-b|--batch)$/.test(f.name)),
    },
  ),
  readOnly('systemd-detect-virt', '-cvqr', '', ['systemd-detect-virt'], ['systemd-run df']),

  // Excludes `-f`, `--vacuum-*`, `--rotate`, `--flush`, `--sync`, `--setup-keys`, `--file`, `-D`
  // and `--root`.
  readOnly(
    'journalctl',
    '-abeqrxklmN -# -u:unit -n:number -p:columns -t:word -o:word -S:time -U:time -b?:signed -g:pattern -F:word -k --unit:unit --lines:number --since:time --until:time --priority:columns --identifier:word --output:word --grep:pattern --boot?:signed --dmesg --no-pager --reverse --utc --no-hostname --catalog --all --list-boots --disk-usage --case-sensitive?:bool --quiet --full --no-full --facility:columns --output-fields:columns --system --field:word --fields --pager-end --no-tail --truncate-newline --user-unit:unit --show-cursor',
    'journal*',
    [
      'journalctl -u pveproxy -n 50 --no-pager',
      'journalctl -b -p err',
      'journalctl --since "1 hour ago"',
      'journalctl -k -b -1',
      'journalctl --disk-usage',
      'journalctl --list-boots',
      'journalctl -xe --no-pager',
      'journalctl -u corosync --since today --grep "token|retransmit"',
      'journalctl _PID=1 -n 5',
    ],
    [
      'journalctl --vacuum-time=1s',
      'journalctl --vac=1s',
      'journalctl --rotate',
      'journalctl --rot',
      'journalctl -f',
      'journalctl -fu pveproxy',
      'journalctl --flush',
      'journalctl --file=/tmp/x',
      'journalctl -D /tmp',
      'journalctl --directory=/tmp',
      'journalctl --cursor-file=/tmp/x',
      'journalctl --root=/tmp',
      'journalctl -M 105',
      'journalctl --setup-keys',
      'journalctl --sync',
      'journalctl --update-catalog',
      'journalctl /usr/bin/x',
      'journalctl --follow',
    ],
    { access: ['logs'] },
  ),
  readOnly(
    'dmesg',
    '-HkLPTtuxrSJ -H --human --ctime -T -x --decode --level:columns -l:columns -f:columns --facility:columns --kernel --userspace --nopager --notime --reltime --time-format:word --since:time --until:time --color?:word --json',
    '',
    ['dmesg', 'dmesg -T', 'dmesg --level=err,warn', 'dmesg -Tx --nopager'],
    [
      'dmesg -C',
      'dmesg -c',
      'dmesg --clear',
      'dmesg -w',
      'dmesg -W',
      'dmesg -D',
      'dmesg -E',
      'dmesg -n 1',
      'dmesg -F /etc/shadow',
      'dmesg --read-clear',
      'dmesg --cle',
    ],
    { access: ['syslog'] },
  ),
]
