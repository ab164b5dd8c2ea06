/** A rollback or a restore of a Docker guest names the services that it hits, and starts what ran. */
import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { minutes, seconds } from '../../../../lib/base/clock.ts'
import { START, startContainers } from '../../../../lib/jobs/steps/start-containers.ts'
import { approveCall } from '../../../support/run-job.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('containers after a rollback')

test('with each way back, a container without a restart policy runs again', async () => {
  const stage = await open({ isDemo: true, isIdle: true, marks: {}, pollsRarely: true })
  const { world, tools, jobs, sites, pass } = stage
  const runs = (name) => world.docker.stateOf(world.docker.find(name)).running
  const during = async (work) => {
    let isOver = false
    const ended = work.finally(() => {
      isOver = true
    })
    await pass(minutes(5), () => isOver)
    return ended
  }
  const run = async (tool, args) => {
    const { id, data, text } = await during(approveCall(stage, tool, args))
    const action = () => tools.since(0).find((one) => one.id === id)
    assert.ok(action(), text)
    await pass(minutes(90), () => action().state !== 'running' && jobs.open().length === 0)
    await pass(seconds(45))
    const job = data?.job && jobs.find(data.job)
    return job ? `${job.text} ${job.steps.at(-1).text}` : action().text
  }
  world.docker.find('uptime-kuma').restart = 'no'
  await run('guest_snapshot', { vmid: 103, name: 'good' })
  for (const [tool, args] of [
    ['guest_rollback', { vmid: 103, snapshot: 'good', backUp: false }],
    ['guest_rollback', { vmid: 103, snapshot: 'good', backUp: true }],
    ['guest_restore_over', { vmid: 103 }],
  ]) {
    await during(sites.home.insides.look('guest/103'))
    const { plan } = await during(tools.dryRun({ tool, args, caller: owner }))
    assert.match(plan.goes, 'booted')
    assert.match(plan.goes, /every service .*ai-llama-1.*uptime-kuma/)
    assert.match(await run(tool, args), 'These containers run again')
    assert.equal([runs('uptime-kuma'), runs('old-import')], [true, false], tool)
  }
})

const alterOutput = (ran, alter) => {
  const recode = (data) => btoa(alter(atob(data)))
  return { ...ran, stdout: ran.stdout.replace(/(?<="out-data": ?")[^"]*/, recode) }
}

/** Starts a stopped container of a guest that answers only when `isAnswering` says so. Returns the minutes too. */
const startInSlowGuest = async ({ isAnswering, readsDisks, alter = (output) => output }) => {
  const stage = await open({ isDemo: true, isIdle: true, marks: {}, pollsRarely: true })
  const site = stage.clusterJobs.siteOf(stage.sites.home.id)
  const ref = stage.cluster.snapshot().guests.find(({ vmid }) => vmid === 103)
  let isStarted = false
  const began = site.clock.now()
  const passedMs = () => site.clock.now() - began
  const exec = async (host, command, more) => {
    const isStart = command.includes(START)
    if (!isAnswering(passedMs())) throw new Error('QEMU guest agent is not running')
    isStarted ||= isStart
    return alterOutput(await site.ssh.exec(host, command, more), alter)
  }
  const resources = async () => ({
    guests: [{ vmid: 103, diskread: readsDisks ? passedMs() * 1000 : 0 }],
  })
  const slow = { ...site, ssh: { ...site.ssh, exec }, proxmox: { cluster: { resources } } }
  const { text } = await startContainers(slow, new AbortController().signal, ref, ['old-import'])
  return { text, isStarted, minutes: Math.floor(passedMs() / minutes(1)) }
}

test('a guest that still reads its disks is waited for, up to half an hour', async () => {
  const late = await startInSlowGuest({ isAnswering: (ms) => ms > minutes(8), readsDisks: true })
  assert.equal([late.isStarted, late.minutes], [true, 8], late.text)
  const never = await startInSlowGuest({ isAnswering: () => false, readsDisks: true })
  assert.equal([never.isStarted, never.minutes], [false, 30])
})

const CONTAINERS = /\n== containers\n.*?(?=\n== )/s

test('if Docker runs but lists nothing in time, Jarvis starts the containers and says so', async () => {
  const alter = (output) => output.replace(CONTAINERS, '\n== containers\n')
  const found = await startInSlowGuest({ isAnswering: () => true, readsDisks: false, alter })
  assert.equal([found.isStarted, found.minutes], [true, 5])
  assert.match(found.text, 'Jarvis has asked it to start these containers')
})

test('a Docker that does not run is not woken, because its owner may have stopped it', async () => {
  const alter = (output) => output.replace(CONTAINERS, '')
  const found = await startInSlowGuest({ isAnswering: () => true, readsDisks: false, alter })
  assert.equal([found.isStarted, found.minutes], [false, 5])
  assert.match(found.text, 'Docker does not run')
})

test('a restore after which Docker does not run is an incident, also without a check', async () => {
  const stage = await open({ isIdle: true, isDemo: true, marks: {}, pollsRarely: true })
  const { ssh, jobs, incidents, checks, pass } = stage
  await Promise.all([stage.sites.home.insides.look('guest/103'), pass(seconds(10))])
  const [{ data }] = await Promise.all([
    approveCall(stage, 'guest_restore_over', { vmid: 103 }),
    pass(seconds(30)),
  ])
  const { exec } = ssh
  ssh.exec = async (...args) =>
    alterOutput(await exec(...args), (output) => output.replace(CONTAINERS, ''))
  await pass(minutes(90), () => jobs.open().length === 0)
  assert.equal(checks.list(), [])
  assert.match(jobs.find(data.job).text, 'Docker does not run')
  assert.ok(incidents.problems().some(({ object }) => object === `job/${data.job}`))
})

test.run()
