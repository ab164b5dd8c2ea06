/** A missing template is downloaded as a step of the build. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { findOffer } from '../../../../lib/workspaces/environments/build/download-template.ts'
import { alice, openEnvironments, settingsOf, succeed } from '../../../support/environments.ts'

type Opened = Awaited<ReturnType<typeof openEnvironments>>
const downloads = suite<{ t: Opened }>('downloads of templates')
downloads.before.each(async (context) => {
  context.t = await openEnvironments({})
})
downloads.after.each(({ t }) => t.close())

const FILE = 'ubuntu-24.04-standard_24.04-2_amd64.tar.zst'
const ubuntu = (name: string) => settingsOf(name, { platform: { template: 'ubuntu-24.04' } })
const allow = ({ lab }: Opened) =>
  lab.access.grant({
    ...{ path: '/storage/local', type: 'user', ugid: 'envs@pve' },
    ...{ roleid: 'PVEDatastoreAdmin', propagate: true },
  })

downloads('without the privilege, the plan names both ways', async ({ t }) => {
  const error = await t.environments.plan(ubuntu('box')).catch((thrown) => thrown)
  assert.match(error.message, 'no template ubuntu-24.04, and Jarvis may not download it')
  assert.match(error.next, `pveam download local ${FILE}`)
  assert.match(error.next, /acl modify \/storage\/local --users envs@pve .* JarvisTemplates/)
})

downloads('the plan shows the download, and only the first build needs it', async ({ t }) => {
  allow(t)
  const { calls } = await t.environments.plan(ubuntu('box'))
  assert.match(calls[0]!, `/aplinfo storage=local template=${FILE}`)
  const { steps } = await succeed(t, t.environments.create(ubuntu('box'), alice))
  assert.is(steps[1]!.text, `${FILE}, downloaded to local`)
  const other = settingsOf('other', { platform: { template: 'ubuntu-24.04', disk: 9 } })
  const { placement } = await t.environments.plan(other)
  assert.equal([placement.node, placement.download], [t.environments.named('box').node, undefined])
})

downloads('after a restart, the build waits for the download that runs', async ({ t }) => {
  allow(t)
  const { id } = t.environments.create(ubuntu('box'), alice)
  await new Promise<void>((resolve) =>
    t.jobs.onChange(() => void (t.jobs.log(id).text.includes('downloading') && resolve())),
  )
  Object.assign(t, await t.restart())
  await succeed(t, t.jobs.find(id)!)
  const tasks = await t.proxmox.cluster.tasks()
  assert.is(tasks.filter(({ type }) => type === 'download').length, 1)
})

downloads('the newest plain system for the processor of the node is chosen', async () => {
  const offers = [
    ['system', 'debian-12-standard_12.7-1_amd64.tar.zst'],
    ['system', 'debian-12-standard_12.12-1_amd64.tar.zst'],
    ['system', 'debian-12-standard_12.12-1_arm64.tar.zst'],
    ['turnkeylinux', 'debian-12-turnkey-wordpress_18.2-1_amd64.tar.gz'],
  ].map(([section, template]) => ({ section, template }))
  const on = (machine: string) => {
    const get = async () => ({ 'current-kernel': { machine } })
    return findOffer({ nodes: { aplinfo: async () => offers }, get } as never, 'pve', 'debian-12')
  }
  assert.is(await on('x86_64'), offers[1]!.template)
  assert.is(await on('aarch64'), offers[2]!.template)
})

downloads.run()
