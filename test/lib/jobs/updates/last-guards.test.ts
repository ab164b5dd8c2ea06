/** Two guards that the scenes of updates do not reach. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { confirmApplication } from '../../../../lib/jobs/updates/application/run.ts'
import { isSeenToWork } from '../../../../lib/jobs/updates/probation/ending.ts'

const test = suite('the last guards of an update')

test('a guest whose check is flapping is not seen to work, even while that check passes', () => {
  const siteWith = (isFlapping) => ({
    allChecks: () => [{ check: { name: 'wiki' }, last: { code: 'ok' }, isFlapping }],
    cluster: { guest: () => ({ condition: 'running' }) },
  })
  const probation = { vmid: 302, worked: { checks: ['wiki'] } }
  assert.is(isSeenToWork(siteWith(false), probation), true)
  assert.is(isSeenToWork(siteWith(true), probation), false)
})

test('an updater at another address than the approved one is refused, also with the same version', async () => {
  const approved = 'https://scripts.invalid/ct/wiki.sh'
  const confirmWith = (url) => {
    const answers = [
      `${url}\nAPP="wiki"\nupdate_script() {\n  check_for_gh_release "wiki" "a/wiki"\n}\n`,
      'version 1.0\nlatest 2.0\nend\n',
    ]
    const exec = async () => ({ code: 0, stdout: answers.shift() ?? '', stderr: '' })
    const site = { ssh: { exec }, clock: { now: () => 1 } }
    const ref = { node: 'pve', kind: 'lxc', vmid: 302 }
    const guest = { ref, label: '302 wiki', wanted: [{ to: '2.0' }], updater: approved }
    return confirmApplication(site, { save() {} }, guest, { of() {}, see() {}, set() {} })
  }
  assert.equal(await confirmWith(approved), [{ name: 'wiki', from: '1.0', to: '2.0' }])
  assert.is(
    await confirmWith('https://fork.invalid/ct/wiki.sh').catch(({ message }) => message),
    '302 wiki is unchanged. Its updater has been changed since the approval.',
  )
})

test.run()
