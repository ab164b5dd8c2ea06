/** Removes blocking rules and puts them back, with the real ip and iptables in a network namespace. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { isBlocking } from '../../../../lib/cluster/changes/baseline/comparisons.ts'
import { LISTING } from '../../../../lib/cluster/changes/baseline/listing.ts'
import { rulesKind } from '../../../../lib/jobs/trials/baseline/rules.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('blocking rules', process.getuid?.() === 0 ? missing('iptables') : 'root')

test('only the named rules go, and they return to their places, each also twice', async () => {
  const holder = spawn('unshare', ['-n', 'sh', '-c', 'echo; exec cat'])
  await once(holder.stdout, 'data')
  const enter = ['-t', `${holder.pid}`, '-n', 'sh']
  const sh = (script: string): string =>
    execFileSync('nsenter', [...enter, '-ec', script], { encoding: 'utf8' })
  const exec = async (_, [, ...words]) =>
    spawnSync('nsenter', [...enter, ...words], { encoding: 'utf8' })
  const folder = mkdtempSync(join(tmpdir(), 'rules-'))
  const run = { site: { ssh: { exec }, changes: {} }, guest: { ref: { kind: 'node' } }, folder }
  const describe = (): string => sh('iptables-save | grep ^-A; ip rule; ip route')
  const listState = (): string[] => sh(`set +e\n${LISTING}\nlist_state`).split('\n')
  try {
    sh('iptables -A INPUT -p tcp --dport 22 -j ACCEPT; iptables -A INPUT -p tcp --dport 25 -j DROP')
    const [sound, known] = [describe(), listState()]
    sh(`iptables -I INPUT 2 -p tcp --dport 80 -m comment --comment 'it is "$(shut)"' -j REJECT; iptables -I FORWARD -j DROP
      ip rule add sport 80 prohibit; ip route add blackhole 10.88.0.0/17`)
    const damaged = describe()
    const lines = listState().filter((line) => !known.includes(line))
    const toDifference = (line: string) => ({
      kind: line.split(' ')[0],
      text: line.replace(/^\S+ /, ''),
      isNew: true,
    })
    assert.is(lines.map(toDifference).filter(isBlocking).length, 4)
    assert.not.match(lines.join(), 'shut')
    await rulesKind.keep(run, lines)
    for (const _ of [1, 2]) await rulesKind.change(run, lines)
    assert.is(describe(), sound)
    assert.is(
      await rulesKind
        .keep({ ...run, folder: `${folder}/other` }, lines)
        .catch(({ details }) => details.rule),
      'changed',
    )
    for (const _ of [1, 2]) await rulesKind.undo(run, lines)
    assert.is(describe(), damaged)
  } finally {
    holder.kill()
    rmSync(folder, { recursive: true })
  }
})

test.run()
