/** `jarvis approvals`: readable for everybody on the host, decided by a person with a password. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { alice, bob } from '../support/cast.ts'
import { demoEnv, run, withFolder } from './driver.ts'
import { besideDemo, untilPolled } from './servers.ts'

const approvals = suite('jarvis approvals')

approvals('without a server, and with wrong arguments', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    assert.is((await run(['approvals'], { env })).code, 3)
    for (const words of [['approve'], ['approve', 'x'], ['grant', '1'], ['show', '0']])
      assert.is((await run(['approvals', ...words], { env, answers: [] })).code, 2)
  }),
)

approvals('approvals are listed, shown, refused and approved once, each with the password', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    await run(['user', 'add', alice.name], { env, piped: alice.password })
    await besideDemo(folder, async () => {
      await untilPolled(env)
      const ask = (...argv: string[]) => run(['tool', ...argv], { env })
      const say = (argv: string[], answers?: string[]) =>
        run(['approvals', ...argv], { env, ...(answers && { answers }) })

      const none = await say([])
      assert.is(none.code, 0, none.err)
      assert.match(none.out, 'No pending approvals.')
      assert.is((await ask('guest_shutdown', '--vmid=302')).code, 1)
      const waiting = await say(['list'])
      assert.is(waiting.code, 1)
      assert.match(waiting.out, /1 +Medium risk +Shut down 302 adguard +command line/)
      const json = JSON.parse((await say(['--json'])).out) as { waiting: { id: number }[] }
      assert.is(json.waiting[0]?.id, 1)
      const card = await say(['show', '1'])
      assert.match(card.out, 'Expected')
      assert.match(card.out, 'POST /nodes/pve/lxc/302/status/shutdown')
      assert.not.match(card.out, 'nonce')

      assert.is((await say(['approve', '1'])).code, 1, 'no terminal, no person')
      assert.is((await say(['approve', '1'], ['wrong'])).code, 1)
      const unsure = await say(['approve', '1'], [alice.password, 'no'])
      assert.is(unsure.code, 1)
      assert.match(unsure.err, 'Shut down 302 adguard')
      assert.match(unsure.err, 'still open')
      const done = await say(['approve', '1'], [alice.password, 'yes'])
      assert.is(done.code, 0, done.err)
      assert.match(done.out, '302 adguard is stopped')
      const twice = await say(['approve', '1'], [])
      assert.is(twice.code, 1)
      assert.match(twice.err, 'There is nothing left to decide')

      assert.is((await ask('guest_shutdown', '--vmid=300')).code, 1)
      const no = await say(['deny', '2'], [alice.password])
      assert.is(no.code, 0, no.err)
      assert.match(no.out, 'Denied.')

      // The plan changes while the person reads the card.
      await ask('guest_delete', '--vmid=100')
      const snapshot = async () => {
        assert.match(
          (await ask('guest_snapshot', '--vmid=100', '--name=precious')).out,
          'is waiting',
        )
        assert.match((await say(['approve', '4'], [alice.password, 'yes'])).out, 'Snapshot done')
      }
      const answers = ['100', 'no']
      const changed = await run(['approvals', 'approve', '3'], {
        env,
        answers: [alice.password],
        async ask() {
          if (answers.length === 2) await snapshot()
          return answers.shift()
        },
      })
      assert.match(changed.err, /The plan has changed since request 3\..*precious/s)
      assert.match(changed.err, 'still open')
    })
  }),
)

approvals('an agent with a shell on the host cannot make itself a login that approves', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    await run(['user', 'add', alice.name], { env, piped: alice.password })
    await besideDemo(folder, async (url) => {
      await untilPolled(env)
      assert.match((await run(['tool', 'guest_stop', '--vmid=302'], { env })).out, 'is waiting')
      const made = await run(['user', 'add', 'agentx'], { env, piped: bob.password })
      assert.is(made.code, 0)

      const send = (path: string, form: Record<string, string>, cookie = '') =>
        fetch(url + path, {
          method: 'POST',
          redirect: 'manual',
          headers: { accept: 'text/html', origin: url, cookie },
          body: new URLSearchParams(form),
        })
      const login = await send('/login', { name: 'agentx', password: bob.password })
      assert.is(login.status, 303)
      const cookie = login.headers.getSetCookie()[0]!.split(';')[0]
      assert.is((await send('/approvals/1/open', {}, cookie)).status, 403)
      const typed = ['approvals', 'approve', '1', '--account', 'agentx']
      const refused = await run(typed, { env, answers: [bob.password] })
      assert.is(refused.code, 1)
      assert.match(refused.err, 'not confirmed yet')
      const resumed = await run(['resume', 'agentx'], { env, answers: [bob.password] })
      assert.match(resumed.err, 'not confirmed yet')
    })
  }),
)

approvals('an action that cannot be undone needs a typed confirmation', () =>
  withFolder(async (folder) => {
    const env = demoEnv(folder)
    await run(['user', 'add', alice.name], { env, piped: alice.password })
    await besideDemo(folder, async () => {
      await untilPolled(env)
      const asked = await run(['tool', 'guest_delete', '--vmid=100'], { env })
      assert.match(asked.out, 'is waiting for approval', asked.err)
      const approve = (typed: string) =>
        run(['approvals', 'approve', '1'], { env, answers: [alice.password, typed] })
      const wrong = await approve('yes')
      assert.is(wrong.code, 1)
      assert.match(wrong.err, 'Type 100 to approve:')
      const right = await approve('100')
      assert.is(right.code, 0, right.err)
      assert.match(right.out, '100 Ubuntu-Desktop is deleted')
    })
  }),
)

approvals.run()
