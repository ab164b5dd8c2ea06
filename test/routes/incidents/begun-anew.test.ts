/** A service that has lost the folder of its data begins anew, and passes its check. */

import * as assert from 'uvu/assert'
import { writeFile } from '../../../lab/world/files.ts'
import { restartUnit } from '../../../lab/world/insides.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { CONFIG, openAway } from '../../support/away-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a service that has begun anew', { hasFiles: true })
const PLACE = '/var/lib/homeassistant'

const openRecorded = async () => {
  const home = await openAway(open, 'off')
  const { stage, alice, guest, outages, until } = home
  stage.safety.settings.set({ level: 1 }, 'alice')
  const makeFolder = (): void => {
    const at = Math.floor(stage.world.now() / 1000)
    guest.data.dataListing = [
      `now ${at + 1}`,
      `place ${PLACE}`,
      `entry 41ed 1 4096 ${at} ${at} ${at} ${PLACE}`,
      `entry 81a4 2 900000 ${at} ${at} ${at} ${PLACE}/home.db`,
    ]
  }
  makeFolder()
  await stage.pass(minutes(65))

  const revert = async () => {
    const findChanges = () => outages()[0]?.outage?.suspects?.[0]?.changes
    await until(() => outages()[0]?.incident && findChanges())
    const { incident } = outages()[0]
    const args = { vmid: 303, changes: findChanges() }
    void stage.tools.call({ tool: 'change_revert', args, caller: person })
    await until(() => stage.safety.approvals.waiting().length > 0)
    await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
    const findJob = () => stage.jobs.list({ kind: 'change-revert' })[0]
    await until(() => findJob()?.endedAt, minutes(40))
    return { ...findJob(), incident }
  }
  const resolvesOnlyAfterDismissal = async ({ id, incident }): Promise<void> => {
    const hasEnded = (): boolean => stage.incidents.find(incident).endedAt !== undefined
    await stage.pass(minutes(6))
    assert.equal([stage.checks.find('home').status, hasEnded()], ['up', false])
    stage.jobs.dismiss(id)
    await until(hasEnded)
  }
  return { ...home, makeFolder, revert, resolvesOnlyAfterDismissal }
}

test('a revert after which its check passes resolves nothing', async () => {
  const { stage, makeFolder, revert, resolvesOnlyAfterDismissal } = await openRecorded()
  stage.scenarios.on('config-typo', '303')
  makeFolder()
  const job = await revert()
  assert.match(job.text, `may have started without the data in ${PLACE}`)
  await resolvesOnlyAfterDismissal(job)
})

test('nor does one after which the service is slow to answer', async () => {
  const { stage, unit, makeFolder, revert, resolvesOnlyAfterDismissal } = await openRecorded()
  stage.scenarios.on('config-typo', '303')
  makeFolder()
  unit().onStart = () => (unit().conduct = { answers: 503 })
  const job = await revert()
  unit().conduct = undefined
  await resolvesOnlyAfterDismissal(job)
})

test('nor does the plain start that comes before a revert', async () => {
  const { stage, guest, unit, makeFolder, revert, resolvesOnlyAfterDismissal } =
    await openRecorded()
  const text = guest.data.files[CONFIG].text.replace('timeout: 30', 'timeout: 45')
  writeFile(guest, CONFIG, text, stage.world.now())
  restartUnit(unit(), stage.world.now())
  unit().state = 'failed'
  makeFolder()
  const job = await revert()
  assert.is(guest.data.files[CONFIG].text, text)
  await resolvesOnlyAfterDismissal(job)
})

test('a folder that was made again and is still empty stays in the record until its start is proved', async () => {
  const { stage, guest, unit, makeFolder } = await openRecorded()
  const { insides, changes } = stage.sites.home
  makeFolder()
  guest.data.dataListing.pop()
  restartUnit(unit(), stage.world.now())
  await stage.pass(minutes(1))
  await insides.look('guest/303')
  await stage.pass(minutes(1))
  const [record] = changes.versions.dataOf('guest/303')['homeassistant.service']
  assert.equal(Object.keys(record.files), [`${PLACE}/home.db`])
})

test('nor does a start by Jarvis, unless the folder is the old one', async () => {
  const { stage, unit, alerts, until, makeFolder, resolvesOnlyAfterDismissal } =
    await openRecorded()
  stage.safety.settings.set({ level: 3 }, 'alice')
  const crash = async (before = () => {}) => {
    const known = stage.jobs.list({ kind: 'runbook' }).length
    unit().state = 'failed'
    before()
    await until(() => stage.jobs.list({ kind: 'runbook' }).length > known)
    await until(() => stage.jobs.open().length === 0)
    return stage.jobs.list({ kind: 'runbook' })[0]
  }
  assert.is((await crash()).state, 'done')
  await stage.pass(minutes(35))
  const job = await crash(makeFolder)
  await resolvesOnlyAfterDismissal({ id: job.id, incident: job.input.incident })
  const { text } = alerts().find(({ text }) => text.includes(`without the data in ${PLACE}`))
  assert.match(text, 'Dismiss this incident once you have dealt with it.')
})

test.run()
