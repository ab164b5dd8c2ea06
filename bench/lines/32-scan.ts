import { systemClock as clock, minutes } from '../../lib/base/clock.ts'
import { defaults } from '../../lib/base/config/schema.ts'
import type { Ssh } from '../../lib/cluster/ssh/ssh.ts'
import { scanHost } from '../../lib/workspaces/projects/scan/scan.ts'
import { createProjectStore, type ProjectStore } from '../../lib/workspaces/projects/store.ts'
import { stage } from '../../test/lib/cluster/ssh/ssh-client.ts'
import { noSshd, startSshd } from '../../test/sshd/servers.ts'
import { openTestDb } from '../../test/support/database.ts'
import { atMost, type Line } from '../frame.ts'

const NODES = ['Home', 'pve', 'agent1', 'agent']
const REPOSITORIES = 20
const FILES_PER_FOLDER = 50

/** All files are committed, so git has to look at each of them too. */
const fill = (files: number) => `set -e
for r in $(seq ${REPOSITORIES}); do
  git init -q --template= /home/code/app$r; cd /home/code/app$r; seq 2000 > README.md
  perl -e 'for $d (1 .. ${files / REPOSITORIES / FILES_PER_FOLDER}) { mkdir $d; open F, ">$d/$_.py" for 1 .. ${FILES_PER_FOLDER} }'
  git add -A; git -c user.name=Alice -c user.email=a@example.com commit -qm work
done`

/** CPU time in ms of all processes of a host, sshd and ended ones included. */
const CPU_MS = `sed 's/.*) //' /proc/[0-9]*/stat | awk '{ t += $12 + $13 + $14 + $15 } END { print t * 10 }'`

const run = async (ssh: Ssh, name: string, script: string) => {
  const { code, stdout, stderr } = await ssh.exec(name, script, { timeoutMs: minutes(10) })
  if (code !== 0) throw new Error(stderr)
  return stdout
}

const startNode = async (name: string) => {
  const sshd = await startSshd()
  const client = await stage({ hosts: { [name]: sshd }, identity: { keyFile: sshd.keyFile } })
  return { name, sshd, client }
}

const measure = async (ssh: Ssh, name: string, store: ProjectStore) => {
  const before = Number(await run(ssh, name, CPU_MS))
  const { reason, tookMs } = await scanHost(
    { host: { id: name, kind: 'node', name }, via: name, roots: ['/home'], backupOf: () => 'no' },
    {
      ssh,
      store,
      clock,
      settings: defaults().projects,
      signal: new AbortController().signal,
      log() {},
    },
  )
  if (reason) throw new Error(reason)
  return { tookMs, cpuMs: Number(await run(ssh, name, CPU_MS)) - before }
}

/** Four OpenSSH servers with 100,000 files each, in memory, scanned with the default settings. */
export const line: Line = {
  id: 32,
  name: 'scan',
  async run({ quick }) {
    const why = noSshd()
    if (why) throw new Error(`no sshd to measure with: ${why}`)
    const db = await openTestDb()
    const store = createProjectStore({ db, clock })
    const nodes = await Promise.all(NODES.map(startNode))
    try {
      await Promise.all(
        nodes.map(({ client, name }) => run(client.ssh, name, fill(quick ? 1000 : 100_000))),
      )
      const scans = await Promise.all(
        nodes.map(({ client, name }) => measure(client.ssh, name, store)),
      )
      const read = store.list().filter(({ git }) => git?.uncommitted === 0).length
      if (read !== NODES.length * REPOSITORIES)
        throw new Error(`only ${read} repositories were read`)
      return [
        atMost(5, {
          id: '32',
          what: 'load of a scan for projects on the busiest of 4 nodes, of one core',
          value: Math.max(...scans.map(({ cpuMs, tookMs }) => (100 * cpuMs) / tookMs)),
          unit: '%',
          note: scans
            .map(({ cpuMs, tookMs }) => `${cpuMs} ms in ${Math.round(tookMs / 1000)} s`)
            .join(', '),
        }),
      ]
    } finally {
      for (const { client } of nodes) client.close()
      await Promise.all(nodes.map(({ sshd }) => sshd.stop()))
      db.close()
    }
  },
}
