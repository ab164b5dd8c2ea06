import * as assert from 'uvu/assert'
import { argsFor } from '../../cli/tool-args.ts'
import { suite } from '../support/uvu.ts'

const test = suite('options as arguments of a tool')

test('a list takes one value, several with commas, or JSON', () => {
  const listOf = (type) => ({ type: 'array', items: { type } })
  const schema = { properties: { vmids: listOf('integer'), skip: listOf('string') } }
  const read = (vmids, skip) => argsFor({ name: 'guest_update', schema }, { vmids, skip })
  assert.equal(read('303', '80'), { vmids: [303], skip: ['80'] })
  assert.equal(read('303, 300', 'web,dns'), { vmids: [303, 300], skip: ['web', 'dns'] })
  assert.equal(read('[303]', '["a,b"]'), { vmids: [303], skip: ['a,b'] })
})

test.run()
