/** How a guest ended, by the journals of real nodes. A crash starts a runbook, so nothing else may pass for one. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { signIn } from '../../../lib/incidents/end-sign.ts'
import { suiteNeeding } from '../../support/requirements.ts'

const signs = suite('signs of an end')

const journal = (name: string) =>
  readFileSync(join(import.meta.dirname, `../../recordings/guest-ends/${name}.txt`), 'utf8').split(
    '\n',
  )
/** What a node without crash evidence would not have logged. */
const byDefault = (lines: string[]) =>
  lines.filter((line) => !/ lxc\[|qmeventd\[\d+\]: 201:/.test(line))

const recordings = [
  ['container-killed', 'killed', undefined],
  ['container-powered-off', 'inside', undefined],
  ['container-powered-off-after-oom', 'inside', undefined],
  ['container-out-of-memory', 'oom-kill', 'oom-kill'],
  ['container-rebooted', 'starting', 'starting'],
  ['machine-killed', 'killed', undefined],
  ['machine-powered-off', 'inside', undefined],
  ['machine-out-of-memory', 'oom-kill', 'oom-kill'],
  ['machine-killed-by-its-node', 'node-oom', 'node-oom'],
] as const
for (const [name, withEvidence, without] of recordings)
  signs(
    `${name} is ${withEvidence} with crash evidence, and ${without ?? 'unknown'} without`,
    () => {
      const vmid = name.startsWith('machine') ? 201 : 101
      assert.is(signIn(journal(name), vmid), withEvidence)
      assert.is(signIn(byDefault(journal(name)), vmid), without)
      for (const other of [10, 20, 1011, 2011]) assert.is(signIn(journal(name), other), undefined)
    },
  )

signs('a crash before the last start says nothing about the end after it', () => {
  const lines = ['container-out-of-memory', 'container-rebooted', 'container-powered-off']
  assert.is(signIn(byDefault(lines.flatMap(journal)), 101), undefined)
})

const HEAD = 'Dec 21 04:10:07 pve'
const CRASH = "systemd[1]: 100.scope: Failed with result 'signal'."

signs('a whole line of systemd counts', () =>
  assert.is(signIn([`${HEAD} ${CRASH}`], 100), 'killed'),
)

for (const [place, line] of Object.entries({
  'the name of a failed login': `${HEAD} sshd[7]: Invalid user ${CRASH} from 192.0.2.1 port 4711`,
  'the message of another program': `${HEAD} mallory[7]: ${CRASH}`,
  'the tag of another program': `${HEAD} ${CRASH}[7]: hello.`,
  'the second line of a message': `        ${HEAD} ${CRASH}`,
}))
  signs(`a crash in ${place} is none`, () => assert.is(signIn([line], 100), undefined))

signs.run()

const folder = process.env.PVE_NODE_RECORDINGS
const others = suiteNeeding('other nodes', folder ? undefined : 'PVE_NODE_RECORDINGS is not set')

others('without crash evidence, only the OOM killer and a dead lxc-start show', () => {
  const ends = readFileSync(join(folder!, 'guest-ends.txt'), 'utf8').split(/^## /m).slice(1)
  const found = ends.map((text) => signIn(text.split('\n'), Number(/\d+/.exec(text))) ?? '')
  assert.equal(found, ['', '', 'oom-kill', '', 'killed', 'starting', '', '', 'oom-kill', ''])
})

others.run()
