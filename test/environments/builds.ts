/** Scripts, locks, restarts and speed, in containers that really boot. */

import { randomUUID } from 'node:crypto'
import * as assert from 'uvu/assert'
import { systemClock as clock, sleep } from '../../lib/base/clock.ts'
import type { Job } from '../../lib/base/job.ts'
import { findUse } from '../../lib/workspaces/environments/build/find-use.ts'
import { usableAddress } from '../../lib/workspaces/environments/build/first-login.ts'
import {
  type GuestScript,
  runScript,
} from '../../lib/workspaces/environments/build/guest-script.ts'
import { provisionSteps } from '../../lib/workspaces/environments/build/provision-scripts.ts'
import { hostNameOf } from '../../lib/workspaces/environments/build/services.ts'
import type { Environment } from '../../lib/workspaces/environments/build/store.ts'
import { templateSettingsOf } from '../../lib/workspaces/environments/build/template-steps.ts'
import { CACHE, noContainers } from '../support/containers.ts'
import { alice, openEnvironments, reach, settingsOf, succeed } from '../support/environments.ts'
import { suiteNeeding } from '../support/requirements.ts'

type Opened = Awaited<ReturnType<typeof openEnvironments>>
const long = suiteNeeding<{ t: Opened; box: Environment }>(
  'builds in real containers',
  noContainers(),
)
const file = {
  provision: {
    packages: ['less', 'patch'],
    files: [{ path: '/etc/app/settings', content: 'colour=blue\n' }],
    scripts: [{ name: 'count', run: 'sleep 1; echo once >>/opt/runs' }],
  },
}
const build = (t: Opened, name: string, more = {}) =>
  succeed(t, t.environments.create(settingsOf(name, { ...file, ...more }), alice))
const destroy = (t: Opened, name: string) =>
  succeed(t, t.environments.destroy(t.environments.named(name), alice))
const median = (values: number[]) => [...values].sort((a, b) => a - b)[values.length >> 1]!
const lasted = ({ startedAt, endedAt }: Job | Job['steps'][number]) =>
  (endedAt! - startedAt!) / 1000
/** Prints the time of the slowest job, and the median of each step. */
const printTimes = (what: string, jobs: Job[]) => {
  console.log(`\nCOUNT seconds for ${what}: ${Math.max(...jobs.map(lasted)).toFixed(1)}`)
  for (const [n, { name }] of jobs[0]!.steps.entries())
    console.log(`COUNT   ${name}: ${median(jobs.map((job) => lasted(job.steps[n]!))).toFixed(2)}`)
}
const seconds = async (work: () => Promise<unknown>) => {
  const began = performance.now()
  await work()
  return (performance.now() - began) / 1000
}

// Unlike in other tests, the tasks of the simulated cluster take their full time.
long.before(async (context) => {
  context.t = await openEnvironments({ realContainers: { cache: CACHE }, pace: 1 })
  printTimes('a first build', [await build(context.t, 'box')])
  context.box = context.t.environments.named('box')
})
long.after(({ t }) => t?.close())

const scriptOf = (text: string, more: Partial<GuestScript> = {}): GuestScript => ({
  ...{ name: 'trial', hash: randomUUID(), text, user: 'root', timeoutMs: 20_000 },
  ...more,
})
const follow = async ({ t, box }: { t: Opened; box: Environment }, script: GuestScript) => {
  let output = ''
  const code = await runScript(script, {
    ...{ shell: t.rootShell, host: hostNameOf(box), clock },
    signal: new AbortController().signal,
    onOutput(text) {
      output += text
    },
  })
  return { code, output }
}

const INVENTORY = `dpkg-query -W; cat /etc/passwd /etc/group
sudo find /etc /home /opt /usr/lib/systemd -printf '%p %m %u %l\\n' | sort
sudo find /etc /home /opt -type f ! -name 'ssh_host_*' ! -name 'host*' ! -name '*shadow*' -exec md5sum {} + | sort`

long(
  'a build that is killed in each step has the same packages, files, users and units',
  async (context) => {
    // Another size keeps it from being a clone.
    const job = context.t.environments.create(
      settingsOf('killed', { ...file, platform: { disk: 9 } }),
      alice,
    )
    for (const { name } of job.steps) {
      await reach(context.t, job.id, name)
      // Into the work of the step.
      await sleep(clock, 300)
      context.t = await context.t.restart()
    }
    const { t } = context
    await succeed(t, job)
    assert.is(await t.run('killed', 'cat /opt/runs /etc/app/settings'), 'once\ncolour=blue\n')
    assert.fixture(await t.run('killed', INVENTORY), await t.run('box', INVENTORY))
    await destroy(t, 'killed')
  },
)

long('a script that fails tells its exit code', async (context) => {
  const { code, output } = await follow(context, scriptOf('echo before\nexit 3'))
  assert.equal([code, output], [3, 'before\n'])
})

long('a script that hangs is ended with all that it started', async (context) => {
  const script = scriptOf('sleep 4711 & sleep 4711', { timeoutMs: 2000 })
  assert.is((await follow(context, script)).code, 124)
  assert.is(await context.t.run('box', 'pgrep -cxf "sleep 4711"'), '0\n')
})

long('a script that asks gets its answers, then the end of its input', async (context) => {
  const ask = 'read -r a; read -r b && echo "$a" "$b"; read -r c || echo none'
  const answered = await follow(context, scriptOf(ask, { answers: 'yes\nno' }))
  assert.is(answered.output, 'yes no\nnone\n')
})

long('a script that floods ends well, and fills no disk', async (context) => {
  const flood = 'head -c 60000000 /dev/zero | tr "\\0" x; echo; exit 0'
  const { code, output } = await follow(context, scriptOf(flood))
  assert.equal([code, output.length < 4_096_000], [0, true])
  assert.match(output, ' bytes of output are left out here]')
})

long('packages are installed as soon as another apt has ended', async (context) => {
  const lock = (file: string, seconds: number) =>
    `sudo setsid perl -e 'open F, ">>${file}"; fcntl(F, 6, $l = pack("s s x4 q q i x4", 1, 0, 0, 0, 0)) or die; sleep ${seconds}' >/dev/null 2>&1 &
     until grep -q ":$(stat -c %i ${file}) " /proc/locks; do sleep 0.1; done`
  await context.t.run(
    'box',
    `${lock('/var/lib/dpkg/lock-frontend', 4)}; ${lock('/var/lib/apt/lists/lock', 12)}`,
  )
  const [install] = provisionSteps(settingsOf('box', { provision: { packages: ['git'] } }))
  const { code, output } = await follow(context, install!.script(String, []))
  assert.is(code, 0, output)
  assert.is(output.match(/Waiting for another package manager/g)?.length, 2)
})

long('unpushed work and terminals are found', async ({ t, box }) => {
  const host = hostNameOf(box)
  const after = async (command: string) => {
    await t.run(
      'box',
      `export EMAIL=dev@example.org GIT_AUTHOR_NAME=dev GIT_COMMITTER_NAME=dev; ${command}`,
    )
    return (await findUse(t.rootShell, host)).unsaved
  }
  assert.equal(await after('git init --bare origin; git clone origin app; touch app/a'), [
    '/home/dev/app',
  ])
  assert.equal(await after('cd app; git add a; git commit -m a'), ['/home/dev/app'])
  assert.equal(await after('cd app; git push origin HEAD'), [])
  assert.equal(await after('cd app; echo b >a; git stash'), ['/home/dev/app'])
  assert.equal((await findUse(t.rootShell, host)).now, [])
  const terminal = await t.rootShell.pty(host, { cols: 80, rows: 24 })
  assert.match((await findUse(t.rootShell, host)).now.join(), 'terminal of root@pts/')
  terminal.close()
})

/** Clones the template, starts the clone, and logs in with OpenSSH. */
const buildByHand = async ({ proxmox, environments, canLogIn }: Opened) => {
  const { vmid, node } = environments.named('template')
  const template = { node: node!, kind: 'lxc' as const, vmid: vmid! }
  const made = { ...template, vmid: await proxmox.cluster.nextid() }
  await (await proxmox.guests.clone(template, { newid: made.vmid, pool: 'environments' })).outcome
  await (await proxmox.guests.start(made, { role: 'environments' })).outcome
  for (let tries = 0; tries < 600; tries++) {
    const address = usableAddress(await proxmox.guests.interfaces(made))
    if (address && (await canLogIn(address))) return
    await sleep(clock, 50)
  }
  assert.unreachable('no login')
}

long('a second build, beside cloning, booting and logging in by hand', async ({ t }) => {
  const settings = templateSettingsOf(settingsOf('template', file))
  await succeed(t, t.environments.create(settings, alice, { isTemplate: true }))
  const jobs: Job[] = []
  const byHand: number[] = []
  for (const name of ['one', 'two', 'three']) {
    jobs.push(await build(t, name))
    byHand.push(await seconds(() => buildByHand(t)))
  }
  printTimes('a second build', jobs)
  const [ours, hand] = [median(jobs.map(lasted)), median(byHand)]
  console.log(
    `COUNT second build / by hand: ${ours.toFixed(1)} s / ${hand.toFixed(1)} s = ${(ours / hand).toFixed(2)} (target 1.5)`,
  )
  const snapshot = median(jobs.map(({ steps }) => lasted(steps.at(-1)!)))
  console.log(
    `COUNT   without the snapshot, which is not taken by hand: ${((ours - snapshot) / hand).toFixed(2)}`,
  )
  const key = (name: string) => t.run(name, 'cat /etc/ssh/ssh_host_ed25519_key.pub')
  assert.is.not(await key('one'), await key('two'))
  assert.is(await t.run('one', 'cat /opt/runs'), 'once\n')
})

for (const [what, more] of Object.entries({
  clones: {},
  'first builds': { platform: { disk: 10 } },
}))
  long(`ten ${what} at once`, async ({ t }) => {
    const names = Array.from({ length: 10 }, (_, n) => `box-${n}`)
    printTimes(`ten ${what} at once`, await Promise.all(names.map((name) => build(t, name, more))))
    for (const name of names) assert.is(await t.run(name, 'hostname'), `${name}\n`)
    await Promise.all(names.map((name) => destroy(t, name)))
  })

long.run()
