/** What an action has read back may repeat a command, like its text. */
import * as assert from 'uvu/assert'
import { maskCopy } from '../../../../lib/base/db/mask-copy.ts'
import { hideCommand } from '../../../../lib/base/hidden-commands.ts'
import { createActionStore } from '../../../../lib/tools/action-store.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('the facts of an action', { probes: 'all' })
const seen = 'mysql --password=Kyoto7lanterns has ended.'

test('a backup without secrets masks them', async () => {
  const stage = await open({ isIdle: true })
  const actions = createActionStore(stage)
  const caller = { kind: 'person', name: 'alice', from: '' }
  const { id } = actions.begin({
    tool: 'run_command',
    args: {},
    target: 'node/pve',
    label: 'pve',
    caller,
  })
  actions.end(id, 'done', seen, { seen })
  await maskCopy(stage.db)
  assert.not.match(actions.find(id).text, 'Kyoto7')
  assert.is(actions.find(id).seen, actions.find(id).text)
})

test('a viewer does not get those of a command', () => {
  assert.is(hideCommand({ tool: 'run_command', seen }).seen, undefined)
})

test.run()
