/** Environments whose services can be reached around their login. */

import { list } from '../../base/format.ts'
import { paths } from '../../base/urls.ts'
import { advice, FACT, subject } from '../define.ts'
import { type Reasoned, sh } from '../manual.ts'
import { guestRule } from '../scene.ts'
import { JARVIS_HOST } from './access.ts'

/** A stopped environment counts too, or each idle stop would end the warning and each start repeat it. */
const openPorts = guestRule((guest, { openEnvironments = [] }) => {
  const environment = openEnvironments.find(({ vmid }) => vmid === guest.vmid)
  if (!environment) return undefined
  const { name, ports } = environment
  const [noun, them] = ports.length === 1 ? ['port', 'it'] : ['the ports', 'them']
  return {
    says: 'can be reached around its login',
    words: { why: [`Jarvis has not closed ${noun} ${list(ports)} to the network.`] },
    evidence: [],
    nextStep: `Apply its file to close ${them}. If you rely on ${them}, first set "expose: none" there.`,
    detail: name,
    button: {
      text: 'Apply its file',
      path: paths.environmentAction(name, 'apply'),
      call: { tool: 'environment_apply', args: { name } },
    },
  }
})

const applyByHand: Reasoned = ({ detail }) => ({
  why: 'Only you know whether a device or a program relies on the open port.',
  commands: [['Apply its file', sh`jarvis environments apply ${detail}`]],
  on: JARVIS_HOST,
  tab: undefined,
})

export const environmentProblems = subject({
  'guest.ports-open': advice('Environment open around its login', openPorts, FACT, {
    recovery: '{name} can no longer be reached around its login',
    manual: applyByHand,
  }),
})
