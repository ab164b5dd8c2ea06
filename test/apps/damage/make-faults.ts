/** `--damage SEED`: draws faults, keeps those after which the application stays down, and writes them to files. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { seeded, shuffled } from '../../../lab/world/random.ts'
import { OUTPUT } from '../bundle.ts'
import { type Fault, parseFault } from '../fault-files.ts'
import { type GuestFile, hash, REAL_NODE } from '../guest-files.ts'
import type { Job, Result } from '../plan.ts'
import { type Application, readApplications } from './applications.ts'
import { drawFault } from './draw.ts'

const MOST_DRAWS = 40

type Order = {
  seed: number
  count: number
  /** Only applications with one of these in their name are damaged, or all. */
  words: string[]
  all: GuestFile[]
  runJob(guests: string[], job: Job): Promise<Result>
  print(line: string): void
}

export type Slot = { application: Application; hitsState: boolean }

/** Each third fault is in the running state, and each fourth is on the node. The applications take turns. */
export const planSlots = (applications: Application[], seed: number, count: number): Slot[] => {
  const mixed = shuffled(applications, seeded(seed))
  const onNode = mixed.filter(({ guest }) => guest === REAL_NODE)
  const inGuests = mixed.filter(({ guest }) => guest !== REAL_NODE)
  return Array.from({ length: count }, (_, index) => {
    const turns =
      inGuests.length === 0 || (index % 4 === 3 && onNode.length > 0) ? onNode : inGuests
    const application = turns.shift()!
    turns.push(application)
    return { application, hitsState: index % 3 === 2 }
  })
}

export const makeFaults = async (order: Order): Promise<Fault[]> => {
  const { seed, count, words, all, runJob, print } = order
  const known = readApplications(all)
  const unknown = words.find((word) => !known.some(({ name }) => name.includes(word)))
  if (unknown) throw new Error(`No application has "${unknown}" in its name.`)
  const chosen = known.filter(({ name }) => !words[0] || words.some((word) => name.includes(word)))
  const folder = join(OUTPUT, 'damage', `${seed}`)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  for (const guest of all)
    cpSync(guest.folder, join(folder, 'guests', guest.name), { recursive: true })

  const surveys = new Map<Application, Promise<Result>>()
  const listFiles = async (application: Application): Promise<string[]> => {
    if (!surveys.has(application))
      surveys.set(application, runJob(application.guests, { is: 'survey', application }))
    const { files, why } = await surveys.get(application)!
    if (!files?.length) throw new Error(`${application.name} has opened no file. ${why.join(' ')}`)
    return files
  }
  const fill = async ({ application, hitsState }: Slot, index: number): Promise<Fault> => {
    const name = `damage-${seed}-${`${index + 1}`.padStart(2, '0')}-${application.name}`
    const files = await listFiles(application)
    // Each fault has its own series of draws, so that the order in which beds end does not matter.
    const random = seeded(Number.parseInt(hash(name).slice(0, 8), 16))
    let reasons: string[] = []
    for (let draws = 1; draws <= MOST_DRAWS; draws++) {
      const text = stringify(drawFault(application, files, hitsState, random), { lineWidth: 0 })
      const fault = parseFault(name, text, all)
      reasons = (await runJob(fault.guests, { is: 'try', fault })).why
      if (reasons.length > 0) continue
      writeFileSync(join(folder, `${name}.yaml`), text)
      print(`drawn  ${name}  (draws: ${draws})  ${fault.title}`)
      return fault
    }
    throw new Error(`${name} has survived ${MOST_DRAWS} draws. ${reasons.join(' ')}`)
  }
  const faults = await Promise.all(planSlots(chosen, seed, count).map(fill))
  print(`The faults are in ${folder}.`)
  return faults
}
