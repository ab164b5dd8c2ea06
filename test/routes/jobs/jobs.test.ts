/** The pages of jobs, and what a person can do with one. */
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { AppError } from '../../../lib/base/errors.ts'
import { defineJob } from '../../../lib/jobs/types.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const alice = { name: 'alice', kind: 'person', from: 'web', scope: 'admin' } as const

/** A repair of Home Assistant whose second step fails until a person has put in the cable. */
const repairOf = (world: { hasCable: boolean }) =>
  defineJob<{ vmid: number }>({
    kind: 'test.repair',
    target: ({ vmid }) => `guest/${vmid}`,
    title: ({ vmid }) => `Repair ${vmid}`,
    steps: () => [
      { name: 'Look at the guest', run: async ({ log }) => log('A <b>bold</b> greeting') },
      {
        name: 'Reach the disk',
        canSkip: true,
        async run() {
          if (!world.hasCable) throw new AppError('failed', 'The cable is out.')
          return 'reached'
        },
      },
      { name: 'Start the guest', run: async () => 'started' },
    ],
  })

const pages = suite<{ jarvis: TestJarvis; world: { hasCable: boolean }; id: number }>(
  'pages of jobs',
)
pages.before.each(async (t) => {
  t.jarvis = await openTestJarvis()
  t.world = { hasCable: false }
  const repair = repairOf(t.world)
  t.jarvis.jobs.register(repair)
  t.id = t.jarvis.jobs.start(repair, { vmid: 303 }, alice).id
  await t.jarvis.jobs.ended(t.id)
})
pages.after.each(({ jarvis }) => jarvis.close())

const textOf = async (answer: Promise<Response>) => (await answer).text()

pages('the list and the job answer as page, text and JSON', async ({ jarvis, id }) => {
  for (const path of ['/activity?show=jobs', `/jobs/${id}`]) {
    assert.match(await textOf(jarvis.get(path, 'alice', 'text/html')), 'Repair 303')
    assert.match(await textOf(jarvis.get(path, 'view', 'text/plain')), 'The cable is out.')
    assert.match(await textOf(jarvis.get(path)), '"state": "failed"')
  }
  assert.match(await textOf(jarvis.get(`/jobs/${id}.txt`)), 'Reach the disk: The cable is out.')
  assert.match(await textOf(jarvis.get(`/jobs/${id}`, 'alice', 'text/html')), '&lt;b&gt;bold')
  assert.is((await jarvis.get('/jobs/99999')).status, 404)
})

pages('the step in which a job was cancelled has not failed', async ({ jarvis }) => {
  let hasBegun = false
  const endless = defineJob<object>({
    kind: 'test.endless',
    target: () => 'guest/302',
    title: () => 'Build',
    steps: () => [
      {
        name: 'Wait',
        async run({ signal }) {
          hasBegun = true
          await once(signal, 'abort')
          throw signal.reason
        },
      },
    ],
  })
  jarvis.jobs.register(endless)
  const { id } = jarvis.jobs.start(endless, {}, alice)
  await until(() => hasBegun)
  jarvis.jobs.cancel(id, alice)
  await jarvis.jobs.ended(id)
  assert.match(await textOf(jarvis.get(`/jobs/${id}.txt`)), /cancelled +Wait/)
  const page = await textOf(jarvis.get(`/jobs/${id}`, 'alice', 'text/html'))
  assert.not.match(/<ol class="job-steps">.*?<\/ol>/s.exec(page)![0], 'failed')
  assert.is((await (await jarvis.get(`/jobs/${id}`)).json()).steps[0].state, 'failed', 'in the API')
})

pages(
  'the page of a long log shows its beginning, its end, and what is left out',
  async ({ jarvis }) => {
    const long = defineJob<object>({
      kind: 'test.long',
      target: () => 'guest/302',
      title: () => 'Build',
      steps: () => [
        { name: 'Build', run: async ({ log }) => log(`FIRST\n${'line\n'.repeat(20_000)}REASON`) },
      ],
    })
    jarvis.jobs.register(long)
    const { id } = jarvis.jobs.start(long, {}, alice)
    await jarvis.jobs.ended(id)
    const page = await textOf(jarvis.get(`/jobs/${id}`, 'alice', 'text/html'))
    assert.match(page, /FIRST\n.*\[360\d\d characters of the log are left out here\].*REASON/s)
  },
)

pages(
  'a person tries the failed step again, and the job goes on',
  async ({ jarvis, id, world }) => {
    world.hasCable = true
    assert.is((await jarvis.post(`/jobs/${id}/retry`, { as: 'alice', form: {} })).status, 303)
    const job = await jarvis.jobs.ended(id)
    assert.equal(
      job.steps.map((s) => [s.state, s.attempt]),
      [
        ['done', 1],
        ['done', 2],
        ['done', 1],
      ],
    )
    assert.is((await jarvis.post(`/jobs/${id}/retry`, { as: 'alice', form: {} })).status, 409)
  },
)

pages('a person skips the failed step', async ({ jarvis, id }) => {
  assert.is((await jarvis.post(`/jobs/${id}/skip`, { as: 'alice', form: {} })).status, 303)
  const job = await jarvis.jobs.ended(id)
  assert.is(job.state, 'done')
  assert.is(job.steps[1]?.text, 'skipped by alice')
})

pages('machines cannot decide about a job, and viewers see no buttons', async ({ jarvis, id }) => {
  assert.is((await jarvis.post(`/jobs/${id}/retry`, { as: 'admin', json: {} })).status, 403)
  assert.match(await textOf(jarvis.get(`/jobs/${id}`, 'alice', 'text/html')), 'data-job-action')
  assert.not.match(await textOf(jarvis.get(`/jobs/${id}`, 'view', 'text/html')), 'data-job-action')
})

pages('the log arrives as it grows', async ({ jarvis, id }) => {
  const stream = await jarvis.get(`/jobs/${id}/live`, 'operate', 'text/plain')
  const reader = stream.body!.getReader()
  const { value } = await reader.read()
  assert.match(new TextDecoder().decode(value), '== Look at the guest')
  await reader.cancel()
})

pages.run()
