/** The product without a cluster, with a snapshot that the test chooses and a clock it moves. */

import { rmSync } from 'node:fs'
import type { Connected } from '../../jarvis.ts'
import type { LlmConfig } from '../../lib/base/config/model-settings.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { createAuth, type Scope } from '../../lib/safety/accounts/auth.ts'
import type { WiredMachines } from '../../lib/startup/wiring/machines.ts'
import type { LabControl } from '../../routes/context.ts'
import { fakeClock } from './clock.ts'
import { presentIn } from './incidents.ts'
import { followMoved } from './moved.ts'
import { calmEvening } from './snapshots.ts'
import { newFolder, startTestJarvis, testConfig } from './start-jarvis.ts'

/** A lab with two faults. */
const smallLab = (): LabControl => {
  const scenarios: ReturnType<LabControl['list']> = [
    { name: 'node-down', title: 'A node dies', on: false, targets: ['pve', 'agent1'] },
    { name: 'no-quorum', title: 'Quorum is lost', on: false, targets: [] },
  ]
  const find = (name: string) => scenarios.find((s) => s.name === name)!
  return {
    list: () => scenarios.map((s) => ({ ...s })),
    on: (name, target) => void Object.assign(find(name), { on: true, target }),
    off: (name) => void Object.assign(find(name), { on: false, target: undefined }),
  }
}

/** Without a token, every request to the cluster fails before it is sent. */
const nothingToReach: WiredMachines = {
  cluster: undefined,
  ssh: { hosts: [], identity: {} },
  containerHosts: [],
  marks: {},
  wol: { reaches: () => true, wake: async () => ({ to: 'nobody', port: 9 }) },
  networkCards: () => ({}),
  neighbours: () => '',
  safetyDefaults: { level: 4, logsGoTo: 'claude' },
}

export const openSite = async ({ lab = true, llm }: { lab?: boolean; llm?: LlmConfig } = {}) => {
  const clock = fakeClock()
  const base = testConfig(newFolder())
  const config = {
    ...base,
    mode: lab ? 'lab' : 'real',
    llm: llm ?? base.llm,
    repairs: { ...base.repairs, off: [] },
  }
  const world = {
    snapshot: calmEvening() as ClusterSnapshot,
    failure: undefined as string | undefined,
  }
  const adapt = (connected: Connected) => {
    connected.cluster.snapshot = () => world.snapshot
    // The problems of the snapshot count at once, and are not recorded as events.
    connected.incidents.close()
    connected.incidents.problems = () =>
      presentIn(world.snapshot, {
        now: clock.now(),
        own: world.failure === undefined ? [] : [{ part: 'disk', text: world.failure }],
      })
    return { ...connected, failure: () => world.failure }
  }
  const { services, website, lines, stop } = await startTestJarvis({
    config,
    clock,
    machines: nothingToReach,
    lab: lab ? smallLab() : undefined,
    adapt,
  })
  const { site: app, live, context } = website()
  const { db, bus } = services
  // Two looks a second at the STOP file would slow down tests that move the clock by days.
  services.stop.close()
  // Tokens for the requests of the tests, created without an event.
  const quiet = createAuth({ db, clock, sessions: config.sessions })
  const tokens = new Map<Scope, string>()
  const tokenOf = (scope: Scope) => {
    const known = tokens.get(scope)
    if (known) return known
    const { secret } = quiet.tokens.create({ name: `test ${scope}`, scope, by: 'the test' })
    tokens.set(scope, secret)
    return secret
  }

  return {
    app,
    needs: context,
    db,
    clock,
    bus,
    world,
    /** What was logged. */
    lines,
    /** Sends a request with a token of the scope, or without a login with `null`. */
    ask(path: string, init: RequestInit & { as?: Scope | null } = {}) {
      const { as = 'view', ...rest } = init
      const headers = new Headers(rest.headers)
      if (as) headers.set('authorization', `Bearer ${tokenOf(as)}`)
      return followMoved(path, (to) => app.request(`http://localhost${to}`, { ...rest, headers }))
    },
    live,
    async close() {
      await stop()
      rmSync(config.data, { recursive: true, force: true })
    },
  }
}

export type Site = Awaited<ReturnType<typeof openSite>>
