/** Runs the bundled Jarvis in a bed, with its default level and timings. */

import { spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, type Server } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import type { Lab } from '../../lab/lab.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { createFileCopies } from '../../lib/cluster/changes/copies.ts'
import { createConsent } from '../../lib/jobs/versions/consent.ts'
import { changeHostKeys } from '../../lib/startup/setup/change-database.ts'
import type { Trace } from './trace.ts'

const DATA = '/run/jarvis'
const CONFIG = join(DATA, 'jarvis.yaml')
const ROLES = ['audit', 'operate', 'manage', 'destroy'] as const

export type Jarvis = { url: string; welcomeCode: string; db: Db; hasEnded(): boolean }

/** `model` is the address of a Messages API. */
export type Reach = { listener: Server | undefined; model: string | undefined }

const writeConfig = (lab: Lab, port: number, model: string | undefined): void => {
  const host = lab.ssh!.hosts[0]!
  const config = {
    cluster: {
      ca: 'ca.pem',
      nodes: lab.nodes.map(({ name, address }) => ({ name, address })),
      tokens: ROLES.map((role) => ({ ...lab.tokens[role], roles: [role] })),
    },
    server: { host: '127.0.0.1', port },
    ssh: { port: host.port, keyFile: 'ssh_key' },
    safety: { runsOutside: true },
    // The report would reach whichever run meets its hour, and the search for projects costs CPU time.
    report: { at: 'off' },
    projects: { everyHours: 0 },
    llm: model && { claude: { apiKey: 'key-of-the-test-bed', baseUrl: model } },
  }
  mkdirSync(DATA, { mode: 0o700 })
  createFileCopies(DATA).setOn(true)
  createConsent(DATA).save(true)
  writeFileSync(join(DATA, 'ca.pem'), lab.ca)
  writeFileSync(join(DATA, 'ssh_key'), lab.ssh!.key, { mode: 0o600 })
  writeFileSync(CONFIG, JSON.stringify(config), { mode: 0o600 })
}

/** Jarvis takes the port of `listener`, so that its links also work outside the bed. */
export const startJarvis = async (
  lab: Lab,
  trace: Trace,
  { listener, model }: Reach,
): Promise<Jarvis> => {
  const root = import.meta.dirname
  const port = listener ? (listener.address() as AddressInfo).port : 4000
  listener?.on('connection', (socket) =>
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => {}),
  )
  writeConfig(lab, port, model)
  const { name, fingerprint } = lab.ssh!.hosts[0]!
  await changeHostKeys({ data: DATA, root, clock: systemClock }, (keys) =>
    keys.accept(name, { algorithm: 'ssh-ed25519', fingerprint }, 'the test bed'),
  )
  const child = spawn(process.execPath, [join(root, 'dist/jarvis.js'), 'serve', '--json'], {
    env: { PATH: process.env.PATH, HOME: DATA, JARVIS_DATA: DATA, JARVIS_CONFIG: CONFIG },
  })
  const welcomeCode = await new Promise<string>((resolve, reject) => {
    child.on('close', () => reject(new Error('Jarvis has not started. The trace has its log.')))
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (line) => {
        const code = /code=([\w-]+)/.exec(line)?.[1]
        if (code) resolve(code)
        else if (!/^\S+ info +serve: /.test(line)) trace(`LOG ${line}`)
      })
  })
  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null
  return {
    hasEnded,
    url: `http://127.0.0.1:${port}`,
    welcomeCode,
    db: await openDb(join(DATA, 'jarvis.db')),
  }
}
