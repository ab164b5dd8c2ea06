/** The server side of a terminal, in a process of its own, as WeTTY has one. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { type WebSocket, WebSocketServer } from 'ws'
import { systemClock as clock } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { silentLog as log } from '../../lib/base/log.ts'
import { createIdentity } from '../../lib/cluster/ssh/identity.ts'
import { createSsh } from '../../lib/cluster/ssh/ssh.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { createTerminals } from '../../lib/workspaces/terminals/terminals.ts'
import { answering, here } from '../frame.ts'

type Host = { address: string; port: number; keyFile: string; fingerprint: string }

const start = async ({ host }: { host: Host }) => {
  const db = await openDb(':memory:')
  migrate(db, readMigrations(join(here, '../migrations')))
  const hosts = [{ name: 'pve', aliases: [], address: host.address, port: host.port, user: 'root' }]
  const identity = createIdentity({ keyFile: host.keyFile })
  const ssh = createSsh({ hosts: () => hosts, identity, db, clock, log })
  ssh.accept('pve', { fingerprint: host.fingerprint, algorithm: 'ssh-ed25519' }, 'the bench')
  const auditLog = createAuditLog({ db, clock })
  const world = () => ({ nodes: [], guests: [] })
  const terminals = createTerminals({
    ssh,
    db,
    clock,
    log,
    auditLog,
    clusterState: world,
    hasSshKey: true,
  })
  const sockets = new WebSocketServer({ noServer: true, maxPayload: 65_536 })
  const http = createServer()
  http.on('upgrade', (request, socket, head) =>
    sockets.handleUpgrade(request, socket, head, (ws) => {
      ws.on('error', () => {})
      attach(ws, terminals)
    }),
  )
  await new Promise<void>((done) => http.listen(0, '127.0.0.1', done))
  return (http.address() as AddressInfo).port
}

const attach = (ws: WebSocket, terminals: ReturnType<typeof createTerminals>) => {
  const { id } = terminals.open('host/pve', { name: 'bench', from: 'bench' })
  const visitor = terminals.attach(id, {
    cols: 120,
    rows: 40,
    who: 'bench',
    from: 'bench',
    mode: 'work',
    socket: {
      send: (frame) => ws.send(frame, { binary: true }, () => {}),
      close: (code, reason) => ws.close(code, reason),
      pause: () => ws.pause(),
      resume: () => ws.resume(),
    },
  })
  ws.on('message', (data: Buffer) => visitor.receive(data))
  ws.on('close', () => visitor.leave())
}

answering({ start })
