/** Permissions in a folder that an unprivileged container mounts from its node, with real namespaces. */
import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { isBehindClosedFolder } from '../../../../lib/cluster/changes/bound-folders.ts'
import { runOnNode } from '../../../../lib/jobs/trials/files/bound-permissions.ts'
import { permissionsKind } from '../../../../lib/jobs/trials/files/permissions.ts'
import { loneStep } from '../../../support/job-step.ts'
import { createLocalShell } from '../../../support/local-shell.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding(
  'permissions in a bind mount',
  process.getuid() === 0 ? missing('unshare') : 'it needs root',
)

const SETUP = `umask 022; chmod 755 .; mkdir -p usb/media/films www lxc/102; mkdir -m 777 kept
echo film >usb/media/films/a; touch secret; chmod 600 secret
printf 'lxc.idmap = u 0 100000 65536\\nlxc.idmap = g 0 100000 65536\\n' >lxc/102/config`
const CONTAINER = `mount --bind usb/media www && exec unshare -U sh -c 'echo ready; exec cat'`

test.before.each(async (t) => {
  t.shell = createLocalShell()
  const { home } = t.shell
  t.sh = (line) => String(execSync(line, { cwd: home, stdio: 'pipe' })).trim()
  t.sh(SETUP)
  t.container = spawn('unshare', ['-m', 'sh', '-c', CONTAINER], { cwd: home })
  await once(t.container.stdout, 'data')
  const { pid } = t.container
  for (const map of ['uid_map', 'gid_map']) writeFileSync(`/proc/${pid}/${map}`, '0 100000 65536')
  const enter = ['nsenter', '-t', `${pid}`, '-m', '-U']
  const exec = (_, command, options) => {
    const words = command.map((word) => word.replace('/var/lib/lxc', join(home, 'lxc')))
    const isInside = words[0] !== 'sh'
    const own = words.slice(words.indexOf('sh'))
    return t.shell.exec('', isInside ? [...enter, ...own] : own, options)
  }
  const [source, target] = [join(home, 'usb/media'), join(home, 'www')]
  t.bind = { source, target, isReadOnly: false, hasOwnIds: false }
  t.survey = () => {
    const find = `${enter.join(' ')} find ${target} -maxdepth 1 -printf '%p %U %G %m\\n' || :`
    const rows = t.sh(find).split('\n')
    return Object.fromEntries(
      rows
        .map((row) => row.split(' '))
        .map(([path, uid, gid, mode]) => [path, { type: 'folder', uid: +uid, gid: +gid, mode }]),
    )
  }
  const site = {
    clock: Date,
    runsIn: () => false,
    insideOf: () => undefined,
    bindsOf: () => [t.bind],
    ssh: { exec },
    changes: { surveyOf: () => ({ files: t.survey(), services: [] }) },
  }
  const guest = { label: '102 media', ref: { kind: 'lxc', node: 'pve', vmid: 102 } }
  t.run = { site, guest, step: loneStep(), folder: join(home, 'kept/job') }
  t.tree = () => t.sh("find usb -printf '%p %U %G %m\\n' | sort")
  t.plan = (commands) => {
    const before = t.survey()[target]
    t.sh(commands)
    const items = [{ path: target, how: 'permissions', before, after: t.survey()[target] }]
    return permissionsKind.plan({
      ...t.run,
      changes: [{ kind: 'files', items, earliest: Date.now() }],
    })
  }
  t.revert = async ({ part }) => {
    await permissionsKind.keep(t.run, part)
    await permissionsKind.change(t.run, part)
  }
})
test.after.each((t) => {
  t.container.stdin.end()
  t.shell.close()
})

test('owner and mode go back on the node, by the ids of the container, and can be undone', async (t) => {
  t.sh('chown -R 100033:100033 usb/media')
  const good = t.tree()
  const planned = await t.plan('chown -R 1000:1000 usb/media; chmod 770 usb/media')
  const broken = t.tree()
  assert.ok(isBehindClosedFolder(t.survey(), `${t.bind.target}/films/a`))
  await t.revert(planned)
  assert.is(t.tree(), good)
  assert.not(isBehindClosedFolder(t.survey(), `${t.bind.target}/films/a`))
  assert.match(planned.summary, `${t.bind.source} on pve back to owner 100033:100033 and mode 755`)
  assert.is(planned.takesBack, undefined)
  await permissionsKind.undo(t.run, planned.part)
  assert.is(t.tree(), broken)
})

test('an owner that the container has never known stays, and only the mode goes back', async (t) => {
  const planned = await t.plan('chown -R 1000:1000 usb/media; chmod 770 usb/media')
  await t.revert(planned)
  assert.is(t.sh('stat -c "%u %a" usb/media'), '1000 755')
  assert.match(planned.summary, 'on pve back to mode 755')
})

test('what the container can change itself is left to it', async (t) => {
  t.sh('chown -R 100033:100033 usb/media')
  const planned = await t.plan('chmod 700 usb/media')
  assert.is(planned.part.onNode, undefined)
  await t.revert(planned)
  assert.is(t.sh('stat -c %a usb/media'), '755')
})

test('a link in that folder leads no script of the node out of it', async (t) => {
  t.sh('ln -s "$PWD/secret" usb/media/link')
  const script = 'chmod 666 "$1"; echo end'
  await runOnNode(t.run, { binds: [t.bind] }, script, [`${t.bind.source}/link`])
  assert.is(t.sh('stat -c %a secret'), '600')
  assert.not.match(t.sh('cat /proc/mounts'), t.bind.source)
})

test('a program that the container could rewrite gets no bit setuid, also not by an Undo', async (t) => {
  t.sh('chown -R 100033:100033 usb/media')
  const planned = await t.plan(
    'chown -R 0:0 usb/media; chmod 770 usb/media; chmod 4755 usb/media/films/a',
  )
  const describe = () => t.sh('stat -c "%u %a" usb/media/films/a')
  await t.revert(planned)
  const reverted = describe()
  await permissionsKind.undo(t.run, planned.part)
  assert.equal([reverted, describe()], ['100033 755', '0 755'])
})

test('nothing is planned without the ids of the container', async (t) => {
  const planning = t.plan('chmod 770 usb/media; rm lxc/102/config')
  assert.is(await planning.catch(({ details }) => details.rule), 'no-file')
})

test.run()
