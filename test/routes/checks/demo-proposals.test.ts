/** A new owner accepts all checks that the demo proposes. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { proposalsOf } from '../../../routes/checks/checks.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the proposed checks of the demo', {
  hasApplications: true,
  hasFiles: true,
})

test('they pass, and that of a site fails without its application', async () => {
  const { stage, alice } = await openChecked(open, [], { level: 1 })
  await stage.sites.home.insides.look('guest/103')
  await stage.pass(minutes(6))
  await alice.read(paths.services())
  const sites = proposalsOf(stage).filter(({ name }) => name.endsWith('.home.arpa'))
  assert.is(sites.length, 3)
  for (const { id } of sites) await alice.post(paths.checkProposals(), { id })
  const listAnswers = () =>
    Promise.all(
      sites.map(async ({ name }) => {
        await stage.checks.runNow(name)
        return stage.checks.find(name).last.status
      }),
    )
  assert.equal(await listAnswers(), [200, 200, 200])
  stage.world.docker.containers.find(({ name }) => name.includes('vaultwarden')).ports = []
  assert.equal(await listAnswers(), [200, 200, 502])
})

test.run()
