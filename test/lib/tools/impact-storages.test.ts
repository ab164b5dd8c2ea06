/** Proxmox activates each storage that it lists, so a suspended pool delays the whole answer. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import * as assert from 'uvu/assert'
import { listOnAllNodes } from '../../../lib/tools/guests/impact.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the backups on a card')

test('only the storages for backups are listed', async () => {
  const { world, proxmox } = await open({ isDemo: true, isIdle: true, pollsRarely: true })
  const lists = []
  const note = ({ request }) => /\/storage(\?|$)/.test(request.path) && lists.push(request.path)
  const { node, vmid } = world.guest(103)
  subscribe('http.client.request.start', note)
  const { found } = await listOnAllNodes({ proxmox, hasRole: () => true }, { node, vmid })
  unsubscribe('http.client.request.start', note)
  assert.ok(found.length > 0)
  assert.equal(lists, [`/api2/json/nodes/${node}/storage?content=backup`])
})

test.run()
