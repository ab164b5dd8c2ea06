/** A simulated Proxmox Backup Server with real HTTPS on loopback. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Clock } from '../../lib/base/clock.ts'
import type { BackupServerConfig } from '../../lib/base/config/backup-servers.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { createSwitchboard } from '../faults/switches.ts'
import { createCertificates } from '../proxmox/certificates.ts'
import { endpointsOf, Refusal, ROOT } from './endpoints.ts'
import { pbsFaults } from './faults.ts'
import { createPbsWorld, type Size } from './world.ts'

const HOST = '127.0.0.1'
const USER = 'demo@pbs'
const GRANTS = {
  '/datastore': 'DatastoreAdmin',
  '/remote': 'RemoteSyncOperator',
  '/system/tasks': 'Audit',
}

type Options = { clock: Clock; size?: Size; taskMs?: number }

export const startPbs = async ({ clock, size, taskMs = 1500 }: Options) => {
  const world = createPbsWorld(() => Math.floor(clock.now() / 1000), size)
  const token = { id: `${USER}!jarvis`, secret: randomUUID() }
  const [password, ticket] = [randomUUID(), `PBS:${ROOT}:${randomUUID()}`]
  world.tokens.set(token.id, token.secret)
  for (const [path, roleid] of Object.entries(GRANTS))
    for (const ugid of [USER, token.id]) world.acl.push({ path, roleid, ugid })
  const timers: (() => void)[] = []
  const endpoints = endpointsOf(world, (work) => void timers.push(clock.after(taskMs, work)))
  const listeners: ((call: string) => void)[] = []

  const callerOf = ({ headers }: IncomingMessage): string => {
    if (headers.cookie === `PBSAuthCookie=${encodeURIComponent(ticket)}`) return ROOT
    const [, id = '', secret] = /^PBSAPIToken=([^:]+):(.+)$/.exec(headers.authorization ?? '') ?? []
    if (secret && world.tokens.get(id) === secret && !world.isRevoked) return id
    throw new Refusal(401, 'authentication failed')
  }
  const answer = async (request: IncomingMessage): Promise<unknown> => {
    const url = new URL(request.url ?? '', 'https://pbs')
    const call = `${request.method} ${url.pathname.replace('/api2/json', '')}`
    const params = new URLSearchParams((await text(request)) || url.search)
    for (const listener of listeners) listener(call)
    if (call === 'POST /access/ticket') {
      if (params.get('password') !== password) throw new Refusal(401, 'permission check failed.')
      return { username: ROOT, ticket, CSRFPreventionToken: 'demo' }
    }
    const who = callerOf(request)
    for (const [pattern, handle] of endpoints) {
      const parts = pattern.exec(call)?.slice(1).map(decodeURIComponent)
      if (parts) return handle({ who, params, parts })
    }
    throw new Refusal(404, `Path '${url.pathname}' not found.`)
  }

  const { ca, nodes } = createCertificates([{ name: 'pbs', ip: HOST }], clock.now())
  const { key, cert, fingerprint } = nodes.get('pbs')!
  const server = createServer({ key, cert }, (request, response) => {
    if (world.isOff) return void request.socket.destroy()
    // Errors are plain text, labelled as JSON.
    const send = (status: number, body: string) =>
      response.writeHead(status, { 'Content-Type': 'application/json;charset=UTF-8' }).end(body)
    answer(request).then(
      (data) => send(200, JSON.stringify({ data })),
      (error) => send(error instanceof Refusal ? error.status : 400, messageOf(error)),
    )
  })
  // A simulated clock moves on only while nothing keeps the process alive.
  server.unref().on('connection', (socket) => socket.unref())
  await once(server.listen(0, HOST), 'listening')
  const place = { host: HOST, port: (server.address() as AddressInfo).port }
  const config: BackupServerConfig = { name: 'pbs', place, fingerprint, token, sleeps: false }
  return {
    world,
    config,
    password,
    ca,
    scenarios: createSwitchboard(pbsFaults(world)).switches,
    /** Hears each request, such as `GET /version`. */
    onCall: (listener: (call: string) => void): void => void listeners.push(listener),
    async stop(): Promise<void> {
      for (const cancel of timers) cancel()
      const closed = new Promise((resolve) => server.close(resolve))
      server.closeAllConnections()
      await closed
    },
  }
}

export type LabPbs = Awaited<ReturnType<typeof startPbs>>
