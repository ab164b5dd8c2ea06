/** Records what the Jarvis of a drill shows and sends: polls its pages, and receives its webhook. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { type Clock, sleep } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Child } from './child.ts'
import type { ClusterView } from './fence.ts'

/** `at`: when the drill first saw it, in ms. */
type Seen = { at: number }
export type Incident = {
  id: number
  times: number
  kind: string
  object: string
  says: string
  nextStep: string
  severity: string
  state: string
  evidence: { label: string; value: string }[]
}
export type Alert = Seen & {
  id: string
  topic: string
  subject: string
  text: string
  url?: string
  incident?: number
  object?: string
}
export type Job = {
  id: number
  kind: string
  target: string
  title: string
  state: string
  text: string | null
  started: string
  steps: { name: string; state: string; text: string | null; ended: string | null }[]
}
export type Approval = { id: number; tool: string }

export type Observed = {
  /** Each incident again when it comes back or says something else. */
  incidents: (Incident & Seen)[]
  /** Digests are split into their parts. */
  alerts: Alert[]
  jobs: Map<number, Job>
  open: Incident[]
  approvals: Approval[]
  cluster: ClusterView
}

export type Observer = { seen: Observed; close(): Promise<void> }

const POLL_MS = 1000

/** Adds the channel with the topics that a new one gets. `onCluster` is awaited before `seen` changes. */
export const observe = async (
  child: Child,
  clock: Clock,
  onCluster: (cluster: ClusterView) => Promise<void>,
): Promise<Observer> => {
  const seen: Observed = {
    incidents: [],
    alerts: [],
    jobs: new Map(),
    open: [],
    approvals: [],
    cluster: { guests: [], nodes: [] },
  }
  const receiver = createServer(async (request, response) => {
    const body = (await json(request).catch(() => undefined)) as
      | (Alert & { parts?: Alert[] })
      | undefined
    for (const alert of body?.parts ?? (body ? [body] : []))
      if (!seen.alerts.some(({ id }) => id === alert.id))
        seen.alerts.push({ ...alert, at: clock.now() })
    response.end()
  }).unref()
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  const secret = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
  await child.json(paths.alerts(), {
    kind: 'webhook',
    name: 'drill',
    secret,
    password: child.password,
  })

  const poll = async (): Promise<void> => {
    const { open, ended } = await child.json<Record<'open' | 'ended', Incident[]>>(
      paths.incidents(),
    )
    // A service can fail and be repaired between two polls.
    for (const incident of ended)
      if (!seen.incidents.some(({ id, times }) => id === incident.id && times === incident.times))
        seen.incidents.push({ ...incident, at: clock.now() })
    for (const incident of open) {
      const last = seen.incidents.findLast(({ id }) => id === incident.id)
      if (
        last?.times !== incident.times ||
        last.says !== incident.says ||
        !seen.open.some(({ id }) => id === incident.id)
      )
        seen.incidents.push({ ...incident, at: clock.now() })
    }
    seen.open = open
    for (const job of (await child.json<{ jobs: { jobs: Job[] } }>(paths.activity())).jobs.jobs)
      seen.jobs.set(job.id, job)
    seen.approvals = (await child.json<{ waiting: Approval[] }>(paths.approvals())).waiting
    const cluster = await child.json<ClusterView>(paths.state())
    await onCluster(cluster)
    seen.cluster = cluster
  }
  let isClosed = false
  const polling = (async () => {
    // Some drills kill Jarvis, so a poll may fail.
    for (; !isClosed; await sleep(clock, POLL_MS)) await poll().catch(() => undefined)
  })()

  return {
    seen,
    async close() {
      isClosed = true
      await polling
      receiver.close()
      receiver.closeAllConnections()
    },
  }
}
