/**
 * Remembers the name of the tokens while a plan is carried out. Their secrets are lost if Jarvis
 * dies, so the next attempt takes the same name and replaces them.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writePrivateFile } from '../../../base/private-file.ts'
import type { WizardOptions } from './state.ts'

const fileOf = ({ db }: WizardOptions): string => join(dirname(db.file), 'setup-unfinished')

export const readUnfinished = (options: WizardOptions): string | undefined =>
  existsSync(fileOf(options)) ? readFileSync(fileOf(options), 'utf8') : undefined

export const markUnfinished = (options: WizardOptions, tokenName: string): void =>
  writePrivateFile(fileOf(options), tokenName)

export const markFinished = (options: WizardOptions): void =>
  rmSync(fileOf(options), { force: true })
