/** Time, users, and other reports about a machine. */
import { argumentType } from '../argument-types.ts'
import { readOnly, rootOnly } from '../read-only-rule.ts'
import type { CommandRule } from '../rule.ts'

export const system: readonly CommandRule[] = [
  readOnly(
    'date',
    '-uRI -d:time -I?:word --utc --iso-8601?:word --rfc-3339:word --rfc-email --date:time',
    'dateform?',
    [
      'date',
      'date -u',
      'date +%s',
      'date -Is',
      'date --iso-8601=seconds',
      "date '+%F %T'",
      "date -d '2 hours ago' +%s",
    ],
    [
      'date -s 12:00',
      'date --set=x',
      'date 112010002026',
      'date -f /etc/shadow',
      'date --se x',
      'date -r /root/x',
    ],
  ),
  readOnly(
    'timedatectl',
    '--no-pager -p:word --property:word --value -a --all',
    'word?',
    [
      'timedatectl',
      'timedatectl status',
      'timedatectl show',
      'timedatectl timesync-status',
      'timedatectl show -p NTPSynchronized --value',
    ],
    ['timedatectl set-time 12:00', 'timedatectl set-ntp false', 'timedatectl -H x'],
    {
      access: ['services'],
      check: ({ operands }) =>
        /^(?:status|show|timesync-status|show-timesync|list-timezones|)$/.test(operands[0] ?? ''),
    },
  ),
  readOnly(
    'hostnamectl',
    '--no-pager --static --json:word',
    'word?',
    ['hostnamectl', 'hostnamectl status'],
    ['hostnamectl set-hostname x', 'hostnamectl hostname x', 'hostnamectl -H x'],
    { access: ['services'], check: ({ operands }) => /^(?:status|)$/.test(operands[0] ?? '') },
  ),
  readOnly(
    'hostname',
    '-fsdIiaAy --fqdn --short --all-ip-addresses --ip-address --domain --all-fqdns',
    '',
    ['hostname', 'hostname -f', 'hostname -I'],
    ['hostname newname', 'hostname -F /etc/x', 'hostname -b x'],
    { access: ['network'] },
  ),
  readOnly(
    'loginctl',
    '--no-pager --no-legend',
    'word?',
    ['loginctl', 'loginctl list-sessions'],
    ['loginctl terminate-user bob', 'loginctl kill-session 1'],
    {
      access: ['services'],
      check: ({ operands }) => /^(?:list-sessions|list-users|)$/.test(operands[0] ?? ''),
    },
  ),
  readOnly(
    'localectl',
    '--no-pager',
    'word?',
    ['localectl', 'localectl status'],
    ['localectl set-locale x'],
    { access: ['services'], check: ({ operands }) => /^(?:status|)$/.test(operands[0] ?? '') },
  ),
  readOnly(
    'chronyc',
    '-nmcva',
    'word',
    ['chronyc tracking', 'chronyc -n sources', 'chronyc sources -v', 'chronyc sourcestats -v -a'],
    [
      'chronyc makestep',
      'chronyc shutdown',
      'chronyc -h 10.0.0.1 tracking',
      'chronyc add server x',
      'chronyc -f /tmp/x',
      'chronyc',
    ],
    {
      access: ['network'],
      check: ({ operands }) =>
        /^(?:tracking|sources|sourcestats|activity|ntpdata|serverstats|rtcdata|clients)$/.test(
          operands[0]!,
        ),
    },
  ),
  readOnly('ntpq', '-pn -c:word', '', ['ntpq -p', 'ntpq -pn'], ['ntpq -c clearstats', 'ntpq'], {
    access: ['network'],
    check: ({ flags }) => flags.some((f) => f.name === '-p') && !flags.some((f) => f.name === '-c'),
  }),

  readOnly(
    'uptime',
    '-psr --pretty --since',
    '',
    ['uptime', 'uptime -p', 'uptime -s'],
    ['uptime x', '/tmp/uptime'],
  ),
  readOnly(
    'uname',
    '-asnrvmpio --all --kernel-release --machine',
    '',
    ['uname -a', 'uname -r'],
    ['uname x'],
  ),
  readOnly('arch', '', '', ['arch'], ['arch x']),
  readOnly('nproc', '--all', '', ['nproc', 'nproc --all'], ['nproc x']),
  rootOnly('id', '-ugGnrz', 'user?', ['id', 'id root'], ['id -Z x y']),
  rootOnly('whoami', '', '', ['whoami'], ['whoami x']),
  readOnly('who', '-abdHlmpqrstTu', '', ['who', 'who -b'], ['who /etc/shadow']),
  readOnly('w', '-hsfoi', '', ['w', 'w -h'], ['w x y']),
  readOnly(
    'last',
    '-#adFiwxR -n:number -s:time -t:time',
    'word*',
    ['last', 'last -n 10', 'last -5', 'last -x reboot'],
    ['last -f /etc/shadow'],
  ),
  readOnly(
    'lastlog',
    '-u:word -t:number',
    '',
    ['lastlog'],
    ['lastlog -C -u bob', 'lastlog -S -u bob', 'lastlog -R /tmp'],
  ),
  readOnly(
    'getent',
    '',
    'word word?',
    ['getent passwd www-data', 'getent group sudo', 'getent hosts', 'getent hosts 192.168.1.9'],
    ['getent shadow', 'getent gshadow root', 'getent hosts nas', 'getent ahosts nas'],
    {
      access: ['network'],
      // A name would be looked up in DNS, and so leave the network.
      check: ({ operands: [db, key] }) =>
        db === 'hosts'
          ? key === undefined || argumentType('address')(key)
          : /^(?:passwd|group|services|protocols)$/.test(db!),
    },
  ),
  readOnly('locale', '-am', '', ['locale', 'locale -a'], ['locale x -k']),
  readOnly(
    'getconf',
    '-a',
    'word?',
    ['getconf PAGESIZE', 'getconf _NPROCESSORS_ONLN'],
    ['getconf -v x y'],
  ),
  rootOnly(
    'needrestart',
    '-bpl -r:word',
    '',
    ['needrestart -b -r l'],
    ['needrestart -r a', 'needrestart', 'needrestart -b'],
    { check: ({ flags }) => flags.some((f) => f.name === '-r' && f.value === 'l') },
  ),
  rootOnly(
    'crontab',
    '-l -u:user',
    '',
    ['crontab -l', 'crontab -l -u root'],
    ['crontab -r', 'crontab -e', 'crontab', 'crontab /tmp/x'],
    { needs: '-l' },
  ),
  readOnly('rc-status', '-a', '', ['rc-status', 'rc-status -a'], ['rc-service nginx stop'], {
    access: ['run'],
  }),
  readOnly('lsb_release', '-aidrcs', '', ['lsb_release -a'], ['lsb_release x']),
  rootOnly('groups', '', 'user?', ['groups', 'groups root'], ['groups a b']),
  readOnly('users', '', '', ['users'], ['users /etc/shadow'], { access: ['run'] }),
  readOnly('getenforce', '', '', ['getenforce'], ['setenforce 0']),
  rootOnly('atq', '', '', ['atq'], ['atrm 1']),
]
