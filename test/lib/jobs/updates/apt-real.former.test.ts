/** Takes packages back with the real apt. */

import { existsSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeMachine, runOn } from '../../../../lib/cluster/machine.ts'
import { follow, newRunName, UNCHANGED } from '../../../../lib/jobs/steps/detached.ts'
import { parsePlan, pinsOf } from '../../../../lib/jobs/updates/packages.ts'
import { SURVEY } from '../../../../lib/jobs/updates/release/scripts.ts'
import { RUN } from '../../../../lib/jobs/updates/scripts.ts'
import { RELEASE } from '../../../../lib/jobs/versions/packages/apt-scripts.ts'
import { isSuperseded } from '../../../../lib/jobs/versions/packages/holds.ts'
import {
  planFormerPackages,
  planReinstall,
  planUndo,
  toAptArguments,
  toPins,
} from '../../../../lib/jobs/versions/packages/packages.ts'
import { openAptRoot } from '../../../support/apt-root.ts'

const real = existsSync('/usr/bin/apt-get') ? test : test.skip
let apt: ReturnType<typeof openAptRoot>
test.before.each(() => {
  apt = openAptRoot()
})
test.after.each(() => apt.remove())

const ask = async (script, args) =>
  (await runOn(apt.site.ssh, nodeMachine('pve'), { script, args })).stdout
const plan = (items, only?) => planFormerPackages(ask, items, only)
const findRefusal = (items) => plan(items).catch((error) => error.details.rule)
const runApt = async (args, name = newRunName()) => {
  const run = { script: RUN, name, args }
  return (await follow(apt.site, apt.newStep(), nodeMachine('pve'), run)).code
}
const goBack = (planned) => runApt(toAptArguments(planned))
const publish = (suite, debs) => {
  apt.publish(suite, debs)
  apt.sh('apt-get update')
}
const listUpgrades = () => pinsOf(parsePlan(apt.sh('apt-get -s upgrade').stdout))
const upgraded = (name, before = '1', after = '2') => ({ name, before, after })

real(
  'a package goes back with its library, and is held until a newer version or its release',
  async () => {
    const build = (n) => [[`app ${n}`, `Depends: lib++ (= ${n})`], [`lib++ ${n}`], [`other ${n}`]]
    apt.install(build(2))
    publish('stable', [...build(1), ...build(2)])
    const planned = await plan([upgraded('app'), upgraded('lib++'), upgraded('other')], ['app'])
    assert.equal(pinsOf(planned.packages), ['app=1', 'lib++=1'])
    assert.is(await goBack(planned), 0)
    assert.equal(listUpgrades(), [])
    publish('fixes', [['app 3']])
    assert.equal(listUpgrades(), ['app=3'])
    await ask(RELEASE, toPins(planned.held))
    assert.equal(listUpgrades(), ['app=3', 'lib++=2'])
  },
)

real('an undo brings back the newer version and its configuration, and releases it', async () => {
  apt.install([['app 2'], ['added 1']])
  publish('stable', [['app 1', 'Conflicts: added'], ['app 2'], ['added 1']])
  apt.write('app.conf', 'newer')
  apt.write('app.conf.dpkg-old', 'older')
  const planned = await plan([upgraded('app'), { name: 'added', after: '1' }])
  planned.replaced = [`${apt.root}/app.conf.dpkg-old`]
  const read = () => apt.sh('echo $(dpkg-query -W; cat app.conf)').stdout.trim()
  assert.is(await runApt(toAptArguments(planned), 'back'), 0)
  assert.is(read(), 'app 1 older')
  assert.is(await runApt(await planUndo(ask, planned, 'back')), 0)
  assert.equal([read(), apt.sh('ls etc/apt/preferences.d').stdout], ['added 1 app 2 newer', ''])
})

real('a version that is gone is refused, unless the cache has it', async () => {
  apt.install([['app 1:1']])
  apt.install([['app 1:2']])
  const items = [upgraded('app', '1:1', '1:2')]
  assert.is(await findRefusal(items), 'gone')
  apt.sh('cp app_1:1.deb var/cache/apt/archives/app_1%3a1_all.deb')
  assert.is(await goBack(await plan(items)), 0)
  assert.is(await plan(items), undefined)
})

real('a library that was forced past its dependencies goes back from its file', async () => {
  apt.install([['app 1', 'Depends: lib (= 1)'], ['lib 1']])
  apt.sh('cp lib_1.deb var/cache/apt/archives/lib_1_all.deb')
  apt.install([['lib 2']])
  assert.is.not(apt.sh('apt-get -s check').code, 0)
  assert.is(await goBack(await plan([upgraded('lib')])), 0)
  assert.is(apt.sh('apt-get -s check').code, 0)
})

real('a package that was installed just before its upgrade goes back, and stays', async () => {
  apt.install([['app 2']])
  publish('stable', [['app 1'], ['app 2']])
  const { packages } = await plan([{ name: 'app', after: '1' }, upgraded('app')], ['app'])
  assert.equal(pinsOf(packages), ['app=1'])
})

real('a removed package replaces its rival, and autoremove leaves it', async () => {
  apt.install([['rival 1', 'Conflicts: app']])
  publish('stable', [['app 1']])
  const removal = { name: 'app', before: '1' }
  assert.is(await findRefusal([removal]), 'dependencies')
  assert.is(await goBack(await plan([removal, { name: 'rival', after: '1' }])), 0)
  assert.is(apt.sh('apt-mark showmanual').stdout, 'app\n')
})

real('nothing changes or is held if apt plans something else after the approval', async () => {
  apt.install([['app 2']])
  publish('stable', [['app 1']])
  const planned = await plan([upgraded('app')])
  apt.install([['plugin 1', 'Depends: app (>= 2)']])
  assert.is(await goBack(planned), UNCHANGED)
  assert.is(apt.sh('ls etc/apt/preferences.d').stdout, '')
})

real('a held version of Debian 12 does not count as a pin to that release', async () => {
  apt.install([['app 2~bookworm']])
  publish('stable', [['app 1~bookworm']])
  assert.is(await goBack(await plan([upgraded('app', '1~bookworm', '2~bookworm')])), 0)
  apt.write('etc/apt/preferences.d/own', 'Package: *\nPin: release n=bookworm\n')
  // The rest of the survey searches the whole disk.
  const findPins = SURVEY.split('\n').filter((line) => /^# jarvis|\^Pin:/.test(line))
  assert.match(apt.sh('cat etc/apt/preferences.d/jarvis-*').stdout, 'Pin: version 2~bookworm')
  assert.is(await ask(findPins.join('\n'), []), `pin ${apt.root}/etc/apt/preferences.d/own\n`)
})

real('a database keeps its major version', async () => {
  apt.install([['mariadb-server 1:11.8.3-1']])
  assert.is(await findRefusal([upgraded('mariadb-server', '1:11.4.5-1')]), 'database')
})

real('a hold ends by the order in which dpkg puts versions', () => {
  const versions = '1.9-1 1.10~rc1-1 1.10-1 1.10-1+deb13u1 1.10a-1 1.10.1-1 1:0.5'.split(' ')
  for (const version of versions)
    for (const to of versions)
      assert.is(
        isSuperseded({ name: 'app', version }, [{ name: 'app', to }]),
        apt.sh(`dpkg --compare-versions ${to} gt ${version}`).code === 0,
        `${to} after ${version}`,
      )
})

real('a damaged package is installed again in its present version', async () => {
  const toolkit = ['toolkit 1', '/usr/share/toolkit.js sound']
  apt.install([toolkit])
  publish('stable', [toolkit, ['toolkit 2']])
  apt.write('usr/share/toolkit.js', '')
  await goBack(await planReinstall(ask, ['toolkit']))
  assert.is(apt.sh('cat usr/share/toolkit.js').stdout, 'sound')
  assert.match(await planReinstall(ask, ['other']).catch(String), 'is not installed')
})

real('an installation whose dpkg was killed is finished', async () => {
  apt.install([['app 1']], 'mkdir "$DPKG_ROOT/once" && kill -KILL $PPID; exit 0')
  const readStatus = () => apt.sh('dpkg-query -s app').stdout
  assert.match(readStatus(), 'half-configured')
  await runApt(['finish'])
  assert.match(readStatus(), 'ok installed')
})

test.run()
