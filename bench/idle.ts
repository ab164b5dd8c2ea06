/** `npm run bench -- idle`: the CPU time of an idle server with 30 proposed checks, beside another checkout. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { minutes } from '../lib/base/clock.ts'
import { root } from './frame.ts'
import { measureChecks } from './load/checks.ts'
import { buildBundle } from './load/installation.ts'

const TARGET = 1.25
/** Releases up to 0.6.0 have the checks outside the wing `cluster`. */
const PROPOSALS = ['lib/cluster/checks/try-proposal.ts', 'lib/checks/try-proposal.ts']

const measure = async (checkout: string): Promise<number> => {
  const proposals = PROPOSALS.map((path) => resolve(checkout, path)).find(existsSync)
  if (!proposals) throw new Error(`${checkout} is no checkout of Jarvis that proposes checks.`)
  // Releases up to 0.5.0 propose a check of every minute, and export no interval.
  const { PROPOSED_EVERY_S: everySeconds = 60 } = await import(pathToFileURL(proposals).href)
  const load = { count: 30, everySeconds, settleMs: minutes(3), ms: minutes(5), checkout }
  return (await measureChecks(load)).cpu
}

const [other] = process.argv.slice(2)
if (!other) throw new Error('Usage: npm run bench -- idle BUILT_CHECKOUT')
buildBundle()
const [ours, theirs] = await Promise.all([measure(root), measure(resolve(other))])
const ratio = ours / theirs
console.log(
  `This checkout uses ${ours.toFixed(2)} % of a core, and the other ${theirs.toFixed(2)} %. That is ${ratio.toFixed(2)} times as much (target ${TARGET}).`,
)
process.exitCode = ratio <= TARGET ? 0 : 1
