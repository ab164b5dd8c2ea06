import * as z from 'zod'
import { serviceTier, unitName } from '../../safety/tiers.ts'
import { nodeInput } from '../find-target.ts'
import { nodeCure } from './node-cure.ts'

const unitInput = z
  .string()
  .regex(/^[a-zA-Z][\w@.-]{0,60}$/, 'expected the name of a service')
  .meta({ description: 'Name of the service, such as smbd.' })

export const serviceStart = nodeCure({
  name: 'service_start',
  title: 'Start a failed service of a node',
  description:
    'Starts a service that has failed, is stopped or is masked, over SSH. Works also while the API of the node does not answer. Never touches the cluster services.',
  proof: 'systemd reports the service as active',
  words: { noun: 'Start', doing: 'being started' },
  input: () => z.strictObject({ node: nodeInput, service: unitInput }),
  part: ({ service }) => unitName(service),
  minimum: ({ service }) => serviceTier(service),
  expected: 'The service runs.',
  undo: 'systemctl stop',
  stays: 'All other services',
  async look(read, { node, service }) {
    const unit = unitName(service)
    const { stdout } = await read(['systemctl', 'is-active', unit])
    const state = /^[a-z]{1,20}/.exec(stdout)?.[0] ?? 'unknown'
    const isMasked = (await read(['systemctl', 'is-enabled', unit])).stdout.startsWith('masked')
    return {
      isWell: state === 'active',
      says: `${unit} on ${node} is ${state}${isMasked ? ' and masked' : ''}.`,
      whyAsk: isMasked ? 'somebody has masked this service, so that it stays off' : undefined,
    }
  },
  commands: ({ service }) => [
    { words: ['systemctl', 'unmask', unitName(service)] },
    { words: ['systemctl', 'restart', unitName(service)] },
  ],
})
