/** Starts the process of a bed, which ends when its channel to this process closes. */
import { spawn } from 'node:child_process'
import type { Server } from 'node:net'
import { join } from 'node:path'
import { fetchPackage } from './mirror.ts'
import { type Plan, type Report, type Result, toResult } from './plan.ts'

/** `started` resolves when the bed no longer needs much CPU time. */
export type OpenBed = { started: Promise<unknown>; result: Promise<Result> }

/** The bed takes over `listener`, a port of this machine, and passes its connections to Jarvis. */
export const openBed = (bundle: string, plan: Plan, listener?: Server): OpenBed => {
  // The script is detached, so that it still cleans up after a signal to the whole process group.
  const child = spawn(
    'sh',
    [join(bundle, 'scripts/bed.sh'), process.execPath, join(bundle, 'bed.js')],
    {
      stdio: ['ignore', 2, 2, 'ipc'],
      detached: true,
      env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' },
    },
  )
  const result = new Promise<Result>((resolve) => {
    child.on('message', (report: Report) => report.is === 'ended' && resolve(report.result))
    child.on('error', ({ message }) => resolve(toResult([`The bed failed: ${message}`])))
    child.on('close', () => resolve(toResult(['The bed ended without a result.'])))
  })
  child.on('message', async (report: Report) => {
    if (report.is !== 'wants') return
    await fetchPackage(report.path)
    child.send(report.path, () => undefined)
  })
  child.send(plan, listener, () => listener?.close())
  const started = new Promise((resolve) => child.once('message', resolve))
  return { started: Promise.race([started, result]), result }
}
