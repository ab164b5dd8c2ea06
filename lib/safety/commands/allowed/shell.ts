/** Small programs and built-ins of the shell, terminal sessions, and versions of interpreters. */
import { rewriteTmuxFormat } from '../languages/templates.ts'
import { readOnly, rootOnly } from '../read-only-rule.ts'
import { argumentsOf, type CommandRule, type ParsedArguments } from '../rule.ts'

const tmuxFormat = ({ flags, operands }: ParsedArguments) => {
  const written = flags.map((f) => ({ name: f.name, value: rewriteTmuxFormat(f.value!) }))
  return written.every((f) => f.value !== undefined)
    ? argumentsOf({ flags: written, operands })
    : undefined
}

/** Programs that run any code, except with this one flag. */
const versions = (flag: string, names: string): CommandRule[] =>
  names
    .split(' ')
    .map((name) =>
      readOnly(name, flag, '', [`${name} ${flag}`], [name, `${name} ${flag} x`], { needs: flag }),
    )

/**
 * Formats of printf that only print. In bash, `-v` and `%n` set variables, and `-v 'a[$(id)]'` runs a
 * command. Some shells calculate the arguments of `%d`, so they must be plain numbers.
 */
const isPlainPrintf = ([format = '', ...values]: readonly string[]): boolean =>
  /^(?!-)(?:[^%]|%%|%[-+ #0]*\d{0,3}(?:\.\d{1,3})?[bcdeEfgGioqsuxX])*$/.test(format) &&
  (/^(?:[^%]|%%|%[^%a-zA-Z]*[bcqs])*$/.test(format) ||
    values.every((value) => /^[\w.+ :-]*$/.test(value)))

export const shell: readonly CommandRule[] = [
  ...['tmux ls', 'tmux list-sessions'].map((name) =>
    rootOnly(
      name,
      '-F:text',
      '',
      [name, `${name} -F '#{session_name}: #{session_windows}'`],
      [`${name} -F '#(id)'`, `${name} -F '#{E:status-right}'`, 'tmux kill-server'],
      { rewrite: tmuxFormat },
    ),
  ),
  ...versions('--version', 'python3 perl ruby php node bash curl git psql mysql'),
  ...versions('-v', 'nginx node php perl'),
  readOnly(
    'echo',
    '',
    'saying*',
    ['echo hello', 'echo -n x', "echo '---'"],
    ['echo x > /etc/hosts'],
    { style: 'text' },
  ),
  readOnly(
    'printf',
    '',
    'saying saying*',
    ["printf '%s\\n' a", "printf '%5.1f%%\\n' 3"],
    ['printf', 'printf -v PATH /tmp', "printf '%n' PATH", "printf %d 'a[$(id)]'"],
    { style: 'text', check: ({ operands }) => isPlainPrintf(operands) },
  ),
  readOnly('pwd', '', '', ['pwd'], ['pwd x']),
  readOnly('true', '', '', ['true'], ['true x > /tmp/x']),
  readOnly('false', '', '', ['false'], ['./false']),
  readOnly('seq', '-w -s:text', 'number number? number?', ['seq 5', 'seq 1 3'], ['seq x']),
  readOnly('sleep', '', 'seconds', ['sleep 2'], ['sleep infinity', 'sleep 600', 'sleep 1d']),
  readOnly(
    'which',
    '-a',
    'word+',
    ['which zpool', 'which -a smartctl', 'command -v zpool', 'type qm'],
    ['which', 'command df', 'command -v -p df', 'type'],
  ),
  readOnly('expr', '', 'saying+', ['expr 1 + 1'], ['expr'], { style: 'text' }),
  readOnly('whereis', '-bms', 'word+', ['whereis qm'], ['whereis -B /root -f x']),
  readOnly('whatis', '', 'word+', ['whatis zpool'], ['man zpool', 'whatis -M /tmp x']),
]
