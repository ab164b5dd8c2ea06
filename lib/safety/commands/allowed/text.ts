/** Text filters without a language of their own. */
import { readOnly } from '../read-only-rule.ts'
import { argumentsOf, type CommandRule, type ParsedArguments } from '../rule.ts'

const GREP =
  '-EFGPcHhiLlnoqsvwxyabTUzZ -A:number -B:number -C:number -m:number -e:pattern -# --extended-regexp --fixed-strings --perl-regexp --basic-regexp --count --ignore-case --invert-match --word-regexp --line-regexp --files-with-matches --files-without-match --line-number --only-matching --quiet --silent --no-messages --with-filename --no-filename --text --byte-offset --null --line-buffered --color?:word --colour?:word --max-count:number --after-context:number --before-context:number --context:number --regexp:pattern'

/** With `-e`, every operand is a file. Without it, the first one is the pattern. */
const beginsWithPattern = ({ flags }: ParsedArguments) =>
  !flags.some(({ name }) => name === '-e' || name === '--regexp')

const GREP_TREES = `${GREP.replaceAll(':pattern', ':publicpattern')} -rR --recursive --include:text --exclude:text --exclude-dir:text`

/** `-R` follows links, which can lead out of the folder. */
const withoutLinks = ({ flags, operands }: ParsedArguments) =>
  argumentsOf({ flags: flags.map((f) => (f.name === '-R' ? { name: '-r' } : f)), operands })

const grep = (name: string) => [
  readOnly(
    name,
    GREP,
    'pattern file*',
    [
      `${name} -i error /var/log/syslog`,
      `${name} -E "pve|proxmox"`,
      `${name} -A 3 -n zfs /proc/modules`,
      `${name} -c processor /proc/cpuinfo`,
      `${name} -v "^#" /etc/fstab`,
    ],
    [
      `${name} -f /etc/shadow /var/log/syslog`,
      `${name} root /etc/shadow`,
      `${name} -r x /etc/pve`,
      `${name} -rf /tmp/x /`,
      `${name} --file=/etc/shadow x /var/log/a`,
      `${name} --devices=read x /dev/sda`,
      `${name} x relative`,
      `${name} -e . /etc/shadow`,
    ],
    { check: beginsWithPattern },
  ),
  readOnly(name, GREP, 'file*', [`${name} -e error -e warn /var/log/syslog`], [], {
    needs: '-e --regexp',
  }),
  readOnly(
    name,
    GREP_TREES,
    'publicpattern tree+',
    [`${name} -ri error /var/log`, `${name} -rl "iface vmbr" /etc/network`],
    [`${name} -r x /`, `${name} -R root /etc`, `${name} -r password /var/log`],
    { needs: '-r -R --recursive', check: beginsWithPattern, rewrite: withoutLinks },
  ),
  readOnly(
    name,
    GREP_TREES,
    'tree+',
    [`${name} -r -e error -e warn /var/log`],
    [`${name} -r -e . /root /var/log`],
    {
      needs: '-e --regexp',
      rewrite: withoutLinks,
    },
  ),
]

export const text: readonly CommandRule[] = [
  ...grep('grep'),
  ...grep('egrep'),
  ...grep('fgrep'),
  // `-o` and `-T` write files, and `--compress-program` runs a program, so all are excluded.
  readOnly(
    'sort',
    '-bdfghiMnRrVuzcCms -k:columns -t:text --reverse --numeric-sort --human-numeric-sort --unique --version-sort --ignore-case --general-numeric-sort --month-sort --key:columns --field-separator:text --stable --check',
    'file*',
    ['sort', 'sort -rn', 'sort -k3 -h', 'sort -t: -k2,2n /etc/subuid', 'sort -u'],
    [
      'sort -o /etc/passwd /etc/hosts',
      'sort --compress-program=x',
      'sort --compress-prog sh',
      'sort -T /tmp',
      'sort --output=/tmp/x',
      'sort --files0-from=/etc/shadow',
      'sort --random-source=/etc/shadow',
      'sort /etc/shadow',
      'sort -no/tmp/x',
    ],
  ),
  // The second operand of uniq is an output file.
  readOnly(
    'uniq',
    '-cdDiuz -f:number -s:number -w:number --count --repeated --unique --ignore-case --skip-fields:number --skip-chars:number',
    'file?',
    ['uniq', 'uniq -c', 'uniq -d /var/log/syslog'],
    ['uniq /etc/hosts /etc/passwd', 'uniq - /tmp/x', 'uniq -c /etc/shadow'],
  ),
  readOnly(
    'wc',
    '-clLmw --lines --words --bytes --chars --max-line-length',
    'file*',
    ['wc -l', 'wc -l /var/log/syslog'],
    ['wc --files0-from=/etc/shadow', 'wc -l /etc/shadow'],
  ),
  readOnly(
    'cut',
    '-sz -d:text -f:columns -c:columns -b:columns --delimiter:text --fields:columns --characters:columns --complement --output-delimiter:text --only-delimited',
    'file*',
    ['cut -d: -f1', 'cut -c1-80', "cut -d' ' -f2-4 /proc/loadavg"],
    ['cut -d: -f2 /etc/shadow', 'cut --out=/tmp/x'],
  ),
  readOnly(
    'tr',
    '-cCdst --delete --squeeze-repeats --complement',
    'text text?',
    ["tr -d '\"'", "tr -s ' '", 'tr a-z A-Z'],
    ['tr a b c'],
  ),
  readOnly(
    'column',
    '-tJnexdLRH -s:text -o:text -c:number -N:columns --table --separator:text --json --table-columns:columns --output-separator:text --fillrows',
    'file*',
    ['column -t', 'column -t -s:'],
    ['column /etc/shadow'],
  ),
  readOnly('rev', '', 'file*', ['rev'], ['rev /etc/shadow']),
  readOnly('fold', '-bs -w:number', 'file*', ['fold -w 80'], ['fold /etc/shadow']),
  readOnly('expand', '-i -t:number', 'file*', ['expand -t 4'], ['expand /etc/shadow']),
  readOnly(
    'paste',
    '-sz -d:text',
    'file*',
    ['paste -sd,', 'paste /proc/uptime /proc/loadavg'],
    ['paste /etc/shadow'],
  ),
  readOnly(
    'numfmt',
    '--to:word --from:word --field:columns --header?:number --suffix:text --padding:signed -d:text',
    'number*',
    ['numfmt --to=iec', 'numfmt --to=iec --field=2'],
    ['numfmt --debug x'],
  ),
  readOnly(
    'base64',
    '-i -w:number',
    'file?',
    ['base64 /etc/hosts'],
    ['base64 -d', 'base64 /etc/shadow'],
  ),
  readOnly(
    'strings',
    '-a -n:number',
    'file+',
    ['strings -n 8 /var/log/wtmp'],
    ['strings /dev/sda', 'strings /etc/shadow'],
  ),
  readOnly(
    'xxd',
    '-bu -l:number -c:number -g:number -s:number',
    'file',
    ['xxd -l 64 /var/log/wtmp'],
    ['xxd -r /tmp/x', 'xxd /var/log/wtmp /tmp/out', 'xxd /dev/sda'],
    { style: 'words' },
  ),
  readOnly(
    'hexdump',
    '-Cbcdvx -n:number -s:number',
    'file',
    ['hexdump -C -n 64 /var/log/wtmp'],
    ['hexdump -f /tmp/x /var/log/wtmp', 'hexdump /dev/sda'],
  ),
]
