/** Runs the scripts of an apply with a real shell. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { findNewScripts } from '../../../../lib/workspaces/environments/files/applying.ts'
import { resolvedShape } from '../../../../lib/workspaces/environments/files/schema.ts'

const test = suite('the scripts of an apply')
const folder = mkdtempSync(join(tmpdir(), 'jarvis-apply-'))
test.after(() => rmSync(folder, { recursive: true }))

test('an apply writes the changed file, and keeps the edits of the owner in another', () => {
  const [same, changed] = [join(folder, 'same'), join(folder, 'changed')]
  const owner = userInfo().username
  const settingsWith = (content: string) => {
    const files = [
      { path: same, content: 'built', owner },
      { path: changed, content, owner },
    ]
    return resolvedShape.parse({ provision: { files } })
  }
  writeFileSync(same, 'edited')
  const steps = findNewScripts(settingsWith('old'), settingsWith('new'))
  assert.is(steps.length, 1)
  execFileSync('sh', { input: steps[0].script((text) => text).text })
  assert.equal([readFileSync(same, 'utf8'), readFileSync(changed, 'utf8')], ['edited', 'new'])
})

test.run()
