/** A renewal that fails waits for the next daily inspection. */
import * as assert from 'uvu/assert'
import { runKeeping } from '../../../../lib/jobs/versions/run.ts'
import { suite } from '../../../support/uvu.ts'

const test = suite('the renewal of copies')

test('two copies whose renewals fail do not keep naming each other', async () => {
  let versions = ['a', 'b'].map((id) => ({ id, kind: 'program', state: 'kept', args: [] }))
  const stdout = 'kept a 1 1\nrenew a\nkept b 1 1\nrenew b\ninspected\ndone\nend\n'
  const site = {
    clock: {
      now: () => 0,
      monotonic: () => 0,
      after: (_, run) => clearImmediate.bind(null, setImmediate(run)),
    },
    ssh: { exec: async () => ({ code: 0, stdout }) },
    cluster: { snapshot: () => ({ storages: [] }) },
    changes: {
      versions: {
        of: () => versions,
        save: (_, saved) => (versions = saved),
        requestInspection() {},
        inspectionOf() {},
        saveInspection() {},
      },
    },
  }
  const listNamedAfter = async (...ids) => {
    const plan = { keep: [], drop: [], renew: versions.filter(({ id }) => ids.includes(id)) }
    const control = { signal: new AbortController().signal, mustEnd: () => false }
    await runKeeping(site, { kind: 'node', node: 'pve' }, plan, control)
    return versions.filter(({ needsRenewal }) => needsRenewal).map(({ id }) => id)
  }
  assert.equal(await listNamedAfter(), ['a', 'b'])
  assert.equal(await listNamedAfter('a'), ['b'])
  assert.equal(await listNamedAfter('b'), [])
})

test.run()
