import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { proposalsFor } from '../../../lib/checks/proposals.ts'

const proposals = suite('proposed checks')

proposals('a guest whose name is taken by a check adds the service, and only then the port', () => {
  const owner = { kind: 'unit', name: 'nginx.service' }
  const namesFor = (taken) =>
    proposalsFor(
      [
        {
          ...{ ref: '303', name: 'apps', address: '192.0.2.3' },
          inside: { ports: [{ port: 80, protocol: 'tcp', isLocal: false, owner }] },
        },
      ],
      taken.map((name) => ({ name })),
    ).map(({ name }) => name)
  assert.equal([[], ['apps'], ['apps', 'apps nginx']].flatMap(namesFor), [
    'apps',
    'apps nginx',
    'apps 80',
  ])
})

proposals.run()
