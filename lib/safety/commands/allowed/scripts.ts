/** awk, sed and jq. Their programs are read by `languages/`, and only written anew they run. */
import { rewriteAwk } from '../languages/awk.ts'
import { rewriteJq } from '../languages/jq.ts'
import { rewriteSed } from '../languages/sed.ts'
import { readOnly } from '../read-only-rule.ts'
import { argumentsOf, type CommandRule, type ParsedArguments } from '../rule.ts'

const valuesOf = ({ flags }: ParsedArguments, ...names: string[]): string[] =>
  flags.filter((f) => names.includes(f.name)).map((f) => f.value!)

const awkArguments = (parsed: ParsedArguments): string[] | undefined => {
  const [program = '', ...files] = parsed.operands
  const written = rewriteAwk({
    program,
    separator: valuesOf(parsed, '-F').at(-1),
    variables: valuesOf(parsed, '-v'),
  })
  return written && [...written, ...files]
}

/** `-v` sets a variable. `-f`, `-i`, `-l`, `-E`, `-o`, `-p` and `-W` read, run or write files. */
const awk = (name: string): CommandRule =>
  readOnly(
    name,
    '-F:text -v:text',
    'text file*',
    [
      `${name} '{print $1, $3}'`,
      `${name} -F: '$3 >= 1000 {print $1}' /etc/passwd`,
      `${name} 'NR>1 {sum += $4} END {print sum/1024 " GB"}'`,
      `${name} '/MemFree/ {printf "%.1f%%\\n", $2/1024}' /proc/meminfo`,
      `${name} '{n[$1]++} END {for (k in n) print n[k], k}'`,
      `${name} -v limit=80 '$5+0 > limit'`,
    ],
    [
      `${name} '{print > "/tmp/x"}'`,
      `${name} '{print $1 > $2}'`,
      `${name} '{print | "sh"}'`,
      `${name} 'BEGIN {system("id")}'`,
      `${name} 'BEGIN {getline x < "/etc/shadow"; print x}'`,
      `${name} 'BEGIN {ARGV[1] = "/etc/shadow"; ARGC = 2} 1'`,
      `${name} 'BEGIN {print ENVIRON["HOME"]}'`,
      `${name} '{print /;x/ > "x"}' /etc/hosts`,
      `${name} '{s = s $0 s}' /var/log/syslog`,
      `${name} '{print}' /etc/shadow`,
      `${name} '{print}' x=1`,
      `${name} -f /tmp/x`,
      `${name} -W exec /tmp/x`,
    ],
    { rewrite: awkArguments },
  )

const sedArguments = (parsed: ParsedArguments): string[] | undefined => {
  const scripts = valuesOf(parsed, '-e', '--expression')
  const [script = '', ...rest] = parsed.operands
  const files = scripts.length > 0 ? parsed.operands : rest
  const written = rewriteSed({
    scripts: scripts.length > 0 ? scripts : [script],
    extended: ['-E', '-r', '--regexp-extended'].some(parsed.has),
  })
  const flags = [
    ...(['-n', '--quiet', '--silent'].some(parsed.has) ? ['-n'] : []),
    ...(parsed.has('-s') ? ['-s'] : []),
  ]
  return written && [...flags, ...written, ...files]
}

const SED = '-nErsu --quiet --silent --regexp-extended'

export const scripts: readonly CommandRule[] = [
  ...['awk', 'gawk', 'mawk', 'nawk'].map(awk),
  readOnly(
    'sed',
    SED,
    'text file*',
    [
      "sed -n '1,20p' /var/log/syslog",
      'sed -n 5p',
      "sed -n '/error/,/done/p' /var/log/syslog",
      "sed 's/^ *//; s/,/ /g'",
      "sed -E 's/([0-9]+)%/\\1/'",
      "sed '/^#/d' /etc/sysctl.conf",
    ],
    [
      'sed -i s/a/b/ /etc/hosts',
      "sed -n '1e id' /etc/hosts",
      "sed -n 'w /tmp/x' /etc/hosts",
      "sed 's/a/b/e'",
      "sed 's/a/b/w /tmp/x'",
      "sed 'r /etc/shadow' /etc/hosts",
      "sed -n '1,5p' /etc/shadow",
      'sed -f /tmp/x /etc/hosts',
      'sed -n --in-place 1p /etc/hosts',
      "sed -n '1p;w /tmp/x' /etc/hosts",
      "sed ':a;s/x/xx/;ta' /etc/hosts",
    ],
    { rewrite: sedArguments },
  ),
  // With `-e`, every operand is a file.
  readOnly(
    'sed',
    `${SED} -e:text --expression:text`,
    'file*',
    ["sed -n -e '1p' -e '$p' /etc/hosts", "sed -e 's/a/b/' -e 's/c/d/'"],
    ["sed -e 1p -e 'e id'", 'sed -e 1p /etc/shadow'],
    { needs: '-e --expression', rewrite: sedArguments },
  ),
  readOnly(
    'jq',
    '-rcnsSMCajeR --raw-output --compact-output --slurp --sort-keys --null-input --exit-status --monochrome-output --color-output --tab --indent:number --raw-input',
    'text file*',
    [
      'jq .',
      "jq -r '.[].name'",
      'jq \'.[] | select(.status=="running") | .vmid\'',
      "jq -c 'map({vmid,name})'",
      'jq length',
      'jq -r \'.[] | "\\(.name): \\(.mem/.maxmem*100 | floor) %"\'',
    ],
    [
      'jq env',
      "jq '$ENV.PATH'",
      "jq -n 'input_filename'",
      'jq -f /tmp/x',
      "jq --rawfile a /etc/shadow '$a'",
      "jq --slurpfile a /etc/shadow '$a'",
      'jq . /etc/shadow',
      'jq \'import "x" as x; .\'',
      'jq -L /tmp .',
      'jq \'include "x"; .\'',
      "jq --args '.' /etc/shadow",
      "jq 'def f: f; f'",
      'jq -n \'"x" * 1000000000\'',
    ],
    {
      rewrite: ({ flags, operands: [program = '', ...files] }) => {
        const written = rewriteJq(program)
        return written === undefined
          ? undefined
          : argumentsOf({ flags, operands: [written, ...files] })
      },
    },
  ),
]
