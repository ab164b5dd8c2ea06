/** Old rows of the audit log keep their names, and are read and found under those of today. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { entryIn } from '../../../../lib/safety/audit/group-by-action.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'

const test = suite('former names in the audit log')

test('a row of the first release names its action', () => {
  assert.is(entryIn('{"what":"guest_start","deed":4}').action, 4)
})

test('a filter finds what was done under a former name', async () => {
  const jarvis = await openTestJarvis()
  const find = async (query: string): Promise<string[]> => {
    const { actions } = await (await jarvis.get(`/audit.json?${query}`, 'alice')).json()
    return actions.map(([head]: [{ what: string }]) => head.what)
  }
  try {
    const files = ['environment-file.write', 'environment_file_write']
    for (const what of [...files, 'guest_revert_change'])
      jarvis.auditLog.write({ who: 'alice', from: 'local', what, verdict: 'run' })
    for (const what of files)
      for (const more of ['', '&who=alice', '&text=alice'])
        assert.equal(await find(`what=${what}${more}`), files.toReversed())
    assert.equal(await find('what=change_revert'), ['guest_revert_change'])
  } finally {
    await jarvis.close()
  }
})

test.run()
