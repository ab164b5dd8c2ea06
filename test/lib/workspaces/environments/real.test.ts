/** One build in a container that really boots: apt, users, files and scripts are real. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { CACHE, noContainers } from '../../../support/containers.ts'
import { alice, explain, openEnvironments, settingsOf } from '../../../support/environments.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const real = suiteNeeding('environments in real containers', noContainers())

const web = settingsOf('web', {
  provision: {
    packages: ['less'],
    files: [{ path: '/etc/motd', content: 'Welcome to ${TOKEN}\n', secrets: true, mode: '0640' }],
    scripts: [
      {
        name: 'app',
        user: 'dev',
        run: 'mkdir -p ~/app && pwd && echo "token $T" && id -un',
        env: { T: '${TOKEN}' },
      },
    ],
  },
})

real('a file becomes a machine that people log in to, and nothing of it stays', async () => {
  const secrets = { token: 'hunter2-hunter2' }
  const t = await openEnvironments({ realContainers: { cache: CACHE }, secrets })
  try {
    const { environments, jobs, run } = t
    const started = performance.now()
    const settings = { ...web, closed_ports: { 3000: 'login' } }
    const job = await jobs.ended(environments.create(settings, alice).id)
    assert.is(job.state, 'done', `${explain(job)}\n${jobs.log(job.id).text.slice(-3000)}`)
    console.log(`COUNT seconds to build: ${((performance.now() - started) / 1000).toFixed(1)}`)
    for (const { name, startedAt, endedAt } of job.steps)
      console.log(`COUNT   ${name}: ${((endedAt! - startedAt!) / 1000).toFixed(1)}`)
    const log = jobs.log(job.id).text
    assert.match(
      log,
      /^\/home\/dev\ntoken \*\*\*\ndev$/m,
      'the script ran as dev, its secret is hidden',
    )

    assert.is(
      await run('web', 'whoami; sudo -n id -u; command -v less; command -v tmux'),
      'dev\n0\n/usr/bin/less\n/usr/bin/tmux\n',
    )
    assert.is(
      await run('web', 'sudo cat /etc/motd; stat -c %a /etc/motd'),
      'Welcome to hunter2-hunter2\n640\n',
    )
    assert.is(
      await run('web', 'sudo ls /var/lib/jarvis/steps/run-app'),
      'child\ndrained\nexit\nhash\nlast\noutput\npid\nwork\n',
    )

    // These containers have no systemd, which would load the rules at a boot.
    assert.match(await run('web', 'cat /etc/jarvis-ports.nft'), /tcp dport 3000 .*drop/)

    await run('web', 'echo mine >~/mine; sudo rm -r /etc/apt')
    const reset = await jobs.ended(environments.reset(environments.named('web'), alice).id)
    assert.is(reset.state, 'done', explain(reset))
    assert.is(await run('web', 'ls ~; ls -d /etc/apt'), 'app\n/etc/apt\n')

    const { vmid } = environments.named('web')
    const deletion = await jobs.ended(
      (await environments.destroy(environments.named('web'), alice)).id,
    )
    assert.is(deletion.state, 'done', explain(deletion))
    assert.is(t.lab.world.guest(vmid!), undefined)
  } finally {
    await t.close()
  }
  const disks = readdirSync(CACHE).filter((name) => name.startsWith(`disks.${process.pid}.`))
  assert.equal(disks, [], 'no disk is left')
  assert.not.match(readFileSync('/proc/mounts', 'utf8'), new RegExp(`disks\\.${process.pid}\\.`))
  assert.ok(existsSync(CACHE), 'the Debian system is kept')
})

real.run()
