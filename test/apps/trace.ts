/** The file that tells what has happened in a run. It grows while the run lasts. */
import { appendFileSync, writeFileSync } from 'node:fs'

export type Trace = (text: string) => void

export const openTrace = (file: string): Trace => {
  writeFileSync(file, '')
  return (text) => {
    const time = new Date().toISOString().slice(11, 19)
    appendFileSync(file, `${time} ${text.trim().replaceAll('\n', '\n           ')}\n`)
  }
}
