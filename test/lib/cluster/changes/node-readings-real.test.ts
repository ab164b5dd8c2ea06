/** Two small scripts for nodes, in a real shell. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { FIND_READERS } from '../../../../lib/cluster/changes/baseline/failed-starts.ts'
import { jobErrors } from '../../../../lib/cluster/probes/commands/job-errors.ts'
import { createLocalShell } from '../../../support/local-shell.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('readings of a node', missing('dpkg') ?? missing('/usr/sbin/useradd'))

test('a path counts if a named program, or another of its package, has it in its code', () => {
  const find = (...programs: string[]): string =>
    execFileSync('sh', ['-c', FIND_READERS, 'sh', '/etc/subuid\n/etc/a b*', ...programs], {
      encoding: 'utf8',
    })
  assert.is(find('no-such-program', 'useradd'), '/etc/subuid\n')
  assert.is(find('/usr/bin/chage'), '/etc/subuid\n')
  assert.is(find('gzip', 'cd'), '')
})

test('only the warnings of pvesh about jobs.cfg count, and its failure is no sound file', async () => {
  const shell = createLocalShell()
  const script = jobErrors.script
    .replace('-d /etc/pve/local', '-d .')
    .replace('-s /etc/pve/jobs.cfg', '-s jobs.cfg')
  const read = async (pvesh: string) => {
    shell.install('pvesh', pvesh)
    const { stdout } = await shell.exec('', `PATH=$HOME/.local/bin:$PATH\n${script}`)
    return jobErrors.parse(stdout).map(({ line, dropsJob }) => [line, dropsJob])
  }
  assert.equal(await read('exit 2'), [])
  writeFileSync(join(shell.home, 'jobs.cfg'), 'vzdump: a\n')
  assert.equal(await read('echo table; echo "perl: warning" >&2'), [])
  const warning = `file /etc/pve/jobs.cfg line 3 (section 'a') - unable to parse value of 'storge': x`
  assert.equal(await read(`echo "${warning}" >&2; echo >&2`), [[3, false]])
  assert.is(await read('exit 2').catch(() => 'unknown'), 'unknown')
  shell.close()
})

test.run()
