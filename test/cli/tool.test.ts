/** `jarvis tool`: lists, explains, plans and runs tools; as a machine, or as a person with a password. */

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { alice } from '../support/cast.ts'
import { demoEnv, run, withFolder } from './driver.ts'
import { besideDemo, untilPolled } from './servers.ts'

const tool = suite('jarvis tool')

tool('without a server it lists and explains tools, and suggests the nearest name', async () => {
  const listed = await run(['tool'])
  assert.is(listed.code, 0)
  assert.match(listed.out, /^guest_start +operate +Start a guest$/m)
  const names = JSON.parse((await run(['tool', '--json'])).out).map((t: { name: string }) => t.name)
  assert.ok(names.includes('wake_node'))
  const help = await run(['tool', 'guest_start', '--help'])
  assert.match(help.out, /--vmid=NUMBER/)
  assert.match((await run(['tool', '--help'])).out, /--dry-run/)
  const wrong = async (...argv: string[]) => {
    const told = await run(['tool', ...argv])
    assert.is(told.code, 2, told.err)
    return told.err
  }
  assert.match(await wrong('start_vm'), 'Did you mean guest_start?')
  assert.match(await wrong('guest_start', '--vmd=303'), 'Did you mean --vmid?')
  assert.match(await wrong('guest_start', '--vmid', '303'), 'Join an option and its value')
})

tool('it plans, runs, is refused, waits for an approval; a password makes it a person', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    await run(['user', 'add', alice.name], { env, piped: alice.password })
    const none = await run(['tool', 'guest_start', '--vmid=303'], { env })
    assert.is(none.code, 3)
    await besideDemo(folder, async () => {
      // The first poll opens the connections, which can use up the time limit of a call.
      await untilPolled(env)
      const use = (...argv: string[]) => run(['tool', ...argv], { env })

      const plan = await use('guest_shutdown', '--vmid=303', '--dry-run')
      assert.is(plan.code, 0, plan.out + plan.err)
      assert.match(plan.out, /verdict +Low risk, run \(level\)/)
      assert.match(plan.out, /POST .*303.*shutdown/)
      const risky = await use('guest_shutdown', '--vmid=302', '--dry-run', '--json')
      assert.is(risky.code, 1)
      assert.equal(JSON.parse(risky.out).verdict.tier, 'RED')

      const planOf = (text: string) => {
        writeFileSync(join(folder, 'My Shop.yml'), Buffer.from(`\ufeff${text}`, 'utf16le'))
        return run(['environments', 'plan', 'My Shop.yml'], { env, cwd: folder })
      }
      const shop = await planOf('extends: base\nplatform: { memory: 3G }')
      assert.match(shop.out + shop.err, /^my-shop would be made on .*memory=3072/s)
      assert.match(
        (await planOf('extends: bse')).err,
        'line 1: extends: there is no file bse; did you',
      )
      mkdirSync(join(folder, 'lab/runbooks'))
      const steps = 'steps: [{ tool: guest_start, args: { vmid: 303 } }]'
      const runbook = `title: Start\nproblem: guest.stopped\nobject: guest/homeasistant\n${steps}`
      writeFileSync(join(folder, 'lab/runbooks/start.yaml'), runbook)
      writeFileSync(join(folder, 'lab/environments/my_blog.yaml'), '')
      const doctor = await run(['doctor'], { env })
      assert.match(doctor.out, 'there is no guest homeasistant; did you mean homeassistant?')
      assert.match(doctor.out, 'my_blog.yaml: the file: is not used; rename it')

      const done = await use('guest_shutdown', '--vmid=303', '--json')
      assert.is(done.code, 0, done.out + done.err)
      assert.is(JSON.parse(done.out).state, 'done')
      const again = await use('guest_shutdown', '--vmid=303')
      assert.is(again.code, 1)
      assert.match(again.err, /stopped/)
      const wrong = await use('guest_shutdown', '--vmid=adguard')
      assert.is(wrong.code, 2, wrong.err)
      assert.match(wrong.err, /vmid/)
      const { err } = await use('guest_update_schedule', '--hour=25')
      assert.match(err, 'day: missing. hour: expected at most 23. To see its arguments')
      const asked = await use('guest_shutdown', '--vmid=302')
      assert.is(asked.code, 1)
      assert.match(asked.out, /is waiting for approval\..*\nReview at \/approvals\/\d+/)

      const start = ['tool', 'guest_start', '--vmid=303', '--as-operator']
      assert.is((await run(start, { env })).code, 1, 'no terminal, no person')
      assert.is((await run(start, { env, answers: ['wrong'] })).code, 1)
      const byAlice = await run(start, { env, answers: [alice.password] })
      assert.is(byAlice.code, 0, byAlice.err)
      assert.match(byAlice.out, /303 homeassistant is running/)

      const auditLog = await run(
        ['tool', 'guest_start', '--vmid=303', '--as-operator', '--dry-run'],
        {
          env,
          answers: [alice.password],
        },
      )
      assert.match(auditLog.out, /Low risk, run \(consent\)/)
      assert.is(auditLog.code, 1, 'it runs already')
    })
  }),
)

tool.run()
