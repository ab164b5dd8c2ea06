/** Files that are generated from definitions. With DOCS=1 they are written, else they must be current. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'

const root = join(import.meta.dirname ?? '.', '../..')
export const UPDATE = 'DOCS=1 npm test -- declared.test'

export const keepCurrent = (
  file: string,
  update: (text: string) => string,
  command = UPDATE,
): void => {
  const text = readFileSync(join(root, file), 'utf8')
  if (process.env.DOCS === '1') writeFileSync(join(root, file), update(text))
  assert.is(readFileSync(join(root, file), 'utf8'), update(text), `update ${file}: ${command}`)
}

/** The rows of the first table of a page. */
export const keepTableCurrent = (file: string, rows: readonly string[]): void =>
  keepCurrent(file, (text) => {
    const body = /(?<=\n\|-.*\n)(\|.*\n)+/
    assert.match(text, body, `${file} has no table`)
    return text.replace(body, () => `${rows.join('\n')}\n`)
  })
