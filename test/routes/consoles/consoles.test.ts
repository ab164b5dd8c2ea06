/** Consoles through the whole server, against the simulated cluster. */
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { WebSocket } from 'ws'
import { paths } from '../../../lib/base/urls.ts'
import { MAX_CONSOLES } from '../../../lib/workspaces/terminals/consoles/consoles.ts'
import { type ServedJarvis, serveTestJarvis } from '../../support/served-jarvis.ts'
import { ask, socketHeaders } from '../../support/terminals.ts'

const [VM, CONTAINER] = [103, 303]

const consoles = suite<{ jarvis: ServedJarvis }>('consoles')
consoles.before(async (t) => {
  t.jarvis = await serveTestJarvis({ mayManage: true })
})
consoles.after(({ jarvis }) => jarvis.close())

const ticketFor = async (jarvis: ServedJarvis, vmid: number) => {
  const response = await ask(jarvis, paths.consoleTicket(vmid))
  assert.is(response.status, 200)
  return ((await response.json()) as { ticket: string }).ticket
}

const connect = async (jarvis: ServedJarvis, vmid: number, given?: string, headers = {}) => {
  const ticket = given ?? (await ticketFor(jarvis, vmid))
  const socket = new WebSocket(`${jarvis.url}${paths.consoleSocket(vmid)}?ticket=${ticket}`, {
    headers: socketHeaders(jarvis, headers),
  })
  let received = ''
  socket.on('message', (data) => {
    received += data
  })
  const closed = new Promise<number>((resolve) => socket.once('close', resolve))
  await once(socket, 'open')
  return {
    socket,
    closed,
    async receives(text: string) {
      const signal = AbortSignal.timeout(20_000)
      while (!received.includes(text))
        await once(socket, 'message', { signal }).catch(() => assert.match(received, text))
      return received
    },
    close() {
      socket.close()
      return closed
    },
  }
}

consoles(
  'a container answers, and the audit log has the visit but not the keys',
  async ({ jarvis }) => {
    const { socket, receives, closed } = await connect(jarvis, CONTAINER)
    assert.match(await receives('root@homeassistant'), /^{"state":"open"}This machine/)
    socket.send('{"cols":')
    socket.send(Buffer.from('echo grü""n\r'))
    await receives('grün')
    socket.send(Buffer.from('exit\r'))
    await closed
    const rows = JSON.stringify(await jarvis.auditLog())
    assert.match(rows, /console\.close.*guest\/303.*console\.open/)
    assert.not.match(rows, /grü|PVEVNC/)
  },
)

consoles('the page lists who has this console open', async ({ jarvis }) => {
  const headers = { ...socketHeaders(jarvis), accept: 'text/html' }
  const pageOf = async (vmid: number) =>
    (await fetch(jarvis.url + paths.console(vmid), { headers })).text()
  const { receives, close } = await connect(jarvis, VM)
  await receives('RFB')
  assert.match(await pageOf(VM), /Connected users.*from 127\.0\.0\.1, for/s)
  assert.match(await pageOf(CONTAINER), 'Nobody is connected.')
  await close()
})

consoles('of the secrets of Proxmox, a browser gets only the VNC password', async ({ jarvis }) => {
  const { receives, close } = await connect(jarvis, VM)
  assert.match(await receives('RFB'), /^{"state":"open","password":".{8}"}RFB 003.008\n$/)
  await close()
})

consoles('a ticket works once, for its guest, session and site', async ({ jarvis }) => {
  const isRefused = async (...args: Parameters<typeof connect>) =>
    assert.match(await connect(...args).then(() => 'opened', String), /response: 40[13]/)
  const fresh = () => ticketFor(jarvis, VM)
  const used = await fresh()
  await (await connect(jarvis, VM, used)).close()
  await isRefused(jarvis, VM, used)
  await isRefused(jarvis, VM, '')
  await isRefused(jarvis, CONTAINER, await fresh())
  await isRefused({ ...jarvis, cookie: await jarvis.logIn() }, VM, await fresh())
  await isRefused(jarvis, VM, await fresh(), { origin: 'http://evil.example' })
  await isRefused(jarvis, VM, await fresh(), { cookie: '' })
})

consoles('a logout closes the console', async ({ jarvis }) => {
  const session = { ...jarvis, cookie: await jarvis.logIn() }
  const { receives, closed } = await connect(session, VM)
  await receives('RFB')
  await ask(session, paths.logout())
  assert.is(await closed, 4401)
})

consoles('a VM that goes off while its console opens is reported as off', async ({ jarvis }) => {
  const { world } = jarvis.lab
  const ticket = await ticketFor(jarvis, VM)
  world.kill(world.guest(VM)!)
  const { receives, closed } = await connect(jarvis, VM, ticket)
  await receives('"state":"off"')
  await closed
})

consoles('consoles are limited, and end with the server', async ({ jarvis }) => {
  const open = await Promise.all(
    Array.from({ length: MAX_CONSOLES }, () => connect(jarvis, CONTAINER)),
  )
  for (const { receives } of open) await receives('root@')
  await (await connect(jarvis, CONTAINER)).receives('consoles are open')
  await jarvis.restart()
  for (const { receives } of open) await receives('Jarvis is shutting down')
  assert.match(JSON.stringify(await jarvis.auditLog()), 'Jarvis is shutting down')
})

consoles('without the role manage, page and ticket name the command that adds it', async () => {
  const jarvis = await serveTestJarvis()
  try {
    const ticket = await ask(jarvis, paths.consoleTicket(VM))
    const page = await fetch(jarvis.url + paths.console(VM), { headers: socketHeaders(jarvis) })
    assert.equal([ticket.status, page.status], [403, 200])
    for (const response of [ticket, page]) assert.match(await response.text(), 'setup --add manage')
  } finally {
    await jarvis.close()
  }
})

consoles.run()
