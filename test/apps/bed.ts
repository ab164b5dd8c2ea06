/** The process in a bed. It boots the guests and does one job; the kernel ends the guests with it. */
import { once } from 'node:events'
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import type { Server } from 'node:net'
import { join } from 'node:path'
import { messageOf } from '../../lib/base/errors.ts'
import { playBootEdits } from './boot-edits.ts'
import { BED, type Container, createContainer } from './container.ts'
import { surveyFiles } from './damage/survey.ts'
import { playDry, tryDamage } from './dry-run.ts'
import { REAL_NODE } from './guest-files.ts'
import { formatMirrorHost, serveMirror } from './mirror.ts'
import { type Plan, type Report, type Result, toResult } from './plan.ts'
import { playFault } from './play.ts'
import { openTrace } from './trace.ts'

/** The simulated cluster gives some lower VMIDs a part of their own. */
const FIRST_VMID = 501
const SETUP_LIMIT_S = 900

const report = (message: Report): Promise<unknown> =>
  new Promise((sent) => process.send?.(message, undefined, {}, sent))

/** Sets up the last guest, and keeps the files of all. */
const setUp = async (containers: Container[], saveTo: string): Promise<void> => {
  const last = containers.at(-1)!
  const { ok, output } = await last.run(
    `rm -f /usr/sbin/policy-rc.d; ${last.guest.setup}`,
    SETUP_LIMIT_S,
  )
  if (!ok) {
    const journal = await last.run('journalctl -n 20 --no-pager', 10)
    throw new Error(`setup.sh ended with:\n${output}\nThe journal ends with:\n${journal.output}`)
  }
  for (const container of containers.toReversed()) await container.stop()
  const part = `${saveTo}.${process.env.BED}`
  process.on('exit', () => rmSync(part, { recursive: true, force: true }))
  mkdirSync(part)
  for (const container of containers) await container.save(join(part, container.guest.name))
  if (!existsSync(saveTo)) renameSync(part, saveTo)
}

const work = async ({ job, guests, hosts }: Plan): Promise<Result> => {
  writeFileSync(join(BED, 'hosts'), hosts + formatMirrorHost())
  const containers = guests
    .filter(({ name }) => name !== REAL_NODE)
    .map((guest, index) => createContainer(FIRST_VMID + index, guest))
  const node = guests.find(({ name }) => name === REAL_NODE)
  if (node) containers.unshift(createContainer(0, node))
  for (const container of containers) {
    symlinkSync(`${container.vmid}`, join(BED, container.guest.name))
    await container.start()
    await container.waitForBoot()
    if (isKept)
      console.log(
        `Enter ${container.guest.address} with: test/apps/enter.sh ${process.env.BED} ${container.guest.name}`,
      )
  }
  // Jarvis gives a model no standing permission in a guest that was seen to connect to another machine.
  if (job.is === 'play' && !job.fault.model && !job.answers) serveMirror(report)
  const onStarted = () => void report({ is: 'started' })
  if (job.is === 'play')
    return playFault({
      fault: job.fault,
      containers,
      trace: openTrace(job.trace),
      listener,
      mcp: job.mcp,
      answers: job.answers,
      onStarted,
    })
  onStarted()
  if (job.is === 'boot') return playBootEdits(containers[0]!, job.edits)
  if (job.is === 'dry') return playDry(job.fault, containers)
  if (job.is === 'try') return tryDamage(job.fault, containers)
  if (job.is === 'survey')
    return { ...toResult([]), files: await surveyFiles(job.application, containers) }
  if (job.is === 'setup') await setUp(containers, job.saveTo)
  return toResult([])
}

process.on('disconnect', () => process.exit())
const [plan, listener] = (await once(process, 'message')) as [Plan, Server | undefined]
const isKept = plan.job.is === 'up' || ('keep' in plan.job && plan.job.keep)
const result = await work(plan).catch((error) => toResult([`The bed failed: ${messageOf(error)}`]))
await report({ is: 'ended', result })
if (!isKept) process.exit()
