/** People in their browsers, and the checks that they have added, for the cluster of a stage. */
import { DOCKER_IN, insideOf } from '../../lab/world/insides.ts'
import { hours, minutes, seconds } from '../../lib/base/clock.ts'
import { checkShape } from '../../lib/base/config/checks.ts'
import { alice } from './cast.ts'
import { followMoved } from './moved.ts'
import type { Stage } from './stage.ts'
import { openVisitor } from './visitor.ts'

const origin = 'http://localhost'

type Site = ReturnType<Stage['website']>['site']

/** Redirects are not followed. */
export const browserOf = async ({ auth }: Stage, site: Site, name = alice.name, role = 'admin') => {
  const { id: accountId } = await auth.accounts.create({ ...alice, name, role })
  const ask = async (path: string, init: RequestInit = {}): Promise<Response> => {
    const { secret } = auth.sessions.open({ accountId, address: '', browser: '' })
    const headers = { accept: 'text/html', cookie: `jv_session=${secret}`, origin, ...init.headers }
    return followMoved(path, (to) => site.request(origin + to, { ...init, headers }))
  }
  const post = (path: string, fields: Record<string, string> = {}) =>
    ask(path, { method: 'POST', body: new URLSearchParams(fields) })
  /** Opens one session, which follows redirects and so sees the outcome of its forms. */
  const visit = () => {
    const { secret } = auth.sessions.open({ accountId, address: '', browser: '' })
    return openVisitor(site.request, origin, `jv_session=${secret}`)
  }
  return { ask, post, visit, read: async (path: string) => (await ask(path)).text() }
}

export type Browser = Awaited<ReturnType<typeof browserOf>>

/** Presses the button on the card of a request, with the number that it wants typed. */
export const approveIn = ({ safety }: Stage, { post }: Browser, id: number): Promise<Response> => {
  const { typed } = safety.approvals.find(id)!
  return post(`/approvals/${id}/approve`, typed === undefined ? {} : { typed })
}

/** Checks that have passed once, by name: each asks a port of the guest, and knows what listens there. */
export const addChecks = async (stage: Stage, vmid: number, ports: Record<string, number>) => {
  const { checks, world } = stage
  const guest = world.guest(vmid)!
  const ownerOf = (port: number) =>
    vmid === DOCKER_IN
      ? { container: world.docker.containers.find((c) => c.ports[0]?.host === port)?.name }
      : { unit: insideOf(guest).units.find(({ tcp }) => tcp.includes(port))?.name }
  const added = Object.entries(ports).map(([name, port]) => {
    const tcp = `${guest.net.ip}:${port}`
    return { definition: checkShape.parse({ name, tcp, guest: vmid, ...ownerOf(port) }) }
  })
  checks.add(added, alice.name)
  checks.start()
  for (const name of Object.keys(ports)) await checks.runNow(name)
}

/** Lets ever more time pass: for the poll, for probes, and for what must last. */
export const waitFor = async (stage: Stage, isReached: () => unknown): Promise<boolean> => {
  if (await stage.pass(seconds(1), isReached)) return true
  for (const pause of [seconds(45), seconds(45), minutes(6), minutes(31), hours(6)]) {
    await stage.skip(pause)
    if (await stage.pass(seconds(6), isReached)) return true
  }
  return false
}
