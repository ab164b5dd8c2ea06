/**
 * A password in the arguments of a process is masked by the words around it. A filter that takes lines
 * apart could remove those words, so such a pipe needs an approval.
 */
import type { CommandStep } from './syntax.ts'

/** Programs that print the arguments of processes, and when; tested against their own arguments. */
const LISTS: Record<string, (args: string) => boolean> = {
  ps: (args) =>
    /\b(?:args|cmd|command)\b/.test(args) ||
    !/^[a-zA-Z]*o |(?:^| )(?:-[a-zA-Z]*o|--format)\b/.test(args) ||
    /(?:^| )-[a-zA-Z]*O/.test(args),
  pgrep: (args) => /(?:^| )-\w*a/.test(args),
  pstree: (args) => /(?:^| )-\w*a/.test(args),
  top: (args) => /(?:^| )-\w*c/.test(args),
  w: () => true,
  systemctl: (args) => /\bstatus\b/.test(args),
  docker: (args) => /\btop\b|--no-trunc/.test(args),
  podman: (args) => /\btop\b|--no-trunc/.test(args),
}

const grepKeepsLines = (args: string) => !/(?:^| )(?:-[a-zA-Z]*o|--only-matching)/.test(args)
const countsLines = (args: string) => !/(?:^| )(?:-[a-zA-Z]*c|--bytes)/.test(args)

/** Filters that pass on lines as they are, or only figures. */
const WHOLE_LINES: Record<string, (args: string) => boolean> = {
  grep: grepKeepsLines,
  egrep: grepKeepsLines,
  fgrep: grepKeepsLines,
  head: countsLines,
  tail: countsLines,
  sort: () => true,
  uniq: () => true,
  tac: () => true,
  nl: () => true,
  wc: () => true,
}

const isIn = (table: typeof LISTS, { args }: CommandStep): boolean => {
  const [program = '', ...rest] = args.map(({ value }) => value)
  return Object.hasOwn(table, program) && table[program]!(rest.join(' '))
}

export const cutsArgumentLists = (steps: readonly CommandStep[]): boolean => {
  const list = steps.findIndex((step) => isIn(LISTS, step))
  return list >= 0 && !steps.slice(list + 1).every((step) => isIn(WHOLE_LINES, step))
}
