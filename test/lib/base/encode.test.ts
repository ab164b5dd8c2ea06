/** JSON that is encoded through its schema. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import * as z from 'zod'
import { encode, moment } from '../../../lib/base/output/encode.ts'

const test = suite('encode')

const row = () =>
  z.strictObject({
    id: z.int(),
    at: moment(),
    owner: z.strictObject({ name: z.string() }).nullable(),
    note: z.string().optional(),
  })
const page = () => z.strictObject({ rows: z.array(row()) })
const textOf = (...rows: unknown[]): string => JSON.stringify(encode(page, { rows } as never))

test('only the fields of the schema are copied, in its order and at every depth', () => {
  assert.is(
    textOf({ note: '', secret: 's', owner: { hash: 'h', name: 'alice' }, at: 0, id: 0 }),
    '{"rows":[{"id":0,"at":"1970-01-01T00:00:00.000Z","owner":{"name":"alice"},"note":""}]}',
  )
})

test('a missing value is null, unless its field is optional', () => {
  assert.is(
    textOf({ id: 1, at: 0 }),
    '{"rows":[{"id":1,"at":"1970-01-01T00:00:00.000Z","owner":null}]}',
  )
})

test('a wrong row leaves the other rows whole', () => {
  const { rows } = JSON.parse(textOf({ id: 1.5, at: Number.NaN }, undefined, { id: 2, at: 0 }))
  assert.equal(rows.slice(0, 2), [{ id: 1.5, at: null, owner: null }, null])
  assert.ok(row().safeParse(rows[2]).success)
})

test('a schema whose fields it cannot tell is refused', () => {
  for (const one of [z.union([row(), page()]), z.record(z.string(), row()), z.unknown()])
    assert.throws(() => encode(() => z.strictObject({ one }), {} as never), /Cannot encode/)
})

test.run()
