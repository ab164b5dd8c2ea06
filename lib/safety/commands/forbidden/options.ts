/** Reads flags like getopt does: combined, with attached values, and abbreviated. */

export type ParsedFlags = {
  /** Flags with their values: `-o` and `ro`, `--bind` and nothing. */
  flags: readonly { name: string; value: string }[]
  operands: readonly string[]
  /** `has('-k', '--kill')` is also true for `-ik` and `--ki`. */
  has(...names: string[]): boolean
  /** The values of a flag, in all its spellings. */
  valuesOf(...names: string[]): string[]
}

/** `valued` names the flags that take a value: `-t --types`. */
export const readOptions = (args: readonly string[], valued = ''): ParsedFlags => {
  const withValue = valued.split(' ')
  const flags: { name: string; value: string }[] = []
  const operands: string[] = []
  const words = [...args]
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word === '--') operands.push(...words.splice(0))
    else if (word.startsWith('--')) {
      const [, name = '', equals, value = ''] = /^(--[^=]*)(=)?(.*)$/s.exec(word)!
      const takes = withValue.some((flag) => isSpelling(name, flag))
      flags.push({ name, value: takes && !equals ? (words.shift() ?? '') : value })
    } else if (/^-./.test(word)) {
      const at = [...word].findIndex((letter, i) => i > 0 && withValue.includes(`-${letter}`))
      const end = at < 0 ? word.length : at + 1
      for (const letter of word.slice(1, end)) flags.push({ name: `-${letter}`, value: '' })
      if (at > 0) flags.at(-1)!.value = word.slice(end) || (words.shift() ?? '')
    } else operands.push(word)
  }
  const matching = (names: string[]) =>
    flags.filter((flag) => names.some((name) => isSpelling(flag.name, name)))
  return {
    flags,
    operands,
    has: (...names) => matching(names).length > 0,
    valuesOf: (...names) => matching(names).map((flag) => flag.value),
  }
}

/** getopt accepts every beginning of a long flag that is unique. */
const isSpelling = (typed: string, name: string) =>
  typed === name || (typed.length > 3 && typed.startsWith('--') && name.startsWith(typed))
