/** The URL of a new wall key must work on another device. */
import type { NetworkInterfaceInfo } from 'node:os'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { paths } from '../../../lib/base/urls.ts'
import { qrCode } from '../../../lib/safety/accounts/factors/qr-code.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'

const wall = suite<{ jarvis: TestJarvis }>('address of a wall key')
const card = (address: string) => [
  { address, family: 'IPv4', internal: false, mac: '' } as NetworkInterfaceInfo,
]

wall.before(async (t) => {
  const networkCards = () => ({ docker0: card('172.17.0.1'), eth0: card('192.168.1.65') })
  t.jarvis = await openTestJarvis({ networkCards })
})
wall.after((t) => t.jarvis.close())

const createKey = async (jarvis: TestJarvis, name: string) => {
  const form = { name, expires: 'never' }
  const page = await (await jarvis.post(paths.wallKeys(), { as: 'alice', form })).text()
  return { page, url: /<code>(http[^<]+)/.exec(page)![1]! }
}

wall('a key made at localhost has the network address, also as a QR code', async ({ jarvis }) => {
  const { page, url } = await createKey(jarvis, 'hall')
  assert.match(url, 'http://192.168.1.65:4000/wall?key=jw_')
  assert.match(page, (await qrCode(url)).path)
  assert.match((await jarvis.app.request(url)).headers.get('set-cookie') ?? '', 'jw_')
  assert.not.match(page, '<td>revoked</td>')
})

for (const [name, host, isContainer] of [
  ['on loopback', '127.0.0.1', false],
  ['in a container', '0.0.0.0', true],
] as const)
  wall(`${name} the page warns and offers no QR code`, async ({ jarvis }) => {
    Object.assign(jarvis.config, { isContainer, server: { ...jarvis.config.server, host } })
    const { page, url } = await createKey(jarvis, name)
    assert.match(url, 'http://localhost/wall')
    assert.match(page, 'works only on this computer')
    assert.not.match(page, 'class="qr"')
  })

wall.run()
