/** Editing a guest, and reverting a change from its incident. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { callAsRoot } from '../../../lab/proxmox/as-root.ts'
import { applyConfig, configOf } from '../../../lab/proxmox/endpoints/guests.ts'
import { grantsOf } from '../../../lib/startup/setup/rights.ts'
import type { Listing } from '../../../lib/tools/define-tool.ts'
import { getAttribute } from '../../../routes/http/forms/tree.ts'
import { allow, call, callAllowed } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'
import { listPresses, readOutcome, readValues, type Shown } from '../../support/visitor.ts'

const changes = suite<{ jarvis: TestJarvis }>('changes of guests')
changes.before(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  await until(() => t.jarvis.inventory.isComplete())
})
changes.after(({ jarvis }) => jarvis.close())

const GiB = 1024 ** 3
const guest = ({ lab }: TestJarvis, vmid: number) => lab.world.guest(vmid)!
const recorded = ({ services }: TestJarvis, vmid: number) =>
  services.sites.home.changes.of(`guest/${vmid}`)
const pageOf = async (jarvis: TestJarvis, path: string) =>
  (await jarvis.get(path, 'alice', 'text/html')).text()

/** What a browser would send without any typing. */
const formIn = (page: string): Record<string, string> => {
  const form = /<form class="stack guest-edit".*?<\/form>/s.exec(page)![0]
  const fields = [...form.matchAll(/name="(\w+)"(?: type="text")? value="([^"]*)"/g)]
  return {
    ...Object.fromEntries(fields.map(([, name, value]) => [name, value!.replaceAll('&amp;', '&')])),
    ...(form.includes(' checked') && { onboot: 'on' }),
  }
}
const refilledIn = (page: Shown): Record<string, string> =>
  Object.fromEntries(
    listPresses(page)
      .find(({ action }) => /^\/guests\/\d+\/edit$/.test(action.pathname))!
      .controls.flatMap((one) => readValues(one).map((value) => [getAttribute(one, 'name'), value]))
      .filter(([name]) => name),
  )
const send = (jarvis: TestJarvis, vmid: number, form: Record<string, string>) =>
  jarvis.post(`/guests/${vmid}/edit`, { as: 'alice', form })
const approve = (jarvis: TestJarvis, { headers }: Response) =>
  allow(jarvis, Number(/approvals\/(\d+)/.exec(headers.get('location') ?? '')![1]))
const poll = (jarvis: TestJarvis, so: () => unknown) =>
  until(() => {
    const { world } = jarvis.lab
    for (const isOn of [false, true])
      world.setService(world.node(guest(jarvis, 303).node)!, 'pvestatd', isOn)
    void jarvis.cluster.refresh()
    return Boolean(so())
  })

changes('the form changes a container after one approval', async ({ jarvis }) => {
  const g = guest(jarvis, 302)
  const { onboot: _, ...form } = formIn(await pageOf(jarvis, '/guests/302'))
  const typed = { cores: '3', memory: '3G', disk: 'rootfs', size: '100', tags: 'infra, web' }
  const asked = await send(jarvis, 302, { ...form, ...typed })
  assert.not.equal(g.cores, 3)
  const [{ lines }] = jarvis.safety.approvals.waiting()[0]!.plan.listings as [Listing]
  assert.equal(
    lines.filter((line) => line.startsWith('+')),
    [
      '+ Cores: 3',
      '+ Memory: 3072 MiB',
      '+ Start at boot: no',
      '+ Tags: infra, web',
      '+ Root disk: 100 GiB',
    ],
  )
  const { state, text } = await approve(jarvis, asked)
  assert.is(state, 'done', text)
  assert.equal(
    [g.cores, g.memory, g.disk.size, g.tags, g.onboot],
    [3, 3 * GiB, 100 * GiB, ['infra', 'web'], false],
  )
  await until(() => recorded(jarvis, 302).length > 0)
  assert.match(await pageOf(jarvis, '/guests/302'), /memory: \d+ → 3072/)
  assert.not.match(await (await jarvis.get('/guests/302', 'view', 'text/html')).text(), '/edit"')
})

changes('a mistake is named, and what was typed stays', async ({ jarvis }) => {
  const form = { ...formIn(await pageOf(jarvis, '/guests/303')), disk: 'rootfs', tags: 'kept' }
  const mistakes: [Record<string, string>, RegExp][] = [
    [{ memory: 'lots' }, /expected 16 to/i],
    [{ memory: '' }, /missing/i],
    [{ cores: '0' }, /expected 1 to/i],
    [{ tags: 'no!' }, /a tag has/i],
    [{ size: '1' }, /a disk can only grow/],
    [{ cores: '999' }, /has only/],
    [{ memory: '9T' }, /of memory/],
    [{ tags: 'Jarvis' }, /marks environments/],
  ]
  for (const [typed, words] of mistakes) {
    const page = await jarvis.visit().post('/guests/303', '/guests/303/edit', { ...form, ...typed })
    assert.match(readOutcome(page), words)
    assert.not.match(readOutcome(page), 'Check the state of')
    assert.equal(refilledIn(page), { size: '', ...form, ...typed })
  }
})

changes('a stale form is refused, and then keeps the change of the other', async ({ jarvis }) => {
  const g = guest(jarvis, 302)
  const form = formIn(await pageOf(jarvis, '/guests/302'))
  g.cores = 2
  const typed = { ...form, memory: '1024' }
  const page = await jarvis.visit().post('/guests/302', '/guests/302/edit', typed)
  assert.match(readOutcome(page), 'has changed since you opened it')
  await approve(jarvis, await send(jarvis, 302, refilledIn(page)))
  assert.equal([g.cores, g.memory], [2, GiB])
})

changes('tags of protection and of environments stay', async ({ jarvis }) => {
  guest(jarvis, 302).tags = ['critical', 'jarvis']
  const setTags = async (tags: string[]) =>
    (await call(jarvis, 'guest_configure', { vmid: 302, tags })).text
  assert.match(await setTags(['jarvis']), 'The tag critical protects')
  assert.match(await setTags(['critical']), 'marks environments')
  guest(jarvis, 302).tags = []
})

changes('a VM says what is pending; a revert restarts it only if needed', async ({ jarvis }) => {
  const g = guest(jarvis, 103)
  const { memory } = g
  const reboots = () => jarvis.writes.filter((write) => write.endsWith('103/status/reboot')).length
  const shrink = async (memoryMiB: number) => {
    const known = recorded(jarvis, 103).length
    const { text } = await callAllowed(jarvis, 'guest_configure', { vmid: 103, memoryMiB })
    assert.match(text, 'Pending until its next restart: memory.')
    await until(() => recorded(jarvis, 103).length > known)
    return recorded(jarvis, 103)[0]!.id
  }
  const revert = async (change: number) => {
    const { state, text } = await callAllowed(jarvis, 'change_revert', {
      vmid: 103,
      changes: [change],
    })
    assert.is(state, 'done', text)
    assert.is(g.memory, memory)
    await until(() => recorded(jarvis, 103)[0]!.id > change)
  }
  await revert(await shrink(256))
  assert.is(reboots(), 0)
  const change = await shrink(512)
  await callAllowed(jarvis, 'guest_reboot', { vmid: 103 })
  await revert(change)
  assert.is(reboots(), 2)
})

changes('an incident shows the change before it, and reverts it', async ({ jarvis }) => {
  const { incidents, runbooks, jobs, safety } = jarvis
  const g = guest(jarvis, 303)
  const { net0, cores } = configOf(g)
  applyConfig(g, { cores: '7' }, Math.random)
  jarvis.lab.scenarios.on('wrong-bridge', '303')
  const down = () => incidents.active().find(({ kind }) => kind === 'guest.crashed')
  await poll(jarvis, down)
  const { id } = down()!
  await until(() => recorded(jarvis, 303).length > 0)
  const path = `/incidents/${id}`
  const page = await pageOf(jarvis, path)
  assert.match(page, /Changes before it began.*net0: bridge=vmbr0 → bridge=vmbr9.*\/revert"/s)
  assert.match(await (await jarvis.get(path, 'view', 'text/plain')).text(), `cores: ${cores} → 7`)
  const [{ id: change }] = (await (await jarvis.get(path)).json()).changes
  assert.is((await jarvis.post(`${path}/revert`, { json: { change } })).status, 403)

  await jarvis.post(`${path}/repair`, { as: 'alice', form: {} })
  await poll(jarvis, () => runbooks.jobOf(id)?.state === 'failed')
  await poll(jarvis, () => /Next step: Revert the change of .*net0/.test(down()!.nextStep!))

  applyConfig(g, { cores: '5' }, Math.random)
  const revert = async () => {
    const form = { change: `${change}` }
    const { headers } = await jarvis.post(`${path}/revert`, { as: 'alice', form })
    assert.match(headers.get('location')!, /^\/(approvals\/\d+\/open|jobs\/\d+)$/)
    await until(() => runbooks.statusOf(id)?.is === 'approval')
  }
  await revert()
  // It takes the place of a repair that waits for its approval.
  await revert()
  const [approval, ...others] = safety.approvals.waiting()
  assert.equal(others, [])
  assert.match(JSON.stringify(approval!.plan), /It is started.*Not reverted: cores.*\+ net0/s)
  await allow(jarvis, approval!.id)
  const job = runbooks.jobOf(id)!
  await poll(jarvis, () => jobs.list({ target: 'guest/303' })[0]!.state !== 'running')
  assert.is((await jobs.ended(job.id)).state, 'done')
  assert.equal([configOf(g).net0, g.cores, down()], [net0, 5, undefined])
})

changes('an incident on a running guest reads its package log', async ({ jarvis }) => {
  const opened = { incident: 0, target: 'guest/302', text: '', severity: 'warn' } as const
  jarvis.bus.emit('incident.opened', opened)
  await until(() => recorded(jarvis, 302).some(({ kind }) => kind === 'packages'))
  assert.match(await pageOf(jarvis, '/guests/302'), 'tzdata 2025b-4 → 2025b-4+deb13u1')
})

changes('a disconnected card is connected again without a restart', async ({ jarvis }) => {
  const g = guest(jarvis, 302)
  const { net0 } = configOf(g)
  applyConfig(g, { net0: `${net0},link_down=1` }, Math.random)
  jarvis.bus.emit('incident.opened', {
    incident: 0,
    target: 'guest/302',
    text: '',
    severity: 'warn',
  })
  const found = () => recorded(jarvis, 302).find((c) => JSON.stringify(c).includes('link_down'))
  await until(() => found() !== undefined)
  assert.match(await pageOf(jarvis, '/guests/302'), 'net0: link_down=1 added')
  const [args, writes] = [{ vmid: 302, changes: [found()!.id] }, jarvis.writes.length]
  assert.is((await callAllowed(jarvis, 'change_revert', args)).state, 'done')
  assert.equal([configOf(g).net0, jarvis.writes.length], [net0, writes])
})

changes('without SSH it needs the role manage, with the privileges', async () => {
  const edit = { vmid: 303, cores: 3, grow: { disk: 'rootfs', toGiB: 100 } }
  const answerWith = async (manage?: 'manage' | 'root') => {
    const jarvis = await openTestJarvis({ manage: manage && ((lab) => lab.tokens[manage]) })
    const { text, error } = await callAllowed(jarvis, 'guest_configure', edit)
    await jarvis.close()
    return [text, error?.next, ...jarvis.writes].join('\n')
  }
  assert.match(await answerWith(), /Jarvis has neither.*setup --add manage$/s)
  assert.match(
    await answerWith('manage'),
    /VM.Config.CPU.*setup --add manage.*pveum acl modify.*ops@pve!manage/s,
  )
  assert.match(await answerWith('root'), /^Edit done.*PUT \S+303\/config\nPUT \S+303\/resize$/s)
})

changes('the privileges that the set-up gives the role manage are enough to edit', async () => {
  const jarvis = await openTestJarvis({ manage: (lab) => lab.tokens.manage })
  const privs = grantsOf('manage')[0]!.roles[0]!.privileges!.join()
  await callAsRoot(jarvis.lab.world, 'POST', '/access/roles', { roleid: 'Edit', privs })
  const to = { roles: 'Edit', users: 'ops@pve', tokens: jarvis.lab.tokens.manage.id }
  for (const path of ['/', '/vms'])
    await callAsRoot(jarvis.lab.world, 'PUT', '/access/acl', { path, ...to })
  const settings = { cores: 3, memoryMiB: 3000, onboot: false, tags: ['new'] }
  const edit = { vmid: 303, ...settings, grow: { disk: 'rootfs', toGiB: 100 } }
  const { state, text } = await callAllowed(jarvis, 'guest_configure', edit)
  await jarvis.close()
  assert.is(state, 'done', text)
})

changes.run()
