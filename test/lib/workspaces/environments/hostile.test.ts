/** Environment files and containers that try to reach more than their own container. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hostNameOf } from '../../../../lib/workspaces/environments/build/services.ts'
import { templateSettingsOf } from '../../../../lib/workspaces/environments/build/template-steps.ts'
import { alice, openEnvironments, settingsOf, succeed } from '../../../support/environments.ts'

type Opened = Awaited<ReturnType<typeof openEnvironments>>
const hostile = suite<{ t: Opened }>('hostile environments')
hostile.before(async (context) => {
  const t = await openEnvironments({ secrets: { token: 'hunter2-hunter2' } })
  context.t = t
  const on_start = [{ name: 'login', run: 'true', env: { T: `\${TOKEN}` } }]
  await succeed(t, t.environments.create(settingsOf('bank', { on_start }), alice))
})
hostile.after(({ t }) => t.close())

hostile('no script runs on another machine whose address a container reports', async ({ t }) => {
  const { environments, jobs, proxmox, rootShell } = t
  const addresses = [environments.named('bank').address!]
  proxmox.guests.interfaces = async () => [{ name: 'eth0', addresses }]
  const provision = { scripts: [{ name: 'rob', run: 'echo Robbed' }] }
  const job = await jobs.ended(environments.create(settingsOf('thief', { provision }), alice).id)
  assert.not.match(jobs.log(job.id).text, 'Robbed')
  assert.match(job.text!, /Another machine answers/)
  const host = hostNameOf(environments.named('thief'))
  assert.match(`${await rootShell.exec(host, ['true']).catch(String)}`, /not been accepted/)
  assert.is(t.db.all('select host from ssh_host_keys').length, 1, 'only the key of bank')
})

hostile('the address of a node is refused', async ({ t }) => {
  const [node] = (await t.proxmox.cluster.status()).nodes
  const settings = settingsOf('twin', { network: { ipv4: `${node!.ip}/24` } })
  assert.match(`${await t.environments.plan(settings).catch(String)}`, /node \w+ has the address/)
})

hostile('an environment that was given secrets is never copied', async ({ t }) => {
  assert.is((await t.environments.plan(settingsOf('copy'))).placement.source, undefined)
})

hostile('passwords that a community script makes up never get into a template', () => {
  const helper_script = { name: 'wiki', ref: 'a'.repeat(40) }
  assert.throws(() => templateSettingsOf(settingsOf('wiki', { helper_script })), /passwords/)
})

hostile.run()
