/** `npm run bench -- space`: the look at a million files, beside `du -x`. Needs that many free inodes. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseParts } from '../lib/jobs/space/parts.ts'
import { PARTS } from '../lib/jobs/space/scripts.ts'

const ROUNDS = 5
const MAKE = `for a in $(seq 40); do for b in $(seq 25); do
  mkdir -p "$1/$a/$b" && cd "$1/$a/$b" && touch $(seq 1000) || exit
done; done`

const sh = (script: string, ...args: string[]): string =>
  execFileSync('sh', ['-c', script, 'sh', ...args], { encoding: 'utf8' })

const timeOf = (work: () => unknown): number => {
  const start = performance.now()
  work()
  return performance.now() - start
}

const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1]!

const folder = mkdtempSync(join(tmpdir(), 'jarvis-space-'))
try {
  sh(MAKE, folder)
  const kib = Number.parseInt(sh('sync; du -xsk "$1"', folder), 10)
  const look = (): void => {
    const output = sh(PARTS, folder, String(Math.ceil(kib / 100)))
    if (parseParts(output, folder, kib * 1024).isCutOff) throw new Error('The look was cut off.')
  }
  const rss = process.memoryUsage.rss()
  const ours: number[] = []
  const theirs: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    theirs.push(timeOf(() => sh('du -x "$1" >/dev/null', folder)))
    ours.push(timeOf(look))
  }
  const [lookMs, duMs] = [median(ours), median(theirs)]
  console.log(`The look: ${lookMs.toFixed(0)} ms. du -x: ${duMs.toFixed(0)} ms.`)
  console.log(`That is ${(lookMs / duMs).toFixed(2)} times as long (target: 1.3).`)
  console.log(
    `Memory has grown by ${((process.memoryUsage.rss() - rss) / 1e6).toFixed(1)} MB (target: 20).`,
  )
} finally {
  sh('rm -rf "$1"', folder)
}
