/** The revert of a Docker container's file in a VM, through the whole server. */

import * as assert from 'uvu/assert'
import { FILE_PASSWORD } from '../../../lab/world/files.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { connectTo, use } from '../../support/mcp.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { runJob } from '../../support/run-job.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('reverting a file in a VM', { hasFiles: true })

const PROMETHEUS = 'monitoring-prometheus-1'

/** Lets the time of the stage pass until the call has answered. */
const drive = async (stage, call) => {
  let hasAnswered = false
  void Promise.allSettled([call]).then(() => {
    hasAnswered = true
  })
  assert.ok(await stage.pass(minutes(2), () => hasAnswered))
  return call
}

const openMetrics = async () => {
  const { stage, alice, until } = await openChecked(open, ['metrics'], { marks: true })
  const step = () =>
    stage.incidents.problems().find(({ kind }) => kind === 'guest.docker-loop')?.step
  const approve = async (card) => assert.is((await approveIn(stage, alice, card)).status, 303)
  return { stage, until, step, approve }
}

test('an MCP client lists the edit behind a Docker loop, and its revert waits for a person', async () => {
  const { stage, step, until, approve } = await openMetrics()
  const { docker } = stage.world
  const files = Object.keys(stage.sites.home.changes.surveyOf('guest/103').files)
  for (const name of ['compose.yaml', '.env'])
    assert.ok(files.includes(`/opt/stacks/monitoring/${name}`))
  stage.scenarios.on('docker-loop', PROMETHEUS)
  await until(() => step()?.button?.runbook === 'take-back-change')
  const { secret } = stage.auth.tokens.create({
    name: 'agent',
    scope: 'admin',
    by: 'alice',
    byKind: 'person',
  })
  const { client } = await drive(
    stage,
    connectTo(stage.website().site, { authorization: `Bearer ${secret}` }),
  )
  const listed = await drive(stage, use(client, 'change_list', { vmid: 103 }))
  const { id } = listed.structuredContent.data.changes.find(({ kind }) => kind === 'files')
  const asked = await drive(stage, use(client, 'change_revert', { vmid: 103, changes: [id] }))
  await client.close()
  assert.not.match(JSON.stringify([listed, asked]), FILE_PASSWORD)
  assert.ok(docker.isCrashing(docker.find(PROMETHEUS)))
  await approve(asked.structuredContent.approval.id)
  await until(() => !step(), minutes(15))
  assert.not.ok(docker.isCrashing(docker.find(PROMETHEUS)))
})

test('a container without a check does not work while Docker calls it unhealthy', async () => {
  const { stage, step, until } = await openMetrics()
  const kuma = stage.world.docker.find('uptime-kuma')
  stage.scenarios.on('docker-loop', kuma.name)
  await until(() => step()?.button?.runbook === 'take-back-change', minutes(15))
  kuma.onStart = () => Object.assign(kuma, { health: 'unhealthy' })
  const changes = [stage.sites.home.changes.of('guest/103').find(({ kind }) => kind === 'files').id]
  const { code, text } = await runJob(stage, 'change_revert', { vmid: 103, changes })
  assert.equal([code, stage.world.docker.isCrashing(kuma)], ['unsure', false], text)
  assert.match(text, 'is unhealthy')
})

test('without a stored copy, the file of a VM comes from a booted copy of its tested backup', async () => {
  const { stage, step, until, approve } = await openMetrics()
  const { world, sites, tools, jobs, safety } = stage
  const call = async (tool, args) => {
    const { error, text } = await drive(
      stage,
      tools.call({ tool, args: { vmid: 103, ...args }, caller: person }),
    )
    assert.not.ok(error, text)
    for (const { id } of safety.approvals.waiting()) await approve(id)
    await stage.pass(seconds(5))
    await stage.pass(minutes(10), () => jobs.open().length === 0)
    assert.is(
      jobs.open().length,
      0,
      JSON.stringify(jobs.open().map(({ kind, steps }) => [kind, steps])),
    )
  }
  const [newest] = world.storages
    .flatMap(({ volumes }) => volumes.filter(({ vmid }) => vmid === 103))
    .sort((a, b) => b.at - a.at)
  newest.saved = structuredClone({ ...world.guest(103), readHostKey: undefined })
  newest.size = 2 ** 28
  const guests = world.guests.length
  await call('backup_test', { skip: ['metrics'] })
  const backup = jobs.list({ target: 'backup/103' })[0].input.backup.volid
  sites.home.changes.copies.setOn(false)
  stage.scenarios.on('docker-loop', PROMETHEUS)
  const edit = () => sites.home.changes.of('guest/103').find(({ kind }) => kind === 'files')
  await until(() => edit() && step())
  await call('change_revert', { changes: [edit().id], backup })
  assert.not.ok(
    world.docker.isCrashing(world.docker.find(PROMETHEUS)),
    jobs.list({ target: 'guest/103' })[0].text,
  )
  await until(() => !step() && world.guests.length === guests, minutes(15))
})

test.run()
