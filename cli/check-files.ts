/** For `jarvis doctor`: mistakes in environment files and runbooks, and names that refer to nothing. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { nameWarnings } from '../lib/assistant/runbooks/names.ts'
import { createOwnRunbooks } from '../lib/assistant/runbooks/own-runbooks.ts'
import type { Config } from '../lib/base/config/config.ts'
import { clean } from '../lib/base/log.ts'
import type { Mistake } from '../lib/base/yaml/parse-yaml.ts'
import { type DoctorFinding, warn } from '../lib/startup/setup/doctor/finding.ts'
import { createEnvironmentFiles } from '../lib/workspaces/environments/files/environment-files.ts'
import { callServer } from './socket.ts'

export const checkFiles = async (config: Config): Promise<DoctorFinding[]> => {
  const { data } = config
  const own = createOwnRunbooks(join(data, 'runbooks')).all()
  // Listing a folder that does not exist would make it.
  const files = existsSync(join(data, 'environments'))
    ? createEnvironmentFiles({ data }).list()
    : []
  const names = await callServer<string[]>(data, 'GET', '/local/unknown-names').catch(() =>
    nameWarnings(config, own),
  )
  return [
    ...files.flatMap((file) => firstMistake('environment file', file)),
    ...own.flatMap((file) => firstMistake('runbook', file)),
    ...names.map((text) => ({ ...warn('names', clean(text)), isPrivate: true as const })),
  ]
}

const firstMistake = (kind: string, file: { name: string; mistakes: Mistake[] }): DoctorFinding[] =>
  file.mistakes.slice(0, 1).map(({ line, path, text }) => ({
    ...warn(kind, clean(`${file.name}: ${line ? `line ${line}: ` : ''}${path}: ${text}`)),
    isPrivate: true,
  }))
