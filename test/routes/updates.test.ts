import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemOf } from '../../lab/world/insides.ts'
import { kernelOf } from '../../lab/world/kernels.ts'
import { installPackages, publishPackage } from '../../lab/world/packages.ts'
import { readImages } from '../../lib/jobs/updates/images/look.ts'
import { addHolds } from '../../lib/jobs/versions/packages/holds.ts'
import { approveCall, runJob } from '../support/run-job.ts'
import { openTestJarvis, type TestJarvis } from '../support/test-jarvis.ts'
import { openLab } from '../support/test-lab.ts'
import { until } from '../support/until.ts'
import { listInvalid, readField, readOutcome } from '../support/visitor.ts'

const page = suite<{ jarvis: TestJarvis }>('the page of updates')
page.before(async (t) => {
  t.jarvis = await openTestJarvis({
    probes: ['kernel'],
    ssh: true,
    inside: true,
    marks: { self: 'guest/103' },
  })
  await t.jarvis.guestUpdates!.readDue(Infinity)
})
page.after((t) => t.jarvis.close())

page('lists what waits, and offers a viewer no form', async ({ jarvis }) => {
  const read = async (who: 'alice' | 'view', type: string) =>
    (await jarvis.get('/updates', who, type)).text()
  assert.match(await read('view', 'text/plain'), /303 homeassistant +3 /)
  assert.match(await read('alice', 'text/html'), 'action="/updates/guests"')
  assert.not.match(await read('view', 'text/html'), 'action="/updates/guests"')
  const [{ guests }] = JSON.parse(await read('view', 'application/json')).sites
  assert.is(guests.find(({ vmid }: { vmid: number }) => vmid === 302).waiting, 2)
})

page('a row names its packages and versions, and has its own button', async ({ jarvis }) => {
  const html = await (await jarvis.get('/updates', 'alice', 'text/html')).text()
  const rowOf = (name) => html.match(/<li data-is.*?<\/li>/gs).find((row) => row.includes(name))
  assert.match(rowOf('302 adguard'), /openssl .*1\.0 → <b>1\.1<.*name="vmid" value="302"/s)
  assert.match(
    rowOf('Node pve'),
    /pve-container .*6\.1\.10 → <b>6\.1\.11<.*name="node" value="pve"/s,
  )
  assert.match(rowOf('103 management'), 'openssl')
  assert.not.ok(rowOf('300 twingate'))
})

page('a container with a database gets its commands, each on a line', async ({ jarvis }) => {
  const guest = jarvis.lab.world.guest(302)
  const { data } = guest
  guest.data = { ...data, release: 'debian 12', databases: ['postgresql-15'] }
  const json = { verb: 'release', vmid: [302] }
  const html = await (await jarvis.post('/updates/guests', { as: 'alice', json })).text()
  guest.data = data
  assert.match(html, /\nreboot\n[^<]*pg_upgradecluster/)
})

page('several guests make one approval, and none make an error', async ({ jarvis }) => {
  const post = (vmid: number[]) =>
    jarvis.post('/updates/guests', { as: 'alice', json: { verb: 'update', vmid } })
  const none = await jarvis
    .visit()
    .submit('/updates', '/updates/guests', { verb: 'update', keepSnapshot: 'yes' })
  assert.is(readOutcome(none), 'Select at least one guest.')
  assert.is((await post([302, 303])).status, 307)
  assert.is(jarvis.safety.approvals.waiting().length, 1)
})

page(
  'a refusal keeps the selection, and the VM of Jarvis cannot be selected',
  async ({ jarvis }) => {
    const form = { verb: 'update', vmid: ['302', '303', '100'], keepSnapshot: 'yes' }
    const refused = await jarvis.visit().post('/updates', '/updates/guests', form)
    const { html } = refused
    assert.match(readOutcome(refused), '100 Ubuntu-Desktop is stopped')
    assert.equal(readField(refused, 'vmid'), ['302', '303'])
    assert.not.match(html, 'value="103"')
  },
)

page(
  'Select all leaves out the VM of Jarvis, and guests that cannot be updated',
  async ({ jarvis }) => {
    const html = await (await jarvis.get('/updates?all=guests', 'alice', 'text/html')).text()
    assert.equal(html.match(/\w+(?=" checked)/g), ['300', '302', '303', 'yes'])
    const json = { verb: 'update', vmid: [302, 100], leaveOut: 'yes' }
    assert.is((await jarvis.post('/updates/guests', { as: 'alice', json })).status, 307)
    assert.match(
      jarvis.safety.approvals.waiting().at(-1).plan.checked[0],
      /^Left out: 100 .* is stopped/,
    )
  },
)

page(
  'the form of the schedule keeps a mistake, and the page shows the next run',
  async ({ jarvis }) => {
    const post = (json) => jarvis.post('/updates/schedule', { as: 'alice', json })
    const refused = await jarvis
      .visit()
      .submit('/updates', '/updates/schedule', { day: 'monday', hour: '25' })
    assert.equal(
      [readOutcome(refused), listInvalid(refused), readField(refused, 'day')],
      ['Expected 0 to 23.', ['hour'], ['monday']],
    )
    assert.is((await post({ day: 'monday', hour: '4', tag: '', images: 'yes' })).status, 307)
    await approveCall(jarvis, 'guest_update_schedule', { day: 'monday', hour: 4 })
    const text = await (await jarvis.get('/updates', 'view', 'text/plain')).text()
    assert.match(
      text,
      /The next run begins on Monday .* at 04:00.*Left out: 103 .*: Jarvis depends on it/s,
    )
    const [{ schedule }] = (await (await jarvis.get('/updates', 'view', 'application/json')).json())
      .sites
    assert.equal([schedule.day, schedule.approvedBy, schedule.paused], ['monday', 'alice', null])
    await approveCall(jarvis, 'guest_update_schedule', { day: 'off' })
  },
)

page('hundreds of guests come in pages, which Select all and a refusal keep', async () => {
  const lab = await openLab({ ssh: true, guests: 300 })
  const jarvis = await openTestJarvis({ lab, ssh: true })
  const read = async (path) => (await jarvis.get(path, 'alice', 'text/html')).text()
  const linkIn = (html, text) =>
    new RegExp(`href="([^"]*)"[^>]*>${text}<`).exec(html)[1].replaceAll('&amp;', '&')
  const tickedIn = (html) => html.match(/\d+(?=" checked)/g)
  try {
    const [{ guests }] = (await (await jarvis.get('/updates')).json()).sites
    const vmids = guests.map(({ vmid }) => String(vmid))
    assert.ok(vmids.length > 200)
    const first = await read('/updates?page=nonsense')
    assert.equal(tickedIn(await read(linkIn(first, 'Select all'))), vmids.slice(0, 200))
    const selectAll = linkIn(await read(linkIn(first, 'Next')), 'Select all')
    assert.match(selectAll, 'site=')
    assert.equal(tickedIn(await read(selectAll)), vmids.slice(200))
    const form = { verb: 'update', vmid: [vmids.at(-1), '99999'], keepSnapshot: 'yes' }
    const refused = await jarvis
      .visit()
      .post(linkIn(first, 'Next').split('#')[0], '/updates/guests', form)
    assert.equal(readField(refused, 'vmid'), vmids.slice(-1))
  } finally {
    await jarvis.close()
  }
})

page('a kernel that waits is shown with its button, here and on the node', async ({ jarvis }) => {
  const read = async (path, type = 'text/html') => (await jarvis.get(path, 'alice', type)).text()
  kernelOf(jarvis.lab.world.node('agent1')).installed = '6.17.9-1-pve'
  jarvis.cluster.probeAgain('agent1', 'kernel')
  await until(async () => /needs a reboot.*Reboot it/s.test(await read('/nodes/agent1')))
  assert.match(await read('/updates', 'text/plain'), /^agent1 .*Reboot required for 6.17.9-1-pve/m)
  const json = { verb: 'reboot', node: ['agent1'] }
  assert.is((await jarvis.post('/updates/nodes', { as: 'alice', json })).status, 307)
  assert.ok(jarvis.safety.approvals.waiting().some(({ tool }) => tool === 'node_rolling_reboot'))
})

page('Release STOP on a refused form leads to a page that exists', async ({ jarvis }) => {
  jarvis.stop.press({ by: 'alice', from: '' })
  const refused = await jarvis.post('/updates/schedule', { as: 'alice', json: { day: 'off' } })
  jarvis.stop.release({ by: 'alice', from: '', kind: 'person' })
  assert.match(await refused.text(), /class="stop pressed".*?name="next" value="\/"/s)
})

page('shows what runs, what STOP has interrupted, and the result of a node', async ({ jarvis }) => {
  const read = async () => (await jarvis.get('/updates', 'view', 'text/plain')).text()
  await runJob(jarvis, 'node_update', { nodes: ['agent'] })
  assert.match(await read(), /^agent .* Updated, /m)
  jarvis.lab.scenarios.on('update-breaks', '303')
  const { job } = (await approveCall(jarvis, 'guest_update', { vmids: [303, 300] })).data
  assert.match(await read(), /^303 .* Running/m)
  assert.match(
    await (await jarvis.get('/updates', 'alice', 'text/html')).text(),
    'http-equiv="refresh"',
  )
  await until(() => jarvis.lab.world.guest('303')!.data?.isUpdated)
  jarvis.stop.press({ by: 'alice', from: '', kind: 'person' })
  await jarvis.jobs.ended(job)
  assert.match(await read(), /^303 .* Interrupted, /m)
  assert.match(await read(), /^300 .* –$/m)

  const html = async () => (await jarvis.get('/updates', 'view', 'text/html')).text()
  assert.match(await html(), 'the result was not checked')
  jarvis.stop.release({ by: 'alice', from: '', kind: 'person' })
  const { tool, args } = jarvis.jobs.followUp(jarvis.jobs.find(job))
  await approveCall(jarvis, tool, args)
  await until(() => jarvis.jobs.needingAttention().length === 0)
  assert.not.match(await html(), 'the result was not checked')
})

page('names a package that is kept back, until its owner installs it', async ({ jarvis }) => {
  const guest = jarvis.lab.world.guest('300')
  const media = { name: 'media', version: '2', whyKept: 'removal codec6' }
  publishPackage(guest, media)
  await runJob(jarvis, 'guest_update', { vmids: [300] })
  const read = async (type: string) => (await jarvis.get('/updates', 'view', type)).text()
  for (const type of ['text/html', 'text/plain', 'application/json'])
    assert.match(await read(type), 'media 2 is kept back, because the update would remove codec6')
  assert.match(await read('text/plain'), /300 twingate.*Nothing installed/)
  installPackages(guest, [media])
  await jarvis.guestUpdates!.readDue(Infinity)
  assert.not.match(await read('text/plain'), 'kept back')
})

page('an image update on probation offers its old images before the rollback', async () => {
  const jarvis = await openTestJarvis({ ssh: true, inside: true })
  try {
    await runJob(jarvis, 'guest_update', { vmids: [103], images: true })
    const read = async (type) => (await jarvis.get('/updates', 'alice', type)).text()
    assert.match(await read('text/html'), /value="revert".*value="roll-back"/s)
    assert.is(JSON.parse(await read('application/json')).sites[0].probations[0].oldImages, 'kept')
  } finally {
    await jarvis.close()
  }
})

page('the button of a newer tag says why a file in git is left alone', async () => {
  const jarvis = await openTestJarvis({ ssh: true, inside: true })
  try {
    const site = jarvis.services.clusterJobs.siteOf(undefined)
    const ref = { node: jarvis.cluster.guest(103).node, kind: 'qemu', vmid: 103 }
    const { versioned } = await readImages(site, ref, '103')
    const { image } = versioned.find((one) => one.image.startsWith('grafana/'))
    const json = { verb: 'images', vmid: 103, image, tag: '13.0.2' }
    const answer = await jarvis.post('/updates/guests', { json, as: 'admin' })
    assert.match(await answer.text(), 'belongs to git')
  } finally {
    await jarvis.close()
  }
})

page('a held version is listed, and its button leads to a card', async () => {
  const jarvis = await openTestJarvis({ ssh: true, inside: true })
  try {
    const versions = [{ name: 'app', version: '2' }]
    const { looks } = jarvis.services.clusterJobs
    const overtaken = { name: 'wiki:3', version: '3', digests: [] }
    looks.set({ vmid: 302 }, 'tags', { at: 0, found: [{ image: 'wiki:2', newer: { tag: '4' } }] })
    addHolds(looks, { vmid: 302 }, [...versions, overtaken], { job: 7, at: 0 })
    const read = async (who, type) => (await jarvis.get('/updates', who, type)).text()
    assert.match(await read('alice', 'text/html'), 'action="/updates/holds"')
    assert.not.match(await read('view', 'text/html'), 'action="/updates/holds"')
    const [hold] = JSON.parse(await read('view', 'application/json')).sites[0].holds
    assert.equal(hold.versions, versions)
    await jarvis.post('/updates/holds', { as: 'alice', json: { vmid: 302, job: 7 } })
    assert.is(jarvis.safety.approvals.waiting()[0].tool, 'guest_version_release')
  } finally {
    await jarvis.close()
  }
})

page('an update on probation is listed, and both of its buttons lead to a card', async () => {
  const jarvis = await openTestJarvis({ ssh: true, inside: true })
  try {
    await runJob(jarvis, 'guest_update', { vmids: [302] })
    const read = async (who, type) => (await jarvis.get('/updates', who, type)).text()
    assert.match(await read('alice', 'text/html'), 'Roll back (loses 1 min)')
    assert.not.match(await read('view', 'text/html'), 'action="/updates/probations"')
    const [{ id, state }] = JSON.parse(await read('view', 'application/json')).sites[0].probations
    assert.is(state, 'watched')
    const guest = await (await jarvis.get('/guests/302', 'alice', 'text/html')).text()
    assert.match(guest, /openssl to 1\.1.*Its probation ends in/)
    const post = (json) => jarvis.post('/updates/probations', { as: 'alice', json })
    for (const verb of ['roll-back', 'accept']) await post({ id, verb })
    assert.equal(
      jarvis.safety.approvals
        .waiting()
        .map(({ tool }) => tool)
        .sort(),
      ['guest_rollback', 'guest_update_accept'],
    )
    assert.is((await post({ id: 'other', verb: 'accept' })).status, 404)
  } finally {
    await jarvis.close()
  }
})

page('stale package lists never count as up to date, in a guest or on a node', async () => {
  const jarvis = await openTestJarvis({ ssh: true, inside: true })
  const { world } = jarvis.lab
  for (const system of [world.guest(302), systemOf(world.node('agent'))])
    Object.assign(system, { data: { ...system.data, hasStaleLists: true } })
  await jarvis.guestUpdates!.readDue(Infinity)
  const html = await (await jarvis.get('/updates', 'alice', 'text/html')).text()
  await jarvis.close()
  const stale = html
    .match(/<li data-is.*?<\/li>/gs)
    .filter((row) => row.includes('of the last week'))
  assert.equal(stale.map((row) => /<p class="name"><a [^>]*>([^<]*)/.exec(row)[1]).sort(), [
    '302 adguard',
    'Node agent',
  ])
})

page.run()
