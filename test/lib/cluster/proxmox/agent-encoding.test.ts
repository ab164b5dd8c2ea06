/** Text beyond ASCII passes through the guest agent in both directions, and leaves the agent working. */
import { spawnSync } from 'node:child_process'
import fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { runOn } from '../../../../lib/cluster/machine.ts'
import { agentRun } from '../../../../lib/cluster/proxmox/agent.ts'
import { enterGuest } from '../../../../lib/cluster/proxmox/enter-guest.ts'
import { missing } from '../../../support/requirements.ts'
import { openTestJarvis, type TestJarvis } from '../../../support/test-jarvis.ts'

const VM = { node: 'pve', kind: 'qemu', vmid: 103 } as const
const KEYWORDS = ['Menü öffnen', 'Déjà été', 'Добро пожаловать', '欢迎', '🏠']
const LIMIT = { timeoutMs: 10_000 }

const test = suite<{ jarvis: TestJarvis | undefined }>('guest agent')
test.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined
})

test('a script with accented letters runs in a VM, and its output is readable', async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  for (const keyword of KEYWORDS) {
    const ran = await runOn(t.jarvis.services.ssh, VM, {
      script: `echo '${keyword}'`,
      ...LIMIT,
    })
    assert.equal([ran.code, ran.stdout], [0, `${keyword}\n`], ran.stderr)
  }
})

test('the simulated agent garbles output, and stops after a request that is cut off', async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  const ssh = t.jarvis.services.ssh
  const echo = (word: string) => ssh.exec('pve', ['qm', 'guest', 'exec', '103', '--', 'echo', word])
  assert.is(JSON.parse((await echo('Menü')).stdout)['out-data'], 'MenÃ¼\n')
  assert.match((await echo('Menü öffnen')).stderr, /got timeout/)
  assert.match((await echo('Welcome')).stderr, /agent is not running/)
})

/** What `qm` sends to the agent. */
const sentFor = (command: string[]): string[] => {
  const words = enterGuest(VM, command, 1000)
  return words.slice(words.indexOf('--') + 1)
}

test('a command in ASCII needs no shell, which Windows lacks', () => {
  const command = ['cmd', '/c', 'dir', 'C:\\new']
  assert.equal(sentFor(command), command)
})

test('real shells give a program exactly the words that were meant', () => {
  const special = ['\\', '\\c', '\\0101', '%s', '\n', "'", '"', '$(id)', '*', '-n', ' ', '.', '7']
  const piece = fc.constantFrom(...special, ...KEYWORDS)
  const lists = fc.sample(fc.array(fc.string({ unit: piece })), { seed: 1, numRuns: 10 })
  const words = ['', 'é1\n\n', ...lists.flat()]
  const sent = sentFor(['printf', '%s\\0', ...words])
  assert.match(sent.join(''), /^\p{ASCII}+$/u)
  const shells = [['sh'], ['dash'], ['bash'], ['busybox', 'sh']]
  for (const [shell = '', ...first] of shells.filter(([name = '']) => !missing(name)))
    for (const locale of ['C', 'C.UTF-8']) {
      const env = { PATH: process.env.PATH, LC_ALL: locale }
      const { stdout } = spawnSync(shell, [...first, ...sent.slice(1)], { env, encoding: 'utf8' })
      assert.equal(stdout.split('\0').slice(0, -1), words, `${shell} in ${locale}`)
    }
})

test('a byte that is not UTF-8 spoils only itself', () => {
  const cases = [
    ['MenÃ¼ â\u0082', 'Menü \ufffd'],
    ['Men\u0081 Ã¶ffnen', 'Men\ufffd öffnen'],
    ['欢迎', '欢迎'],
  ]
  for (const [given, meant] of cases) {
    const run = agentRun({ exited: 1, 'out-data': given, 'err-data': given })
    assert.equal(run.exited && [run.out, run.err], [meant, meant])
  }
})

test.run()
