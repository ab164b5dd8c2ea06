/** Plays scenes with the code of a release, whose checkout is the first argument, and reads what that code has stored. */

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { openDb } from '../../lib/base/db/db.ts'
import { KILLED } from '../simulate/database.ts'
import { listRows } from './dump.ts'

const [checkout] = process.argv.slice(2)
if (!checkout) throw new Error('Name a checkout of the release.')
export const load = (path: string) => import(resolve(checkout, path))
const { answerToAll } = await load('lab/ssh/commands.ts')
const { onNode } = await load('lab/world/place.ts')

/** The simulated SSH of 824afcc0 drops the input of a command, which the revert of a file needs. */
export const passInput = ({ jarvis: { ssh }, world }): void => {
  const { exec } = ssh
  ssh.exec = async (host, words, options) => {
    if (!options?.input) return exec(host, words, options)
    const { out, code = 0 } = answerToAll([words], onNode(world.node(host)), world, options.input)
    return { stdout: out, stderr: '', code }
  }
}

/** These tables are large, and no repair reads them. */
const LEFT_OUT = /^sqlite|sample|^events|^audit/

export const readRows = async (data: string): Promise<string[]> => {
  const db = await openDb(join(data, 'jarvis.db'))
  const rows = db
    .all<{ name: string }>("select name from pragma_table_list where type = 'table' order by name")
    .flatMap(({ name }) => (LEFT_OUT.test(name) ? [] : listRows(db, name)))
  db.close()
  return rows
}

export const readCopies = (data: string): string[][] =>
  readdirSync(data, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.startsWith('secrets.file-copies') && statSync(join(data, path)).isFile())
    .map((path) => [path, readFileSync(join(data, path), 'base64')])

process.on('unhandledRejection', (error) => {
  if (error?.message !== KILLED) throw error
})
