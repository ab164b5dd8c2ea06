/** V8 compiles a function when it first runs. The build runs this, so that a start finds all of its code compiled. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startJarvis } from '../../jarvis.ts'
import { createLog } from '../../lib/base/log.ts'
import { loadConfig } from '../../lib/config/config.ts'
import { runCommand } from '../run.ts'
import { terminal } from '../terminal.ts'

/** The node is the discard port of this machine, and no certificate has that fingerprint. */
const CONFIG = `server: { host: 127.0.0.1 }
cluster:
  nodes:
    - name: pve
      address: 127.0.0.1:9
      fingerprint: "${Array(32).fill('00').join(':')}"
  tokens:
    - id: "jarvis@pve!audit"
      secret: 00000000-0000-0000-0000-000000000000
      roles: [audit]
`

const COMMANDS = [['--help'], ['status'], ['tool', 'guest_list', '--dry-run']]

const request = (url: string) =>
  new Promise((done, fail) =>
    get(url, { agent: false }, (response) => response.resume().on('end', done)).on('error', fail),
  )

const serveIn = async (folder: string) => {
  const env = { JARVIS_CONFIG: join(folder, 'jarvis.yaml'), JARVIS_DATA: folder, JARVIS_PORT: '0' }
  writeFileSync(env.JARVIS_CONFIG, CONFIG, { mode: 0o600 })
  const io = { ...terminal(), env, cwd: folder, out: () => {}, err: () => {} }
  const { clock, version } = io
  const log = createLog(clock, { write: io.err })
  const jarvis = await startJarvis({ config: loadConfig(io), log, version })
  try {
    await request(`${jarvis.url}/healthz`)
    for (const command of COMMANDS) await runCommand(command, io)
  } finally {
    await jarvis.stop()
  }
}

/** Starts and stops a server in a temporary folder, without the configuration, data or environment of the user. */
export const warmUp = async (): Promise<void> => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-build-'))
  await serveIn(folder).finally(() => rmSync(folder, { recursive: true, force: true }))
}
