/** Environments over the simulated cluster, without the rest of the product. */

import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { Lab, LabOptions } from '../../lab/lab.ts'
import { loopback } from '../../lab/network.ts'
import { systemClock } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { createBus } from '../../lib/base/event-bus.ts'
import type { Events } from '../../lib/base/events/types.ts'
import type { Job, JobRequester } from '../../lib/base/job.ts'
import { createLog } from '../../lib/base/log.ts'
import { createProxmox } from '../../lib/cluster/proxmox/client.ts'
import { createIdentity } from '../../lib/cluster/ssh/identity.ts'
import { createSsh } from '../../lib/cluster/ssh/ssh.ts'
import { createJobs, type Jobs } from '../../lib/jobs/jobs.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { createKillSwitch } from '../../lib/safety/kill-switch.ts'
import { environmentHosts, userOf } from '../../lib/workspaces/environments/build/hosts.ts'
import { createEnvironmentStore } from '../../lib/workspaces/environments/build/store.ts'
import { createEnvironments } from '../../lib/workspaces/environments/environments.ts'
import {
  type ResolvedEnvironment,
  resolvedShape,
} from '../../lib/workspaces/environments/files/schema.ts'
import { openTestDb } from './database.ts'
import { openLab } from './test-lab.ts'

export const alice: JobRequester = { kind: 'person', name: 'alice', scope: 'admin', from: '' }

type Given = LabOptions & {
  lab?: Lab
  folder?: string
  secrets?: Record<string, string>
}

export const settingsOf = (
  name: string,
  more: Record<string, unknown> = {},
): ResolvedEnvironment => ({
  ...resolvedShape.parse({
    ...more,
    // The one that the simulated cluster has.
    platform: { template: 'debian-12', ...(more.platform as object) },
  }),
  name,
  parents: [],
})

/** How a job went, for messages of tests. */
export const explain = ({ text, steps }: Job): string =>
  [text, ...steps.map((s) => `${s.name}: ${s.state} ${s.text ?? ''}`)].join('\n')

const noFiles = {
  list: () => [],
  unreviewed: () => [],
  markReviewed() {},
  resolve(name: string): never {
    throw new AppError('not-found', `There is no file ${name}.`)
  },
}

/** `restart` ends this server as a crash would, and opens the next one on the same data. */
export const openEnvironments = async ({ lab: given, folder, secrets = {}, ...options }: Given) => {
  const real = options.realContainers && { clock: systemClock, network: loopback }
  const lab = given ?? (await openLab({ ssh: true, ...real, ...options }))
  const { clock } = lab.world
  const data = folder ?? mkdtempSync(join(tmpdir(), 'jarvis-environments-'))
  const keyFile = join(data, 'ssh_key')
  writeFileSync(keyFile, lab.ssh!.key, { mode: 0o600 })
  const lines: string[] = []
  const log = createLog(clock, { write: (line) => void lines.push(line) })
  const db = await openTestDb(join(data, 'jarvis.db'))
  const bus = createBus<Events>((kind, error) => lines.push(`${kind}: ${error}`))
  const stop = createKillSwitch({ db, clock, log, bus })
  const jobs = createJobs({ db, clock, log, bus, auditLog: createAuditLog({ db, clock }), stop })
  const { audit, operate, environments: token } = lab.tokens
  const proxmox = createProxmox({
    nodes: lab.nodes,
    ca: lab.ca,
    token: (role) => (role === 'audit' ? audit : role === 'environments' ? token : operate),
    clock,
    log,
  })
  const environments = createEnvironments({
    clock,
    db,
    log,
    jobs,
    proxmox,
    sshPort: lab.containerPort,
    identity: createIdentity({ keyFile }),
    readSecret: (name) => secrets[name],
    files: noFiles,
    ownAddress: () => 'http://jarvis.example:4000',
    hasHttpsUrl: false,
    conditionOf: (vmid) => lab.world.guest(vmid)?.states.at(-1)?.status,
  })
  const store = createEnvironmentStore(db)
  const shell = createSsh({
    ...{ hosts: () => environmentHosts(store, userOf, lab.containerPort), db, clock, log },
    identity: createIdentity({ keyFile }),
  })
  const rootShell = createSsh({
    ...{ hosts: () => environmentHosts(store, () => 'root', lab.containerPort), db, clock, log },
    identity: createIdentity({ keyFile }),
  })
  /** Whether the ssh of this machine gets in. */
  const canLogIn = (address: string) =>
    new Promise<boolean>((resolve) => {
      const options = ['BatchMode=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null']
      const args = [...options.flatMap((o) => ['-o', o]), '-i', keyFile, `root@${address}`, 'true']
      execFile('ssh', args, (error) => resolve(error === null))
    })
  /** The output of a command that the user of an environment runs. */
  const run = async (name: string, command: string) => {
    const { vmid } = environments.named(name)
    const { stdout, stderr } = await shell.exec(String(vmid), ['sh', '-c', command])
    return stdout + stderr
  }
  const halt = () => {
    shell.closeAll()
    rootShell.closeAll()
    jobs.close()
    environments.close()
    proxmox.close()
    db.close()
  }
  return {
    ...{ run, rootShell, canLogIn, lab, jobs, environments, proxmox, stop, lines, db },
    async restart() {
      halt()
      const next = await openEnvironments({ lab, folder: data, secrets })
      next.jobs.recover()
      return next
    },
    async close() {
      halt()
      await lab.stop()
      rmSync(data, { recursive: true, force: true })
    },
  }
}

/** Waits until a step has begun, and returns its state. */
export const reach = ({ jobs }: { jobs: Jobs }, id: number, step: string) =>
  new Promise<string>((resolve, reject) => {
    const check = () => {
      const job = jobs.find(id)!
      const { state } = job.steps.find((s) => s.name === step)!
      if (state !== 'waiting') resolve(state)
      else if (job.state === 'running') return false
      else reject(new Error(`ended before "${step}": ${explain(job)}`))
      return true
    }
    if (check()) return
    const off = jobs.onChange(() => void (check() && off()))
  })

/** Waits for the end of a job, which must be a good one. */
export const succeed = async (
  { jobs }: { jobs: Jobs },
  started: Job | Promise<Job>,
): Promise<Job> => {
  const job = await jobs.ended((await started).id)
  assert.is(job.state, 'done', `${explain(job)}\n${jobs.log(job.id).text.slice(-2000)}`)
  return job
}
