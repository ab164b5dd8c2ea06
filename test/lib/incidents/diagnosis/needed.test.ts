import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { listNeeds } from '../../../../lib/incidents/diagnosis/evidence/needed.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const whisper = { kind: 'unit', name: 'whisper.service' }
const samba = { kind: 'unit', name: 'smbd.service', ports: [445], sockets: [] }

const listNames = (connection) => {
  const snapshot = calmEvening()
  const node = snapshot.nodes[0].name
  const state = { check: { type: 'tcp', node }, owner: whisper }
  const site = {
    snapshot,
    checks: [],
    insideOf: () => ({ ports: [], units: [], servers: [samba] }),
    connectionsOf: (machine) => (machine === `node/${node}` ? [connection] : []),
  }
  return listNeeds(state, site).map(({ service }) => service.name)
}

test('on a node, a connection makes a need only for its own client', () => {
  const connection = { direction: 'to', address: '127.0.0.1', port: 445, isBrief: true }
  assert.equal(listNames(connection), [])
  assert.equal(listNames({ ...connection, client: whisper }), [samba.name])
})

test.run()
