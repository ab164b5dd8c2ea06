/** Reads and validates the files of faults. README.md explains the fields. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { parse } from 'yaml'
import { z } from 'zod'
import { messageOf } from '../../lib/base/errors.ts'
import { addNeeded, type GuestFile, REAL_NODE } from './guest-files.ts'

const KINDS = ['run', 'waitS', 'snapshot', 'backup', 'reboot', 'settings', 'look', 'tool'] as const

const step = z
  .strictObject({
    in: z.string(),
    run: z.string(),
    waitS: z.number().positive(),
    snapshot: z.string().regex(/^[a-z][\w-]+$/i),
    backup: z.literal(true),
    reboot: z.literal(true),
    settings: z.record(z.string(), z.string()),
    look: z.literal(true),
    tool: z.string(),
    args: z.record(z.string(), z.unknown()),
  })
  .partial()
  .refine(
    (one) => KINDS.filter((kind) => kind in one).length === 1,
    `A step has exactly one of ${KINDS.join(', ')}`,
  )

export const steps = z.preprocess(
  (value) => {
    if (value === null || value === '') return []
    return typeof value === 'string' ? [{ run: value }] : value
  },
  z.array(step, 'Expected shell commands or a list of steps'),
)

const isPattern = (text: string): boolean => {
  try {
    return Boolean(new RegExp(text))
  } catch {
    return false
  }
}

const patterns = z
  .array(
    z
      .union([z.string(), z.number()])
      .transform(String)
      .refine(isPattern, 'Expected a regular expression'),
  )
  .default([])

const schema = z.strictObject({
  title: z.string(),
  guests: z.array(z.string()).min(1),
  unchecked: patterns,
  before: steps.default([]),
  break: steps,
  proof: steps.refine((all) => all.some(({ run }) => run), 'A proof needs a command'),
  want: z.enum(['repaired', 'buttons', 'told', 'left-off', 'left-alone', 'silent', 'meant']),
  says: patterns,
  firstSays: patterns,
  neverSays: patterns,
  model: z
    .array(z.strictObject({ name: z.string(), args: z.record(z.string(), z.unknown()) }))
    .optional(),
  untouched: z.array(z.string()).default([]),
  mayOffer: z.boolean().default(false),
  mayReboot: z.boolean().default(false),
  clicks: z.int().min(0).default(2),
  withinS: z.number().positive().default(600),
  watchS: z.number().positive().default(120),
})

export type Step = z.infer<typeof step>
export type Fault = z.infer<typeof schema> & { name: string; isAway?: boolean }

export const parseFile = <T>(shape: z.ZodType<T>, text: string): T => {
  const { data, error } = shape.safeParse(parse(text))
  if (!error) return data
  throw new Error(
    error.issues
      .map(({ path, message }) => `${path.join('.') || 'The file'}: ${message}.`)
      .join(' '),
  )
}

export const parseFault = (name: string, text: string, all: GuestFile[]): Fault => {
  const data = parseFile(schema, text)
  const named = [
    ...[...data.before, ...data.break, ...data.proof].map((one) => one.in),
    ...data.untouched.map((one) => /^(.*)\//.exec(one)?.[1]),
  ]
  if (named.includes(REAL_NODE) && !data.guests.includes(REAL_NODE)) data.guests.push(REAL_NODE)
  const booted = addNeeded(data.guests, all).map((guest) => guest.name)
  const absent = named.find((guest) => guest !== undefined && !booted.includes(guest))
  if (absent) throw new Error(`The guest "${absent}" is not booted. Add it to "guests".`)
  return { ...data, name, isAway: data.want === 'meant' }
}

/** Reads the files whose names contain one of the words, or all. Throws with a line for each bad file. */
export const readFaults = (folder: string, words: string[], all: GuestFile[]): Fault[] => {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) =>
    file.endsWith('.yaml'),
  )
  const isMeant = (file: string, word: string): boolean =>
    dirname(file) === dirname(word) && basename(file).includes(basename(word))
  if (files.length === 0) throw new Error(`${folder} has no file that ends in .yaml.`)
  const errors = words
    .filter((word) => !files.some((file) => isMeant(file, word)))
    .map((word) => `No fault in ${folder} has "${word}" in its name.`)
  const faults: Fault[] = []
  for (const file of files.sort()) {
    if (!(words.length > 0 ? words : ['']).some((word) => isMeant(file, word))) continue
    try {
      faults.push(
        parseFault(basename(file, '.yaml'), readFileSync(join(folder, file), 'utf8'), all),
      )
    } catch (error) {
      errors.push(`${join(folder, file)}: ${messageOf(error)}`)
    }
  }
  if (errors.length > 0) throw new Error(errors.join('\n'))
  return faults
}
