/** Reads the applications that `--damage` may damage, from `applications.yaml` in the folders of the guests. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import { messageOf } from '../../../lib/base/errors.ts'
import { parseFile, steps } from '../fault-files.ts'
import type { GuestFile } from '../guest-files.ts'

/** Proofs run in this guest, so that a broken client never passes for a broken application. */
export const VISITOR = 'visitor'

const word = z.string().regex(/^\w[\w@.-]*$/)

const entry = z
  .strictObject({
    unit: word.optional(),
    container: word.optional(),
    port: z.int().positive(),
    data: z.array(z.string().startsWith('/')).default([]),
    guests: z.array(z.string()).default([]),
    before: z.string().optional(),
    proof: steps,
  })
  .refine(({ unit, container }) => !unit !== !container, 'Give either a unit or a container')

/** `guests` begins with the visitor, and `guest` runs the application. */
export type Application = z.infer<typeof entry> & { name: string; guest: string }

export const readApplications = (all: GuestFile[]): Application[] =>
  all.flatMap(({ name: guest, folder }) => {
    const file = join(folder, 'applications.yaml')
    if (!existsSync(file)) return []
    try {
      return Object.entries(parseFile(z.record(word, entry), readFileSync(file, 'utf8'))).map(
        ([name, one]) => ({ ...one, name, guest, guests: [VISITOR, guest, ...one.guests] }),
      )
    } catch (error) {
      throw new Error(`${file}: ${messageOf(error)}`)
    }
  })

export const listPreparations = ({ guest, before }: Application) =>
  before ? [{ in: guest, run: before }] : []

/** Sets `root` to the folder under which the application sees its files. A container must run for this. */
export const findRoot = ({ container }: Application): string =>
  container ? `root=/proc/$(docker inspect -f '{{.State.Pid}}' ${container})/root` : 'root='
