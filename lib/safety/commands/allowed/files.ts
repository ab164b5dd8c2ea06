/**
 * Files and folders. `readable-files.ts` says whose contents may be shown, `listable-files.ts` whose
 * names.
 */
import { holdsPersonal } from '../listable-files.ts'
import { readOnly, rootOnly } from '../read-only-rule.ts'
import type { CommandRule, ParsedArguments } from '../rule.ts'

const LS =
  '-aAbBcCdfFgGhHiklLmnNopqQrRsStuUvxXZ1 -I:text -w:number -T:number --all --almost-all --human-readable --size --recursive --reverse --directory --inode --numeric-uid-gid --full-time --group-directories-first --si --classify?:word --file-type --literal --color?:word --sort:word --time:word --time-style:columns --format:word --block-size:size --dereference --no-group --author --escape --ignore:text --hide:text'

const isDeep = (parsed: ParsedArguments) => parsed.has('-R') || parsed.has('--recursive')

export const files: readonly CommandRule[] = [
  readOnly(
    'ls',
    LS,
    'place*',
    [
      'ls',
      'ls -la /etc/pve',
      'ls -lh --time-style=long-iso /var/log',
      'ls -l /dev/disk/by-id',
      'ls /sys/class/hwmon',
    ],
    [
      'ls /root',
      'ls -la /home/bob',
      'ls --hyperlink /etc',
      'ls /etc/pve/priv',
      'ls ~',
      'ls /var/../root',
      'ls -R /',
      'ls /*',
    ],
    {
      access: ['dac_read_search'],
      check: (parsed) =>
        !isDeep(parsed) || (parsed.operands.length > 0 && !parsed.operands.some(holdsPersonal)),
      // Commands start in the home folder of root.
      rewrite: ({ words, operands }) => (operands.length > 0 ? words : [...words, '/']),
    },
  ),
  readOnly('ls', LS, 'name+', ['ls -d /*', 'ls -ld /var/lib/*'], ['ls -d /root/*'], {
    access: ['dac_read_search'],
    needs: '-d --directory',
    check: (parsed) => !isDeep(parsed),
  }),
  readOnly(
    'cat',
    '-AbeEnstTuv --number --show-all --number-nonblank --squeeze-blank',
    'file+',
    [
      'cat /proc/loadavg',
      'cat /etc/pve/corosync.conf',
      'cat /etc/pve/firewall/105.fw',
      'cat -n /etc/fstab',
      'cat /sys/class/thermal/thermal_zone*/temp',
    ],
    [
      'cat /etc/shadow',
      'cat /proc/1/root/etc/shadow',
      'cat /proc/../etc/shadow',
      'cat /proc/self/environ',
      'cat /etc/pve/priv/shadow.cfg',
      'cat',
      'cat /dev/sda',
      'cat /etc/pve/*',
      'cat /etc/sh?dow',
    ],
  ),
  readOnly(
    'head',
    '-qvz -# -n:signed -c:size --lines:signed --bytes:size --quiet --silent --verbose',
    'file*',
    ['head -n 20 /var/log/syslog', 'head -5 /proc/meminfo', 'head --lines=3 /etc/hosts'],
    ['head /etc/shadow', 'head -c 512 /dev/sda', 'head --li=3 /etc/hosts'],
  ),
  readOnly(
    'tail',
    '-qvz -# -n:signed -c:signed --lines:signed --bytes:signed --quiet --silent --verbose',
    'file*',
    [
      'tail -n 50 /var/log/syslog',
      'tail -100 /var/log/pveproxy/access.log',
      'tail -n +2 /etc/hosts',
    ],
    [
      'tail -f /var/log/syslog',
      'tail -F /var/log/syslog',
      'tail --pid=1 -f /var/log/syslog',
      'tail --follow /var/log/syslog',
      'tail /etc/gshadow',
      'tail -n 5 /root/.bash_history',
    ],
  ),
  readOnly('tac', '-b', 'file*', ['tac /var/log/syslog'], ['tac /etc/shadow']),
  readOnly(
    'nl',
    '-b:word -n:word -w:number -s:text',
    'file*',
    ['nl /etc/hosts', 'nl -ba /etc/fstab'],
    ['nl /etc/shadow'],
  ),
  readOnly(
    'stat',
    '-Lft -c:text --format:text --dereference --file-system --terse --printf:text',
    'name+',
    ['stat /etc/pve', 'stat -c %y /var/log/syslog', 'stat -f /'],
    ['stat /root/.ssh', 'stat'],
    { access: ['dac_read_search'] },
  ),
  readOnly(
    'file',
    '-bhiLknNrvz0 --brief --mime --mime-type --dereference',
    'name+',
    ['file /boot/vmlinuz', 'file -b /etc/hosts'],
    ['file -f /etc/shadow', 'file -C -m /tmp/x', 'file -m /tmp/x /etc/hosts', 'file -s /dev/sda'],
  ),
  readOnly(
    'readlink',
    '-femnqsvz --canonicalize --verbose',
    'name+',
    ['readlink -f /etc/pve/local', 'readlink /dev/disk/by-id/ata-X'],
    ['readlink /root/x'],
    { access: ['dac_read_search'] },
  ),
  readOnly('realpath', '-emLPqsz', 'name+', ['realpath /etc/pve/local'], ['realpath /root'], {
    access: ['dac_read_search'],
  }),
  readOnly(
    'basename',
    '-az -s:text',
    'text+',
    ['basename /etc/pve/lxc/105.conf .conf'],
    ['basename'],
  ),
  readOnly('dirname', '-z', 'text+', ['dirname /etc/pve/lxc/105.conf'], ['dirname']),
  readOnly(
    'tree',
    '-adfipsughDFqNnCAxSJr -L:number -P:text -I:text --du --dirsfirst --noreport --prune',
    'place+',
    ['tree -L 2 /etc/pve', 'tree -d /var/lib/vz', 'tree -L 1 /'],
    [
      'tree -o /tmp/x /etc',
      'tree --fromfile /etc/shadow',
      'tree /root',
      'tree -R -H x /var',
      'tree -a /',
      'tree -L 2 /',
      'tree -L 1 -L 2 /',
    ],
    {
      access: ['dac_read_search'],
      check: ({ flags, operands }) =>
        !operands.some(holdsPersonal) || flags.findLast((f) => f.name === '-L')?.value === '1',
    },
  ),
  readOnly(
    'md5sum',
    '-bt',
    'published+',
    ['md5sum /etc/pve/storage.cfg', 'md5sum /var/lib/vz/template/iso/debian-13.iso'],
    ['md5sum -c /tmp/x', 'md5sum /etc/shadow'],
  ),
  readOnly(
    'sha256sum',
    '-bt',
    'published+',
    ['sha256sum /etc/pve/corosync.conf', 'sha256sum /var/lib/vz/template/iso/debian-13.iso'],
    ['sha256sum --check /tmp/x'],
  ),
  readOnly(
    'sha512sum',
    '-bt',
    'published+',
    ['sha512sum /var/lib/vz/template/iso/x.iso'],
    ['sha512sum -c /tmp/x'],
  ),
  readOnly('cksum', '', 'file+', ['cksum /etc/pve/storage.cfg'], ['cksum /etc/shadow']),
  readOnly(
    'diff',
    '-abBdEilNpqsTtuwyZ -U:number -C:number --brief --unified?:number --side-by-side --suppress-common-lines --ignore-all-space --width:number',
    'file file',
    ['diff /etc/pve/corosync.conf /etc/corosync/corosync.conf', 'diff -u /etc/hosts /etc/fstab'],
    ['diff /etc/shadow /etc/hosts', 'diff -r / /root', 'diff --to-file=/etc/shadow /etc/hosts'],
  ),
  readOnly(
    'cmp',
    '-bls',
    'file file',
    ['cmp /etc/pve/corosync.conf /etc/corosync/corosync.conf'],
    ['cmp /etc/shadow /etc/hosts'],
  ),
  readOnly('zcat', '-f', 'file+', ['zcat /var/log/syslog.2.gz'], ['zcat /etc/shadow']),
  readOnly(
    'zgrep',
    '-cEFhHilnovwx -A:number -B:number -C:number -m:number',
    'pattern file+',
    ['zgrep -i error /var/log/syslog.2.gz'],
    ['zgrep -f /etc/shadow x /var/log/a', 'zgrep x /etc/shadow'],
  ),
  readOnly(
    'getfacl',
    '-acdeEnpst',
    'place+',
    ['getfacl /var/lib/vz'],
    ['getfacl --restore=/tmp/x', 'getfacl -R /root'],
    { access: ['dac_read_search'] },
  ),
  readOnly(
    'lsattr',
    '-adlv',
    'place+',
    ['lsattr -d /etc/pve'],
    ['lsattr /root', 'chattr -i /etc/pve'],
    { access: ['dac_read_search'] },
  ),
  readOnly(
    'test',
    '-e:name -f:name -d:name -s:name -r:name -x:name -L:name -b:device !',
    '',
    ['test -f /etc/pve/corosync.conf', 'test -d /var/lib/vz', '[ ! -e /run/reboot-required ]'],
    ['test -f /root/x', 'test', "test -v 'a[$(id)]'", '[ -f /etc/hosts'],
    { access: ['dac_read_search'], style: 'words', needs: '-e -f -d -s -r -x -L -b' },
  ),
  rootOnly(
    'lsof',
    '-nPlRtUbwa -i?:socket -s?:word -p:pid -u:word -c:word +D:place +d:place +L?:number',
    'lsofword*',
    [
      'lsof -nP -i',
      'lsof -p 123',
      'lsof /var/log/syslog',
      'lsof -i :8006',
      'lsof +D /var/lib/vz/dump',
      'lsof -nP +L1',
    ],
    ['lsof -r 1', 'lsof +D /', 'lsof +D /root', 'lsof -D b/tmp/x', 'lsof +r 1', 'lsof +m /tmp/x'],
    { check: ({ flags }) => !flags.some((f) => f.name === '+D' && holdsPersonal(f.value!)) },
  ),
]
