/** Output of real programs; test/recordings/README.md lists their versions. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** `name`: the path below test/recordings, without `.txt`. */
export const recorded = (name: string): string =>
  readFileSync(join(import.meta.dirname ?? '.', '../recordings', `${name}.txt`), 'utf8')
