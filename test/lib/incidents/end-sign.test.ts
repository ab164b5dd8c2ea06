/** Only systemd tells how a guest ended: a crash starts a runbook. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { signIn } from '../../../lib/incidents/end-sign.ts'

const signs = suite('signs of an end')
const HEAD = 'Dec 21 04:10:07 pve'
const CLEAN = `${HEAD} systemd[1]: 100.scope: Deactivated successfully.`
const CRASH = "systemd[1]: 100.scope: Failed with result 'signal'."

signs('the newest line of systemd counts', () => {
  assert.is(signIn([CLEAN, `${HEAD} ${CRASH}`], 100), 'killed')
})

for (const [place, line] of Object.entries({
  'the name of a failed login': `${HEAD} sshd[7]: Invalid user ${CRASH} from 192.0.2.1 port 4711`,
  'the message of another program': `${HEAD} mallory[7]: ${CRASH}`,
  'the tag of another program': `${HEAD} ${CRASH}[7]: hello.`,
  'the second line of a message': `        ${HEAD} ${CRASH}`,
}))
  signs(`a crash in ${place} is none`, () => assert.is(signIn([CLEAN, line], 100), undefined))

signs.run()
