/** What an owner types into the search, and the result that has to come first. */
import * as assert from 'uvu/assert'
import { addApplications } from '../../../lab/applications.ts'
import { paths } from '../../../lib/base/urls.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('queries of an owner')

const FIRST: [query: string, url: RegExp][] = [
  ['How do I restore a file?', /^\/help\/backups#single-files$/],
  ['email', /^\/settings\/alerts/],
  ['two-factor', /^\/settings(\/login|#second)/],
  ['undo a bad update', /^\/help\/versions$/],
  ['change password', /^\/settings#password/],
  ['add user', /^\/settings\/users/],
  ['restart paperless', /^\/apps\/103-paperless.*\/restart$/],
  ['restart 303', /^\/guests\/303\/reboot$/],
  ['dark mode', /^\/settings\/appearance/],
  ['api token', /^\/(settings|help\/api).*token/],
  ['disk is full', /^\/help\/full-disks/],
  ['snapshot homeassistant', /^\/guests\/303#actions/],
  ['forgot my password', /^\/help\/safety#forgotten-password/],
  ['telegram', /^\/(settings\/alerts|help\/alerts#.*telegram)/],
  ['quiet hours', /^\/settings\/alerts/],
  ['adgaurd', /^\/(guests\/302|apps\/302-[\w-]+)$/],
]

const openDemo = async () => {
  const { stage, alice } = await openChecked(open, [])
  addApplications(stage.world)
  for (const vmid of [103, 302, 303]) await stage.sites.home.insides.look(`guest/${vmid}`)
  const find = async (query: string, reader = alice) => {
    const headers = { accept: 'application/json' }
    return (await (await reader.ask(paths.search(query), { headers })).json()).results
  }
  return { stage, alice, find }
}

test('everyday words and questions find their page, setting or action first', async () => {
  const { find } = await openDemo()
  const missed: string[] = []
  for (const [query, url] of FIRST) {
    const [first] = await find(query)
    if (!url.test(first?.url)) missed.push(`${query}: ${first?.url}`)
  }
  assert.equal(missed, [])
})

test('a viewer gets no action and no setting of admins, also after an admin has searched', async () => {
  const { stage, find } = await openDemo()
  const viewer = await browserOf(stage, stage.website().site, 'vera', 'view')
  for (const query of ['restart paperless', 'snapshot 303', 'invite a user', 'smtp server']) {
    const isClosed = ({ kind, url }) =>
      kind === 'action' || /#actions|^\/settings\/(users|alerts)/.test(url)
    assert.ok((await find(query)).some(isClosed), query)
    assert.equal((await find(query, viewer)).filter(isClosed), [], query)
  }
})

test('a setting leads to its block', async () => {
  const { alice, find } = await openDemo()
  for (const query of ['change password', 'quiet hours', 'invite a user']) {
    const [page, id] = (await find(query))[0].url.split('#')
    assert.match(await alice.read(page), `id="${id}"`, query)
  }
})

test.run()
