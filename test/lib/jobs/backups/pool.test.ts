import * as assert from 'uvu/assert'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('the pool of restores')

test('a job goes on if another has created the pool in the same moment', async () => {
  const s = await open()
  const { proxmox } = s.scene.jarvis.sites.home
  const { get } = proxmox
  let isCreated = false
  proxmox.get = async (path, params, options) => {
    if (path !== '/pools' || !isCreated) return get(path, params, options)
    proxmox.get = get
    return []
  }
  const run = async () => s.ended((await s.call('backup_test', { vmid: 302 })).data.job)
  await run()
  isCreated = true
  const { state, text } = await run()
  assert.is(proxmox.get, get, 'the second job did not see the pool')
  assert.is(state, 'done', text)
})

test.run()
