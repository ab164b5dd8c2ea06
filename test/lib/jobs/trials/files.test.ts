/** The kinds for files, permissions and lock files, whose scripts really run in a temporary folder. */

import { execSync, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { lstatSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { createFileCopies } from '../../../../lib/cluster/changes/copies.ts'
import { compareSurveys } from '../../../../lib/cluster/changes/services/compare.ts'
import { resolveFile } from '../../../../lib/jobs/trials/edits/read.ts'
import { requireAsSet } from '../../../../lib/jobs/trials/files/permissions.ts'
import { TRIAL_KINDS } from '../../../../lib/jobs/trials/kinds.ts'
import { loneStep } from '../../../support/job-step.ts'
import { createLocalShell } from '../../../support/local-shell.ts'
import { suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('reverts of files', process.getuid() === 0 ? undefined : 'it needs root')

const VOLID = 'local:backup/vzdump-lxc-100.tar.gz'
const SETUP = `mkdir -p shop/conf.d shop/data/base/1 shop/data/certs; cd shop
echo 'password Quince7' >shop.conf; chown 7:8 shop.conf; chmod 640 shop.conf
echo blue >conf.d/theme.conf; ln -s conf.d/theme.conf enabled
touch data/base/1/'a table' data/certs/ca; ln -s /nowhere data/base/link
chown -hR 7:8 data; chmod -R go= data; chown -R 0:0 data/certs`

const recordFiles = ({ sh, copies, image }) => {
  const files = {}
  for (const path of sh('find "$PWD" -maxdepth 2').split('\n')) {
    const stat = lstatSync(path)
    const { uid, gid, mode } = stat
    files[path] = { type: 'folder', uid, gid, mode: (mode & 0o7777).toString(8) }
    if (stat.isDirectory()) continue
    const content = stat.isFile() ? readFileSync(path) : readlinkSync(path, 'buffer')
    const id = copies.identify(createHash('sha256').update(content).digest('hex'))
    copies.keep(id, content)
    Object.assign(files[path], { type: stat.isFile() ? 'file' : 'link', id, stamp: id })
  }
  const roots = [{ path: sh('pwd') }]
  return { at: Date.now(), files, services: [{ name: 'shop.service', roots, versions: {}, image }] }
}

test.before.each((t) => {
  t.shell = createLocalShell()
  const { home } = t.shell
  execSync(SETUP, { cwd: home })
  t.sh = (line) => String(execSync(line, { cwd: join(home, 'shop'), stdio: 'pipe' })).trim()
  t.tree = () => t.sh("find . -printf '%p %y %U %G %m %l\\n' -type f -exec cksum {} + | sort")
  t.copies = createFileCopies(home)
  t.copies.setOn(true)
  t.tests = []
  let survey = recordFiles(t)
  const exec = (_, words, options) => {
    const path = `PATH=${home}/.local/bin:/usr/bin`
    return t.shell.exec('', ['env', path, ...words.slice(words.indexOf('sh'))], options)
  }
  const site = {
    clock: Date,
    runsIn: () => false,
    bindsOf: () => [],
    insideOf: () => undefined,
    ssh: { exec },
    changes: { copies: t.copies, surveyOf: () => survey },
    proxmox: { nodes: { storageContent: async () => [{ volid: VOLID, size: 1e9 }] } },
  }
  const guest = { label: '100 shop', ref: { kind: 'lxc', node: 'pve', vmid: 100 }, mark: {} }
  const services = { tests: { of: () => t.tests } }
  const run = { services, site, guest, step: loneStep(), folder: join(home, 'kept/job') }
  /** Runs the commands, and returns the changes that they have made. */
  t.record = (commands) => {
    const before = recordFiles(t)
    t.sh(commands)
    survey = recordFiles(t)
    const always = () => true
    return compareSurveys({
      before,
      now: survey,
      listed: new Map(),
      since: before.at,
      packageRuns: [],
      wasFollowed: always,
      isFollowed: always,
    })
  }
  t.plan = async (name, request) => {
    const kind = TRIAL_KINDS[name]
    const service = { kind: 'unit', name: 'shop.service' }
    const planned = await kind.plan({ ...run, service, ...request })
    const { part } = planned
    // Each function runs twice, as after a death of Jarvis.
    const twice = (work) => () => work(run, part).then(() => work(run, part))
    return {
      ...planned,
      run,
      keep: twice(kind.keep),
      change: twice(kind.change),
      undo: twice(kind.undo),
    }
  }
  t.edit = async (name, passage, replacement) => {
    const file = await resolveFile(run, join(home, 'shop', name))
    return t.plan('edits', { files: [{ ...file, edits: [{ passage, replacement }] }] })
  }
  t.planEdit = () => t.plan('files', { changes: t.record('echo typo >shop.conf') })
})
test.after.each((t) => t.shell.close())

const ruleOf = (work) =>
  work.then(
    () => 'none',
    (error) => error.details?.rule ?? error.message,
  )

const ROUND_TRIPS = [
  ['files', 'echo typo >>shop.conf; chmod 600 shop.conf'],
  ['files', 'mv shop.conf other.conf'],
  ['files', 'rm -r conf.d'],
  ['files', 'ln -sfn data enabled'],
  ['files', 'ln -sf conf.d/theme.conf shop.conf'],
  ['files', 'rm shop.conf; mkdir shop.conf'],
  ['permissions', 'chmod 0 shop.conf'],
  ['permissions', 'chown -hR 0:0 data'],
  ['permissions', 'chmod -R 2777 data'],
]
const playRoundTrip = async (t, kind, commands) => {
  const good = t.tree()
  const revert = await t.plan(kind, { changes: t.record(commands) })
  const broken = t.tree()
  await revert.keep()
  assert.is(t.tree(), broken)
  await revert.change()
  assert.is(t.tree(), good)
  await revert.undo()
  assert.is(t.tree(), broken)
}
for (const [kind, commands] of ROUND_TRIPS)
  test(`"${commands}" is taken back, and brought back`, (t) => playRoundTrip(t, kind, commands))

for (const [kind, commands] of [
  ['files', 'echo typo >>"neue küche/a none"'],
  ['files', 'rm -r "neue küche"'],
  ['files', 'echo new >"neue küche/site (1).conf"'],
  ['permissions', 'chown -R 7 "neue küche"'],
])
  test(`with blanks and accents, '${commands}' is taken back, and brought back`, (t) => {
    t.sh('mkdir "neue küche"; echo soup >"neue küche/a none"')
    return playRoundTrip(t, kind, commands)
  })

for (const [kind, commands, isPlain] of [
  ['files', 'echo typo >>conf.d/theme.conf', true],
  ['files', 'rm conf.d/theme.conf', false],
  ['files', 'sed -i "s/^a = 1/a = 7/; s/^e = 5/e = 9/" many.conf', false],
  ['permissions', 'chmod 0 conf.d/theme.conf', true],
  ['permissions', 'chmod 0 data/certs', false],
])
  test(`"${commands}" ${isPlain ? 'may' : 'may not'} be taken back without a login`, async (t) => {
    t.sh('printf "a = 1\\nb = 2\\nc = 3\\nd = 4\\ne = 5\\n" >many.conf')
    const { takesBack } = await t.plan(kind, { changes: t.record(commands) })
    assert.is(takesBack !== undefined, isPlain)
  })

test('permissions that have changed again are not undone', async (t) => {
  const revert = await t.plan('permissions', { changes: t.record('chmod 0 shop.conf') })
  await revert.keep()
  await revert.change()
  assert.is(await ruleOf(requireAsSet(revert.run, revert.part)), 'none')
  t.sh('chmod 600 shop.conf')
  assert.is(await ruleOf(requireAsSet(revert.run, revert.part)), 'changed')
})

test('a file keeps its inode, and each version that is replaced is kept', async (t) => {
  const revert = await t.planEdit()
  t.sh('ln shop.conf ../mounted')
  await revert.keep()
  await revert.change()
  assert.is(t.sh('cat ../mounted; echo rewritten >shop.conf'), 'password Quince7')
  assert.match(await revert.undo(), 'kept/job/later')
  assert.is(
    t.sh('cat ../mounted ../kept/job/later$PWD/*; stat -c %a ../kept'),
    'typo\nrewritten\n700',
  )
})

test('an edit after the card is neither overwritten nor undone', async (t) => {
  const revert = await t.planEdit()
  await revert.keep()
  t.sh('echo mine >shop.conf')
  assert.is(await ruleOf(revert.change()), 'changed')
  await revert.undo()
  assert.equal([t.sh('cat shop.conf'), await ruleOf(revert.keep())], ['mine', 'changed'])
})

test('a link in the place of a file or of its folder is refused', async (t) => {
  const changes = t.record('echo red >conf.d/theme.conf')
  const revert = await t.plan('files', { changes })
  await revert.keep()
  t.sh('mv conf.d moved; ln -s moved conf.d')
  assert.is(await ruleOf(revert.change()), 'link')
  assert.is(await ruleOf(t.plan('files', { changes })), 'link')
  t.sh('rm conf.d; mkdir conf.d; ln -s ../moved/theme.conf conf.d')
  assert.is(await ruleOf(t.plan('files', { changes })), 'link')
  assert.is(t.sh('cat moved/theme.conf'), 'red')
})

test('permissions are not set through a link that has appeared since', async (t) => {
  const revert = await t.plan('permissions', { changes: t.record('chown -hR 0:0 data') })
  await revert.keep()
  t.sh('mv data/base moved; ln -s ../moved data/base')
  await revert.change()
  assert.is(t.sh('find moved -user 7'), '')
})

test('a full disk leaves the file whole', async (t) => {
  t.sh('mkdir ../kept; for one in ../kept conf.d; do mount -t tmpfs -o size=64k none $one; done')
  try {
    t.sh('seq 5000 >conf.d/long.conf')
    const revert = await t.plan('files', { changes: t.record('echo short >conf.d/long.conf') })
    t.sh('head -c 64k /dev/zero | tee conf.d/fill >../kept/fill || true')
    assert.is(await ruleOf(revert.keep()), 'no-room')
    t.sh('rm ../kept/fill')
    await revert.keep()
    assert.is(await ruleOf(revert.change()), 'unwritable')
    assert.is(t.sh('cat conf.d/long.conf'), 'short')
  } finally {
    t.sh('umount ../kept conf.d')
  }
})

test('the card warns of git and Ansible', async (t) => {
  const changes = t.record("sed -i '1i # Ansible managed' shop.conf")
  t.sh('git init -q; git add shop.conf')
  const { warnings, takesBack } = await t.plan('files', { changes })
  assert.match(warnings.join(), /git.*Ansible/)
  assert.ok(takesBack, 'The revert loses nothing, so it may run unanswered.')
})

test('without a copy, a file comes only from a backup that has passed its test', async (t) => {
  t.copies.setOn(false)
  t.sh('tar -czf ../backup.tar.gz -C / ".$PWD"')
  t.shell.install('pvesm', 'echo ~/backup.tar.gz')
  const good = t.tree()
  const changes = t.record('echo typo >shop.conf')
  assert.is(await ruleOf(t.plan('files', { changes })), 'no-copy')
  assert.is(await ruleOf(t.plan('files', { changes, backup: VOLID })), 'backup')
  t.tests.push({ backup: VOLID, outcome: 'passed' })
  const revert = await t.plan('files', { changes, backup: VOLID })
  await revert.keep()
  await revert.change()
  assert.is(t.tree(), good)
  t.sh('truncate -s 30 ../backup.tar.gz')
  assert.is(await ruleOf(revert.keep()), 'backup')
})

test('a lock file whose PID a younger process has is set aside, and brought back', async (t) => {
  t.sh(`echo ${process.pid} >data/shop.pid; touch -d yesterday data/shop.pid`)
  const locked = t.tree()
  const revert = await t.plan('lock', { lock: 'shop.pid' })
  await revert.keep()
  await revert.change()
  assert.not.match(t.tree(), 'shop.pid')
  await revert.undo()
  assert.is(t.tree(), locked)
})

test('only a lock file that is older than the boot counts as left from it', async (t) => {
  t.sh('touch new.lock; touch -d 2001-01-01 old.lock')
  const isLeft = async (lock) => (await t.plan('lock', { lock })).isLeftFromBoot
  assert.equal([await isLeft('new.lock'), await isLeft('old.lock')], [false, true])
})

test('a lock file that is held, ambiguous or none is refused', async (t) => {
  const folder = t.sh(`echo ${process.pid} >shop.pid; touch data/LOCK conf.d/LOCK; pwd`)
  const holder = spawn('sh', ['-c', 'exec 3>open.lock; echo; read line'], { cwd: folder })
  await once(holder.stdout, 'data')
  const names = [`${folder}/shop.pid`, 'open.lock', 'LOCK', 'shop.conf', 'gone.pid']
  const rules = await Promise.all(names.map((lock) => ruleOf(t.plan('lock', { lock }))))
  holder.stdin.end()
  assert.equal(rules, ['held', 'held', 'ambiguous', 'no-lock', 'not-found'])
})

test('an edit keeps the password, the owner and the inode, and can be undone', async (t) => {
  t.sh('ln -s shop.conf link')
  const [found, stat] = [t.tree(), t.sh('stat -c "%i %u %g %a" shop.conf')]
  const edit = await t.edit('link', 'password ⟦hidden-1⟧', 'port 80\npassword = ⟦hidden-1⟧')
  await edit.keep()
  await edit.change()
  assert.is(t.sh('cat shop.conf'), 'port 80\npassword = Quince7')
  assert.is(t.sh('stat -c "%i %u %g %a" shop.conf'), stat)
  await edit.undo()
  assert.is(t.tree(), found)

  const created = await t.edit('new.d/port.conf', '', 'port 80\n')
  await created.keep()
  await created.change()
  assert.is(t.sh('cat new.d/port.conf'), 'port 80')
  await created.undo()
  assert.is(t.tree(), found)
})

test('an edit refuses what is no small text file, what guards logins, and a file that has changed', async (t) => {
  t.sh(`head -c 9 /dev/zero >binary; printf 'a\\351' >latin; yes a | head -c 300000 >huge; mkfifo pipe
    echo '-----BEGIN PRIVATE KEY-----' >tls.pem; echo a >authorized_keys; ln -s authorized_keys harmless.conf`)
  const ruleOf = (work) =>
    work.then(
      () => 'allowed',
      ({ details }) => details.rule,
    )
  const rules = {
    binary: 'binary',
    latin: 'binary',
    huge: 'too-large',
    pipe: 'no-file',
    data: 'no-file',
    missing: 'no-file',
    'tls.pem': 'private-key',
    'harmless.conf': 'closed-file',
    'sudoers.d/shop': 'closed-file',
    'jarvis.yaml': 'closed-file',
  }
  for (const [name, rule] of Object.entries(rules))
    assert.is(await ruleOf(t.edit(name, 'a', 'b')), rule, name)
  const edit = await t.edit('conf.d/theme.conf', 'blue', 'red')
  t.sh('echo wide >>conf.d/theme.conf')
  assert.is(await ruleOf(edit.keep()), 'changed')
})

test('an edit does not give a database an older major version', async (t) => {
  t.image = { tag: 'postgres:17' }
  t.record("echo 'image: postgres:17' >compose.yaml")
  t.image = undefined
  const edits = [{ passage: '17', replacement: '16' }]
  const files = [{ path: `${t.sh('pwd')}/compose.yaml`, exists: true, edits }]
  assert.is(await t.plan('edits', { files }).catch((error) => error.details.rule), 'database')
})

test.run()
