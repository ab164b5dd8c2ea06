/** A web server answers 404 without its application too, so that answer speaks for no application. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { judgeApplication } from '../../../../lib/cluster/applications/state.ts'

const test = suite('the state of an application')

const judge = (owner: string | undefined, status: number, port = 3000): string => {
  const check = { name: 'wiki', type: 'http', port, status: [200, 404] }
  const state = {
    check,
    status: 'up',
    owner: owner && { name: owner },
    last: { code: 'ok', status },
  }
  return judgeApplication({ services: [], checks: ['wiki'] }, { checks: [state], members: [] })
    .state
}

test('the 404 of a proxy does not show that it is up', () => {
  assert.equal(
    [judge('traefik', 404), judge('traefik', 200), judge('wiki', 404)],
    ['unknown', 'up', 'up'],
  )
})

test('nor does that of an unknown program, or of any program on a port of the web', () => {
  assert.equal([judge(undefined, 404), judge('swag', 404, 443)], ['unknown', 'unknown'])
})

test.run()
