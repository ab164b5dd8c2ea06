/** How `guest_script` runs in a simulated guest. Its scripts can use `sed -i s/OLD/NEW/`, `cat`, `rm`, `echo` and `sleep`. `chattr` makes the undo fail halfway, and `ulimit` ends the comparison. */
import { dirname } from 'node:path'
import { isBelow } from '../../lib/base/sanitize.ts'
import { locateState, SOUND_STATE, writeFile } from '../world/files.ts'
import { lines } from '../world/place.ts'
import type { Guest } from '../world/types.ts'
import type { GuestScript } from './file-commands.ts'

type Texts = Record<string, string>
type Run = { endsAt: number; plan: string[] }
type Kept = { script: string; before: Texts; paths: string[]; runs: Map<string, Run> }

/** By the guest, and then by the folder of the job. */
const kept = new WeakMap<Guest, Map<string, Kept>>()
const SUM = 'c0ffee'
/** A service that finds no state begins anew with this one. */
const EMPTY_STATE = 'end\n'

const readTexts = (guest: Guest): Texts =>
  Object.fromEntries(
    Object.entries(guest.data?.files ?? {}).map(([path, { text }]) => [path, text]),
  )

const isKept = ({ paths }: Kept, path: string): boolean => paths.some((one) => isBelow(path, one))

const runScript = ({ script }: Kept, guest: Guest, now: number, limitS: number): Run => {
  const output: string[] = []
  let takesS = 1
  for (const line of script.split('\n')) {
    const [program, ...words] = line.split(' ')
    const path = words.at(-1) ?? ''
    const text = readTexts(guest)[path]
    const [, old = '', wanted = ''] = words[1]?.split('/') ?? []
    if (program === 'sed' && text) writeFile(guest, path, text.replace(old, wanted), now)
    if (program === 'rm' && isBelow(locateState(guest), path))
      writeFile(guest, locateState(guest), EMPTY_STATE, now)
    if (program === 'cat') output.push(text ?? '')
    if (program === 'echo') output.push(words.join(' '))
    if (program === 'sleep') takesS += Number(path)
  }
  const plan = [`code ${takesS > limitS ? 'late' : 0}`, `output ${btoa(output.join('\n'))}`]
  return { endsAt: now + Math.min(takesS, limitS) * 1000, plan }
}

const work = (own: Kept, [verb, , , ...args]: string[], guest: Guest, now: number): Run => {
  if (verb === 'run') return runScript(own, guest, now, Number(args[0]))
  if (verb === 'back' && own.script.includes('chattr'))
    return { endsAt: now, plan: [`refused half-back ${own.paths[0]}`] }
  if (verb === 'keep') Object.assign(own, { before: readTexts(guest), paths: args })
  else
    for (const [path, text] of Object.entries(own.before))
      if (isKept(own, path)) writeFile(guest, path, text, now)
  return { endsAt: now, plan: [`copies ${SUM}`, `list ${SUM}`] }
}

const compare = (own: Kept, guest: Guest): string[] => {
  if (own.script.includes('ulimit')) return []
  const changed = Object.entries(readTexts(guest)).filter(
    ([path, text]) => own.before[path] !== text,
  )
  const rows = changed.map(([path, text]) => `changed ${text.length} 1 ${path}`)
  const state = locateState(guest)
  if (own.before[state] === SOUND_STATE && readTexts(guest)[state] === EMPTY_STATE)
    rows.push(`lost ${isKept(own, state) ? 'kept' : 'bare'} ${dirname(state)}`)
  return [...rows, `total changed ${changed.length}`, 'total compared 1']
}

export const scriptScripts: Record<string, GuestScript> = {
  'script-inspect': ([, ...paths]) => lines(...paths.map((path) => `path ${path}`), 'end'),
  'script-deliver'([folder = ''], guest, _, __, input) {
    const script = Buffer.from(input, 'base64').toString()
    const own = { script, before: {}, paths: [], runs: new Map() }
    kept.set(guest, (kept.get(guest) ?? new Map()).set(folder, own))
    return lines('end')
  },
  'script-run'([name = '', , ...args], guest, _, world) {
    const own = kept.get(guest)!.get(args[2]!)!
    const run = own.runs.get(name) ?? work(own, args, guest, world.now())
    own.runs.set(name, run)
    return world.now() < run.endsAt ? lines('running', '') : lines('exit 0', '', ...run.plan)
  },
  'script-compare': ([folder = ''], guest) =>
    lines(...compare(kept.get(guest)!.get(folder)!, guest), 'end'),
  'script-copies': () => lines('end'),
  'script-end': () => lines('end'),
  'writable-shares': () => lines('end'),
  'fresh-package-lists': (_, guest) => (guest.data?.hasStaleLists ? { code: 1 } : lines('fresh')),
  'remote-servers': (_, guest) => lines(...(guest.data?.connections ?? []), 'end'),
}
