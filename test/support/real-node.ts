/** A suite whose tests run the scripts and cures of a node on a Debian with its own systemd. */
import { rmSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { quote } from '../../lib/cluster/ssh/command.ts'
import { suiteNeeding } from './requirements.ts'
import { calmEvening } from './snapshots.ts'
import { newFolder } from './start-jarvis.ts'
import { bootSystem, noSystemd } from './systemd.ts'

export const OWN_KEY = 'ssh-ed25519 AAAAown jarvis'

export const realNodeSuite = (name: string) => {
  const test = suiteNeeding(name, noSystemd())
  let system: Awaited<ReturnType<typeof bootSystem>>
  let folder: string
  test.before(async () => {
    folder = newFolder()
    system = await bootSystem(folder)
  })
  test.after(async () => {
    await system?.close()
    rmSync(folder, { recursive: true, force: true })
  })

  const sh = async (lines: string): Promise<string> => {
    const { code, said } = await system.sh(`set -e; ${lines}`)
    assert.is(code, 0, said)
    return said
  }
  const exec = async (_: string, command: string | string[]) => {
    const line = typeof command === 'string' ? command : command.map(quote).join(' ')
    const { code, said } = await system.sh(
      `exec 2>/dev/null </dev/null; export HOME=/root SSH_CONNECTION='192.0.2.9 50000 192.0.2.1 22'; ${line}`,
    )
    return { code, stdout: `${said}\n`, stderr: '' }
  }
  const ssh = { exec, host: (host) => ({ name: host }), publicKeys: async () => [OWN_KEY] }
  const snapshot = calmEvening()
  const context = { ssh, snapshot: () => snapshot, clock: { now: () => snapshot.now } }
  const prepare = (tool, args = {}) =>
    tool.prepare(context, { node: snapshot.nodes[0].name, ...args })
  const cure = async (tool, args = {}): Promise<string> => {
    const prepared = await prepare(tool, args)
    assert.is(prepared.whyNot, undefined)
    const { outcome } = await prepared.run({ stopped: new AbortController().signal })
    return (await outcome).result
  }
  return { test, sh, ssh, prepare, cure }
}
