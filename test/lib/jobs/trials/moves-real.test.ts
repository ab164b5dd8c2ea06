/** Moves folders back in a real shell: which services are stopped, what is refused, and what a refusal leaves. */
import * as assert from 'uvu/assert'
import { BASELINES_IN } from '../../../../lib/cluster/changes/baseline/types.ts'
import { baselineKind } from '../../../../lib/jobs/trials/baseline/kind.ts'
import { runTrials } from '../../../../lib/jobs/trials/job.ts'
import { locateFolder } from '../../../../lib/jobs/trials/kept.ts'
import { TRIAL_KINDS } from '../../../../lib/jobs/trials/kinds.ts'
import { CHANGE, RETURN, START } from '../../../../lib/jobs/trials/types.ts'
import { TAKE_BASELINE } from '../../../../lib/jobs/versions/baseline-script.ts'
import { openBaselineRoot } from '../../../support/baseline-root.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('moved folders', process.getuid?.() === 0 ? missing('dpkg') : 'root')

let root: ReturnType<typeof openBaselineRoot>
const sh = (script: string, ...args: string[]): string => root.sh(script, ...args)

/** A stopped container has a file in /tmp/off. The script /tmp/on-stop plays what it does until it has stopped. */
const DOCKER = `#!/bin/sh
for name; do :; done
case $* in
  stop*) echo "$*" >>/tmp/calls; [ -e "/tmp/off/$name" ] || { sh /tmp/on-stop && : >"/tmp/off/$name"; } ;;
  restart*) echo "$*" >>/tmp/calls; rm -f "/tmp/off/$name" ;;
  *Running*) [ -e "/tmp/off/$name" ] && echo false || echo true ;;
  *Status*) [ -e "/tmp/off/$name" ] && echo exited 0 || echo running 0
esac`
const onStop = (script: string): string => sh('echo "$1" >/tmp/on-stop', script)
const listStopped = (): string => sh('ls /tmp/off')

const [web, db, shop] = ['app/web', 'app/db', 'apple'].map((path) => ({
  kind: 'container',
  name: path.replace('app/', ''),
  volumes: [`/srv/${path}`],
}))
const files = { '/srv/app/db/wal': { bytes: 9 }, '/srv/app/db/base/a': { bytes: 9 } }
const site = {
  clock: { now: Date.now },
  changes: {
    surveyOf: () => ({ services: [web, db, shop] }),
    versions: { dataOf: () => ({ db: [{ hasServer: true, places: db.volumes, files }] }) },
  },
  insideOf: () => undefined,
  ssh: {
    async exec(_, [, , script, , ...args], { input } = {}) {
      if (!input) return { stdout: sh(script, ...args) }
      sh('printf %s "$1" >/tmp/input', input)
      return { stdout: sh(`exec </tmp/input\n${script}`, ...args) }
    },
  },
}
const run = {
  site,
  guest: { label: 'pve', ref: { kind: 'node', node: 'pve' } },
  folder: '/var/backups/jarvis-kept/job',
  findBackups: async () => [],
  changes: [],
}
const plan = (service, ...differences: string[]) =>
  baselineKind.plan({ ...run, service, differences })
const listRule = (work: Promise<unknown>) =>
  work.then(
    () => 'none',
    (error) => error.details.rule,
  )

/** Plans and keeps. The function that it returns runs the stages of the job that change something, and tells what is left. */
const prepareJob = async (service, ...differences: string[]) => {
  const { part, starts } = await plan(service, ...differences)
  // The tool adds the failing service to those that the kind starts.
  starts.push({ kind: service.kind, name: service.name, how: 'restart' })
  const input = { guest: run.guest, at: 0, parts: [{ kind: 'baseline', part }], starts }
  await baselineKind.keep({ ...run, folder: locateFolder(1, input) }, part)
  const trials = runTrials({ siteOf: () => site, work: { begin() {} } }, () => [input])
  const saved = {}
  const savedBy = (name: string) => saved[name]
  const step = {
    job: 1,
    signal: new AbortController().signal,
    savedBy,
    report() {},
    whyLapsed() {},
  }
  return async () => {
    for (const { name, run } of trials.steps(input))
      if ([CHANGE, START, RETURN].includes(name))
        await run({ ...step, save: (value) => Object.assign(saved, { [name]: value }) })
    const left = await trials.windUp({ job: { id: 1, steps: [] }, input, savedBy })
    return { fault: saved[CHANGE].fault, left }
  }
}
const UNDONE = { text: 'Jarvis has undone its change.', isAsBefore: true, isRolledBack: true }

test.before.each(() => {
  root = openBaselineRoot()
  sh('printf %s "$1" >/applets/docker; chmod 755 /applets/docker', DOCKER)
  sh(`umask 022; mkdir -p /tmp/off /srv/app/db/base /srv/app/web /etc/ssh; : >/tmp/on-stop
    for name in compose.yaml db/wal db/base/a db/base/b web/conf; do seq 50 >/srv/app/$name; done
    for name in hosts ssh/sshd_config ssh/moduli $(seq 40); do echo former >/etc/$name; done
    find /etc /srv -exec touch -hd '1 day ago' {} +`)
  sh(TAKE_BASELINE, 'take', '')
  // The name of a baseline is its time, which must lie before the damage.
  sh(`cd ${BASELINES_IN}; name=$(ls); mv "$name" $((name - 100))`)
})
test.after.each(() => root.close())

test('a container whose volume lies below the moved folder is stopped, and started afterwards', async () => {
  sh('mv /srv/app /srv/app.old; mkdir -p /srv/app/db /srv/app/web; echo fresh >/srv/app/db/wal')
  const { part, starts } = await plan(web, '/srv/app')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  assert.equal([listStopped(), starts.map(({ name }) => name)], ['db\nweb\n', ['web', 'db']])
})

test('a recorded change and a difference go back in one job and are undone, unless they overlap', async () => {
  sh('chmod 700 /srv/app/web /srv/app/db/base')
  const before = { type: 'folder', uid: 0, gid: 0, mode: '755' }
  const item = {
    path: '/srv/app/web',
    how: 'permissions',
    before,
    after: { ...before, mode: '700' },
  }
  const changes = [{ kind: 'files', items: [item], earliest: Date.now() }]
  const request = { ...run, changes, differences: ['/srv/app/db/base'] }
  const kinds = Object.keys(TRIAL_KINDS)
    .filter((name) => name === 'baseline' || name === 'permissions')
    .map((name) => TRIAL_KINDS[name])
  const parts = []
  for (const kind of kinds) parts.push((await kind.plan(request)).part)
  const modes = []
  for (const stage of ['keep', 'change', 'undo']) {
    for (const [at, kind] of kinds.entries()) await kind[stage](run, parts[at])
    modes.push(sh('echo $(stat -c %a /srv/app/web /srv/app/db/base)'))
  }
  assert.equal(modes, ['700 700\n', '755 755\n', '700 700\n'])
  const edit = { ...item, path: '/srv/app/db/base/app.conf', how: 'edited', before: undefined }
  const edits = [{ ...changes[0], items: [edit] }]
  assert.is(await listRule(baselineKind.plan({ ...request, changes: edits })), 'none')
  sh('chmod 600 /srv/app/db/base/*')
  assert.is(await listRule(baselineKind.plan({ ...request, changes: edits })), 'kind')
  sh('mv /srv/app /srv/app.old')
  assert.is(await listRule(baselineKind.plan({ ...request, differences: ['/srv/app'] })), 'kind')
})

test('nothing is moved while a container runs on after its stop', async () => {
  sh('mv /srv/app /srv/app.old')
  const { part } = await plan(web, '/srv/app')
  await baselineKind.keep(run, part)
  onStop('false')
  assert.is(await listRule(baselineKind.change(run, part)), 'not-stopped')
  assert.is(sh('ls /srv'), 'app.old\n')
})

const WRITE = 'mkdir -p /srv/app/db/base; echo committed >/srv/app/db/base/a'

test('what a database writes until it has stopped is not set aside, and the database runs again', async () => {
  sh('mv /srv/app/db/base /srv/app/db/base.old')
  const runJob = await prepareJob(db, '/srv/app/db/base')
  onStop(WRITE)
  const { fault, left } = await runJob()
  assert.match(fault, 'The database has written to a new /srv/app/db/base')
  assert.equal([sh('cat /srv/app/db/base/a'), listStopped(), left], ['committed\n', '', UNDONE])
})

test('a refusal before the stop neither stops nor restarts a service', async () => {
  sh('mv /srv/app/db/base /srv/app/db/base.old')
  const runJob = await prepareJob(db, '/srv/app/db/base')
  sh(WRITE)
  assert.equal([(await runJob()).left, sh('cat /tmp/calls')], [UNDONE, ''])
})

test('an undo whose other place is taken stops no service', async () => {
  sh('mv /srv/app /srv/app.old')
  const { part } = await plan(web, '/srv/app')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  sh('rm /tmp/off/*; mkdir /srv/app.old')
  assert.equal([await listRule(baselineKind.undo(run, part)), listStopped()], ['changed', ''])
})

test("no new file is replaced when a node's /etc goes back, whatever its name", async () => {
  sh('mv /etc /etc.old')
  const { part } = await plan(undefined, '/etc')
  await baselineKind.keep(run, part)
  for (const name of ['ssh/ssh_host_ed25519_key', 'hosts', 'wireguard/wg0.conf', 'hosts\n']) {
    sh('rm -rf /etc; mkdir -p /etc/ssh /etc/wireguard; echo new >"/etc/$1"', name)
    assert.is(await listRule(baselineKind.change(run, part)), 'own-file', name)
  }
  sh('echo new >/etc/ssh/ssh_host_ed25519_key')
  assert.is(await listRule(plan(undefined, '/etc')), 'own-file')
})

test("a file that is written during the stop keeps a node's /etc away too", async () => {
  sh('mv /etc /etc.old')
  const runJob = await prepareJob(web, '/etc')
  onStop('mkdir /etc; echo new >/etc/hosts')
  assert.match((await runJob()).fault, '/etc/hosts has been made again')
  assert.is(sh('cat /etc/hosts'), 'new\n')
})

test('empty folders and copies of the former files do not keep /etc away, but a mount does', async () => {
  sh('ln -s /proc/mounts /etc/mtab; mv /etc /etc.old; mkdir -p /etc/pve /etc/network/interfaces.d')
  sh('cp -P /etc.old/hosts /etc.old/mtab /etc')
  const { part } = await plan(undefined, '/etc')
  await baselineKind.keep(run, part)
  const exec = (host, [shell, flag, script, ...rest]) =>
    site.ssh.exec(host, [shell, flag, `mount -t tmpfs none /etc/pve\n${script}`, ...rest])
  const mounted = { ...run, site: { ...site, ssh: { exec } } }
  assert.is(await listRule(baselineKind.change(mounted, part)), 'own-file')
  await baselineKind.change(run, part)
  assert.is(sh('cat /etc/ssh/sshd_config'), 'former\n')
})

test("a node's folder that could not go back is not said to stay, and its services run again", async () => {
  sh('mv /etc /etc.old')
  const runJob = await prepareJob(web, '/etc')
  onStop('mkdir /etc; echo new >/etc/hosts')
  assert.equal([(await runJob()).left, listStopped()], [UNDONE, ''])
})

test("a node's folder that is back stays if another move fails, and the services run again", async () => {
  sh('mv /etc /etc.old; mv /srv/app /srv/app.old')
  const runJob = await prepareJob(web, '/etc', '/srv/app')
  onStop('[ -L /srv ] || { mv /srv /opt/srv; ln -s /opt/srv /srv; }')
  sh('mkdir -p /opt')
  const { fault, left } = await runJob()
  assert.match(fault, 'A link has taken the place')
  assert.match(left.text, 'may be partly in place')
  assert.equal([sh('cat /etc/hosts'), listStopped()], ['former\n', ''])
})

test('Jarvis refuses a move for which he would have to stop himself', async () => {
  const own = {
    name: 'jarvis-jarvis-1',
    image: { tag: 'jarvis-jarvis' },
    traits: { project: 'jarvis' },
  }
  const surveyOf = () => ({
    services: [web, { ...own, kind: 'container', volumes: ['/srv/app/own'] }],
  })
  const here = { ...site, runsIn: () => true, changes: { ...site.changes, surveyOf } }
  sh('mv /srv/app /srv/app.old')
  const planned = baselineKind.plan({ ...run, site: here, service: web, differences: ['/srv/app'] })
  assert.is(await listRule(planned), 'own-container')
})

test.run()
