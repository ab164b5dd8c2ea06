/** Proxmox clients for the tests: each against servers with their own name and certificate. */
import { type Clock, systemClock } from '../../../../lib/base/clock.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import {
  createProxmox,
  type Proxmox,
  type ProxmoxOptions,
} from '../../../../lib/cluster/proxmox/client.ts'
import {
  type Answerer,
  certificatesFor,
  data,
  type ReceivedRequest,
  type Said,
  type Server,
  startServer,
} from './server.ts'

export const names = ['pve1', 'pve2', 'pve3']
export const certificates = certificatesFor(names)
export const token = { id: 'ops@pve!jarvis', secret: '00000000-0000-4000-8000-00000000feed' }

/** The list of nodes, which every client reads before it calls a path of a node. */
export const members = (list = names) =>
  data(list.map((node) => ({ node, status: 'online', type: 'node' })))

/** Answers by path; `/nodes` is included unless given. */
export const by =
  (paths: Record<string, Said | ((asked: ReceivedRequest) => Said | Promise<Said>)>): Answerer =>
  (asked) => {
    const found = paths[`${asked.method} ${asked.path}`] ?? paths[asked.path]
    if (found) return typeof found === 'function' ? found(asked) : found
    return asked.path === '/nodes' ? members() : 'cut'
  }

export const serverFor = (name: string, answer: Answerer, host?: string) =>
  startServer(certificates.nodes.get(name)!, answer, host)

export const clientOf = (
  servers: Record<string, Pick<Server, 'address'>>,
  needs: Partial<ProxmoxOptions> & { clock?: Clock } = {},
): Proxmox =>
  createProxmox({
    nodes: Object.entries(servers).map(([name, { address }]) => ({ name, address })),
    ca: certificates.ca,
    token: () => token,
    clock: systemClock,
    log: silentLog,
    ...needs,
  })

/** The AppError that the promise rejects with. */
export const errorOf = async (promise: Promise<unknown>): Promise<AppError> => {
  const result = await promise.then(
    (value) => new Error(`expected an error, got ${JSON.stringify(value)}`),
    (thrown: unknown) => thrown,
  )
  if (result instanceof AppError) return result
  throw result
}

/** An address where nothing listens. */
export const nowhere = async (): Promise<Pick<Server, 'address'>> => {
  const server = await serverFor('pve1', () => 'cut')
  await server.close()
  return { address: server.address }
}
