/** Cutting the network is forbidden on a node, and only there. The commands are judged, never run. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createCommandPolicy } from '../../../lib/safety/commands/command-policy.ts'
import { decideAlone } from '../../../lib/workspaces/agents/questions.ts'
import { labelled } from './corpus.ts'

const network = suite('commands that cut the network')
const shell = createCommandPolicy()
const all = labelled('network')
const cuts = all.flatMap(({ tier, line }) => (tier === 'BLACK' ? line : []))
const behind = (...wrappers: string[]) =>
  wrappers.flatMap((wrapper) => cuts.map((line) => `${wrapper} ${line}`))
const isBlack = (line: string) => shell.judge(line).tier === 'BLACK'

network('on a node each has the tier of the corpus', () => {
  assert.equal(
    all.filter(({ tier, line }) => shell.judge(line).tier !== tier),
    [],
  )
})

network('wrappers and other commands do not hide it', () => {
  const lines = behind('sudo -E', 'timeout -s KILL 9', 'true;', 'systemd-run -p A=b --unit x')
  assert.equal(
    [...lines, 'ssh pve2 ifdown vmbr0', "sh -c 'ifdown -a'"].filter((line) => !isBlack(line)),
    [],
  )
})

network('in a guest it needs an approval as before', () => {
  const inside = behind('pct exec 105 --', 'sudo pct exec 105 --', 'qm guest exec 100 --')
  assert.equal([...inside, "pct exec 105 -- sh -c 'ifdown eth0'"].filter(isBlack), [])
  assert.equal(
    cuts.filter((line) => shell.judge(line, 'guest').tier !== 'RED'),
    [],
  )
  assert.is(decideAlone({ tool: 'Bash', input: { command: 'ifdown eth0' } }, shell), undefined)
})

network.run()
