/**
 * `jarvis doctor`: prints what works, what is missing and how to fix it. Exit code 1 on problems.
 */

import { existsSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nameWarnings } from '../../lib/assistant/runbooks/names.ts'
import { createOwnRunbooks } from '../../lib/assistant/runbooks/own-runbooks.ts'
import { type Config, loadConfig } from '../../lib/base/config/config.ts'
import { loadOrLastValid } from '../../lib/base/config/last-valid.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { readMigrations, schemaVersion } from '../../lib/base/db/migrate.ts'
import { clean } from '../../lib/base/log.ts'
import type { Mistake } from '../../lib/base/yaml/parse-yaml.ts'
import { type AuditLog, createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { levels } from '../../lib/safety/levels.ts'
import { createLimits } from '../../lib/safety/limits.ts'
import { createSettings } from '../../lib/safety/settings.ts'
import { newestBackup, runChecks, runtime } from '../../lib/startup/setup/doctor/doctor.ts'
import { type DoctorFinding, warn } from '../../lib/startup/setup/doctor/finding.ts'
import { reportOf } from '../../lib/startup/setup/doctor/report.ts'
import type { SafetyStatus } from '../../lib/startup/setup/doctor/safety.ts'
import { acceptHostKey, type HostKeyChange } from '../../lib/startup/setup/doctor/ssh.ts'
import { createEnvironmentFiles } from '../../lib/workspaces/environments/files/environment-files.ts'
import type { Brief } from '../../views/cluster/brief.ts'
import { type Args, type Command, textOf } from '../command.ts'
import { exit, type Io } from '../io.ts'
import { reasonsNow } from '../service/health.ts'
import { callServer } from '../socket.ts'

/** For `jarvis doctor`: mistakes in environment files and runbooks, and names that refer to nothing. */
const checkFiles = async (config: Config): Promise<DoctorFinding[]> => {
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

export const command: Command = {
  usage: ['[--full] [--report]', '--accept-host-key NAME [--fingerprint SHA256:…]'],
  options: {
    'accept-host-key': {
      type: 'string',
      value: 'NAME',
      help: "show a host's SSH key, and store it if you accept it",
    },
    fingerprint: {
      type: 'string',
      value: 'SHA256:…',
      help: 'accept only this fingerprint, without asking',
    },
    report: {
      type: 'boolean',
      help: 'also write a file for a bug report, without secrets, addresses and names',
    },
    full: { type: 'boolean', help: 'verify the whole audit log, however long it is' },
  },
  words: 0,
  notes: 'Works with and without a running server. Only --accept-host-key changes anything.',
  async run(args, io) {
    const host = textOf(args, 'accept-host-key')
    if (host) return acceptKey(host, args, io)
    const findings = await runChecks({
      config: () => loadConfig({ root: io.root, env: io.env, cwd: io.cwd }),
      lastValid: () => loadOrLastValid(io),
      clock: io.clock,
      runtime: runtime(),
      server: ({ data }: Config) => callServer<Brief>(data, 'GET', '/local/status'),
      readiness: ({ data }) => reasonsNow(data),
      // A broken database is reported by its own finding.
      safety: (config) => safetyOf(config, io).catch(() => undefined),
      levels,
      files: checkFiles,
      newest: latestSchema(io),
      verifyAuditLog: (file) =>
        withAuditLog(file, io, (auditLog) =>
          auditLog.verify(args.values.full ? {} : { quick: QUICK_ROWS }),
        ),
      lastBackup: (file) => withAuditLog(file, io, newestBackup),
    })
    io.out(args.values.json ? JSON.stringify(findings, null, 2) : asText(findings))
    if (args.values.report) await writeReport(findings, io)
    return findings.some((f) => f.state === 'bad') ? exit.failure : exit.ok
  },
}

/** Into a new temporary folder: the user of a service can write to few others. */
const writeReport = async (findings: DoctorFinding[], io: Io): Promise<void> => {
  const isValid = !findings.some((f) => f.name === 'configuration' && f.state === 'bad')
  const config = isValid ? loadConfig(io) : undefined
  const text = await reportOf(findings, config, { version: io.version, print: asText })
  const file = join(mkdtempSync(join(io.env.TMPDIR ?? tmpdir(), 'jarvis-')), 'report.txt')
  writeFileSync(file, text)
  io.err(
    `For a bug report: ${file}\nSecrets, addresses and names are replaced. Read it before you share it.`,
  )
}

/** How many of the newest audit rows are verified without `--full`; takes about half a second. */
const QUICK_ROWS = 100_000

const acceptKey = async (name: string, args: Args, io: Io) => {
  const config = loadConfig({ root: io.root, env: io.env, cwd: io.cwd })
  const expected = textOf(args, 'fingerprint')
  const agrees = async (seen: HostKeyChange) => {
    if (expected) return expected === seen.shown.fingerprint
    if (seen.accepted) io.err(`Currently accepted: ${seen.accepted.fingerprint}.`)
    io.err(`${seen.host} shows ${seen.shown.fingerprint} (${clean(seen.shown.algorithm)}).`)
    io.err(
      `Compare it with the output of this command on ${seen.host}: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub`,
    )
    return /^y(es)?$/i.test(await io.ask('Accept it? (yes/no)', 'no'))
  }
  const { host, shown, accepted, stored } = await acceptHostKey(config, io.clock, name, agrees)
  const known = stored || accepted?.fingerprint === shown.fingerprint
  const text = args.values.json
    ? JSON.stringify({ host, ...shown, accepted: known })
    : known
      ? `The SSH key of ${host} is ${stored ? 'now' : 'already'} accepted: ${shown.fingerprint}.`
      : `Not accepted: ${host} shows ${shown.fingerprint}. Nothing was changed.`
  io.out(text)
  return known ? exit.ok : exit.failure
}

const latestSchema = ({ root }: Io) => readMigrations(join(root, 'migrations')).length

/** Safety status from the database, for when no server runs. */
const safetyOf = async ({ data, mode }: Config, io: Io): Promise<SafetyStatus | undefined> => {
  const file = join(data, 'jarvis.db')
  if (!existsSync(file)) return undefined
  const db = await openDb(file)
  try {
    if (schemaVersion(db) !== latestSchema(io)) return undefined
    const defaults = { level: mode === 'lab' ? 4 : 3 } as const
    const { level: set } = createSettings({ db, clock: io.clock, defaults }).get()
    const breaker = createLimits({ db, clock: io.clock }).breaker()
    const level = breaker ? 1 : set
    return { level, set, breaker: breaker?.reason ?? null }
  } finally {
    db.close()
  }
}

const withAuditLog = async <T>(
  file: string,
  { clock }: Io,
  work: (auditLog: AuditLog) => T,
): Promise<T> => {
  const db = await openDb(file)
  try {
    return work(createAuditLog({ db, clock }))
  } finally {
    db.close()
  }
}

const marks = { ok: 'ok  ', warn: 'warn', bad: 'BAD ' }

const asText = (findings: DoctorFinding[]): string => {
  const width = Math.max(...findings.map((f) => f.name.length))
  const lines = findings.flatMap(({ name, site, state, text, mend }, i) => [
    ...(site === findings[i - 1]?.site ? [] : site ? ['', `Site ${site}`] : ['']),
    `${marks[state]}  ${clean(name).padEnd(width)}  ${indented(text, width)}`,
    ...(mend && state !== 'ok' ? [`      ${''.padEnd(width)}  → ${indented(mend, width)}`] : []),
  ])
  const problems = findings.filter((f) => f.state === 'bad').length
  const warnings = findings.filter((f) => f.state === 'warn').length
  const sum =
    problems || warnings ? `Problems: ${problems}. Warnings: ${warnings}.` : 'All checks passed.'
  return [...lines, '', sum].join('\n')
}

/** Indents multi-line texts. They may come from the cluster, so control characters are removed. */
const indented = (text: string, width: number) =>
  text
    .trim()
    .split('\n')
    .map(clean)
    .join(`\n      ${''.padEnd(width)}  `)
