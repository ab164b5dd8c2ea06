/** The first contact with a new container: its address, and the login that proves it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../../lib/base/errors.ts'
import {
  findAddress,
  logIn,
  usableAddress,
} from '../../../../lib/workspaces/environments/build/first-login.ts'
import type { BuildServices } from '../../../../lib/workspaces/environments/build/services.ts'
import { fakeClock } from '../../../support/clock.ts'

const first = suite('first login')

const ref = { node: 'pve', kind: 'lxc', vmid: 400 } as const
const { signal } = new AbortController()
const servicesWith = (parts: object) => {
  const clock = fakeClock()
  return { clock, services: { clock, ...parts } as unknown as BuildServices }
}
/** Lets time pass until the promise has settled. */
const settle = async <T>(clock: ReturnType<typeof fakeClock>, work: Promise<T>) => {
  let result: T | AppError | undefined
  void work.then(
    (value) => (result = value),
    (error) => (result = error),
  )
  for (let i = 0; i < 200 && result === undefined; i++) await clock.advance(1000)
  return result
}

first('addresses of other networks in the container do not count', () => {
  const of = (name: string, ...addresses: string[]) => ({ name, addresses })
  const all = [
    of('lo', '127.0.0.1/8'),
    of('docker0', '172.17.0.1/16'),
    of('eth0', 'fe80::1/64', '2001:db8::5/64', '169.254.3.4/16', '192.168.1.50/24'),
  ]
  assert.is(usableAddress(all as never), '192.168.1.50')
  assert.is(usableAddress([of('eth0', 'fe80::1/64', '2001:db8::5/64')] as never), '2001:db8::5')
  assert.is(usableAddress([of('eth0')] as never), undefined)
})

first('without a DHCP server, the build says so after a minute', async () => {
  const interfaces = async () => [{ name: 'eth0', addresses: [] }]
  const { clock, services } = servicesWith({ proxmox: { guests: { interfaces } } })
  const error = await settle(clock, findAddress(services, ref, signal))
  assert.match(`${error}`, /Container 400 has no address after 60 s/)
  assert.match((error as AppError).next!, /DHCP server/)
})

first('a Proxmox that cannot list addresses is not taken for missing DHCP', async () => {
  const interfaces = () => Promise.reject(new AppError('failed', 'Method not implemented.'))
  const { clock, services } = servicesWith({ proxmox: { guests: { interfaces } } })
  const { message, next } = (await settle(clock, findAddress(services, ref, signal))) as AppError
  assert.match(message, 'Method not implemented.')
  assert.match(next!, /pve-container 5\.0\.6.*5\.2\.0/)
  assert.not.match(next!, 'DHCP')
})

first('an SSH server that never answers ends the wait with its reason', async () => {
  const readHostKey = async () => {
    throw new AppError('unreachable', 'box does not answer on port 22.')
  }
  const { clock, services } = servicesWith({ shell: { readHostKey } })
  const error = await settle(clock, logIn(services, 'box', ref, { signal }))
  assert.match(`${error}`, /does not answer on port 22/)
  assert.match((error as AppError).next!, /pct exec 400/)
})

first('the host key that the node tells is the only one that is accepted', async () => {
  const accepted: unknown[] = []
  const shown = { algorithm: 'ssh-ed25519', fingerprint: 'SHA256:somebody-else' }
  const { clock, services } = servicesWith({
    shell: {
      readHostKey: async () => ({ shown, accepted: undefined }),
      exec: async () => ({ code: 0 }),
    },
    pinHostKey: (_host: string, _ref: unknown, { key }: { key: unknown }) => accepted.push(key),
    nodes: {
      host: () => ({ name: 'pve' }),
      exec: async () => ({ code: 0, stdout: 'ssh-ed25519 AAAA root@box\n' }),
    },
  })
  await settle(clock, logIn(services, 'box', ref, { signal }))
  assert.is(accepted.length, 1)
  assert.is.not((accepted[0] as typeof shown).fingerprint, shown.fingerprint)
})

first.run()
