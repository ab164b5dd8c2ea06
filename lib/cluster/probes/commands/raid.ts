import { probeCommand, unreadable } from '../command.ts'

/**
 * Arrays of mdadm that lack a disk (`[2/1] [U_]`), are broken or inactive (md_seq_show in
 * drivers/md/md.c). Without the driver there is no file, and no array.
 */
export const degradedArrays = probeCommand<string[]>({
  program: 'mdstat',
  script: '[ ! -e /proc/mdstat ] || cat /proc/mdstat',
  lines: /^(?:Personalities :|md[\w.-]+ : (?:active|inactive|broken)\b|unused devices:|\s)/,
  parse(output) {
    if (output !== '' && !/^Personalities :.*^unused devices:/ms.test(output))
      throw unreadable('mdstat')
    return [...output.matchAll(/^(md[\w.-]+) : (\w+).*\n(.*)/gm)]
      .filter(([, , state, details = '']) =>
        state === 'active' ? /\[U*_[U_]*\]/.test(details) : !CONTAINER.test(details),
      )
      .map(([, name = '']) => name)
  },
})

/** The container of a firmware RAID is always inactive; the arrays in it are listed by themselves. */
const CONTAINER = /super external:(?:imsm|ddf)\b/
