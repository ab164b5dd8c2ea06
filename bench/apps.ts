/** `npm run bench -- apps`: what looks and the record of changes cost on the test bed while nothing changes. */
import { execFileSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { systemClock } from '../lib/base/clock.ts'
import { keyOf } from '../lib/base/keys.ts'
import { READ_FILES } from '../lib/cluster/changes/services/scripts.ts'
import { createSurveyor } from '../lib/cluster/changes/services/surveyor.ts'
import { createVersionStore } from '../lib/cluster/changes/version-store.ts'
import { createInsideMemory } from '../lib/cluster/inside/memory.ts'
import { parseLook } from '../lib/cluster/inside/parse.ts'
import { LOOK } from '../lib/cluster/inside/script.ts'
import type { ExecResult } from '../lib/cluster/ssh/exec.ts'
import { findRejection } from '../lib/incidents/diagnosis/suspects/rejection.ts'
import { type BedGuest, bootGuests } from './changes/beds.ts'
import { openRecord } from './changes/record.ts'
import { root } from './frame.ts'

const USAGE = 'Usage: npm run bench -- apps (--guests N [--settle SECONDS] | BED CHECKOUT GUEST…)'
const MOST_GUESTS = 60
const QUIET_LOOKS = 5
const ROUNDS = 21
/** The control group of a guest also counts the daemons that answer. */
const TIMED = `read -r _ before </sys/fs/cgroup/cpu.stat; sh -c "$@" >/dev/null || exit
read -r _ after </sys/fs/cgroup/cpu.stat; echo $((after - before))`

const quote = (word: string): string => `'${word.replaceAll("'", `'"'"'`)}'`
const runIn = ({ bed, name }: BedGuest, script: string, args: readonly string[] = []): string => {
  const line = ['sh', '-c', script, 'sh', ...args].map(quote).join(' ')
  return execFileSync(join(root, 'test/apps/enter.sh'), [bed, name, line], { encoding: 'utf8' })
}

// Applications write their files in the first minutes after a boot.
const { values, positionals } = parseArgs({
  options: { guests: { type: 'string' }, settle: { type: 'string', default: '180' } },
  allowPositionals: true,
})
const [bed, other, ...names] = positionals
const count = bed ? names.length : Number(values.guests)
if (!Number.isInteger(count) || count < 1 || count > MOST_GUESTS || !/^\d+$/.test(values.settle))
  throw new Error(USAGE)
const otherLook: string | undefined =
  other && (await import(resolve(other, 'lib/cluster/inside/script.ts'))).LOOK
const guests = bed ? names.map((name) => ({ bed, name })) : await bootGuests(count)
if (!bed) await sleep(Number(values.settle) * 1000)

const { db, store, copies } = await openRecord()
const memory = createInsideMemory()
const countRows = (): number => db.first<{ n: number }>('select total_changes() n')!.n

/** `bytes` are those of contents as they are sent, and `rows` those that the record has written. */
type Traffic = { bytes: number; rows: number }
type Followed = { guest: BedGuest; look(): Promise<Traffic>; listRoots(): string[] }

const follow = (guest: BedGuest, index: number): Followed => {
  const vmid = 100 + index
  let bytes = 0
  const exec = async (_: string, words: string | readonly string[]): Promise<ExecResult> => {
    const [, , script = '', , ...args] = words.slice(words.indexOf('sh'))
    const stdout = runIn(guest, script, args)
    if (script === READ_FILES) bytes += stdout.length
    return { stdout, code: 0 } as ExecResult
  }
  // The surveyor only logs a failure, which would then look like a quiet guest.
  const debug = (text: string, details: unknown): never => {
    throw new Error(`${guest.name}: ${text}: ${JSON.stringify(details)}`)
  }
  const surveyor = createSurveyor({
    findRejection,
    site: undefined,
    clock: systemClock,
    log: { debug },
    ssh: { exec },
    store,
    versions: createVersionStore(db, undefined),
    copies,
    readPackages: async () => [],
  })
  const listRoots = (): string[] => surveyor.listRoots(keyOf('guest', vmid))
  const look = async (): Promise<Traffic> => {
    const before = { bytes, rows: countRows() }
    const inside = parseLook(runIn(guest, LOOK, listRoots()), Date.now())
    memory.learn(keyOf('guest', vmid), inside)
    await surveyor.follow({ vmid, node: 'bed', kind: 'lxc' }, inside)
    return { bytes: bytes - before.bytes, rows: countRows() - before.rows }
  }
  return { guest, look, listRoots }
}

/** Looks into each guest in turn, `times` times. `busy` names those for which anything was sent or written. */
const lookIntoAll = async (
  all: readonly Followed[],
  times: number,
): Promise<Traffic & { busy: Set<string> }> => {
  const sum = { bytes: 0, rows: 0, busy: new Set<string>() }
  for (let round = 0; round < times; round++)
    for (const { guest, look } of all) {
      const { bytes, rows } = await look()
      sum.bytes += bytes
      sum.rows += rows
      if (bytes + rows > 0) sum.busy.add(guest.name)
    }
  return sum
}

/** Returns the median CPU time in ms of a look without the record, with it, and of the other checkout. */
const measure = ({ guest, listRoots }: Followed): number[] => {
  const variants = [[LOOK], [LOOK, 'sh', ...listRoots()]]
  // The look of 0.5.0 would take a start file for a failing service, and examine it.
  const known = listRoots().filter((word) => !word.startsWith('start:'))
  if (otherLook) variants.push([otherLook, 'sh', ...known])
  const rounds = Array.from({ length: ROUNDS }, () =>
    variants.map((args) => Number(runIn(guest, TIMED, args)) / 1000),
  )
  return variants.map(
    (_, index) => rounds.map((round) => round[index]!).sort((a, b) => a - b)[(ROUNDS - 1) / 2]!,
  )
}

const report = (name: string, [plain = 0, recorded = 0, theirs]: readonly number[]): void => {
  const beside = theirs
    ? ` With it, that is ${(recorded / theirs).toFixed(2)} times the other checkout.`
    : ''
  console.log(
    `${name}: ${plain.toFixed(0)} ms without the record, ${recorded.toFixed(0)} ms with it (${(recorded / plain).toFixed(2)} times).${beside}`,
  )
}

const all = guests.map(follow)
const first = await lookIntoAll(all, 2)
let totals: number[] = []
for (const one of all) {
  const costs = measure(one)
  report(one.guest.name, costs)
  totals = costs.map((cost, index) => cost + (totals[index] ?? 0))
}
const quiet = await lookIntoAll(all, QUIET_LOOKS)
report(`All ${count} guests (target: 1.25 times)`, totals)
console.log(`The first two looks: ${first.bytes} bytes of contents, ${first.rows} rows written.`)
console.log(
  `${QUIET_LOOKS} later looks: ${quiet.bytes} bytes of contents, ${quiet.rows} rows written (target: 0 and 0).`,
)
if (quiet.busy.size > 0) console.log(`These guests were not quiet: ${[...quiet.busy].join(', ')}.`)
// The beds would keep this process alive.
process.exit()
