/** Environments whose services can be reached around their login. */

import { minutes } from '../../../base/clock.ts'
import { list, withStop } from '../../../base/format.ts'
import { paths } from '../../../base/urls.ts'
import { advice, lasting, subject } from '../define.ts'
import { type Reasoned, sh } from '../manual.ts'
import { guestRule } from '../scene.ts'
import { JARVIS_HOST } from './access.ts'

/** A stopped environment counts too, or each idle stop would end the warning and each start repeat it. */
const openPorts = guestRule((guest, { openEnvironments = [] }) => {
  const environment = openEnvironments.find(({ vmid }) => vmid === guest.vmid)
  if (!environment) return undefined
  const { name, ports, failure, whyUnread } = environment
  const [noun, them] = ports.length === 1 ? ['port', 'it'] : ['the ports', 'them']
  if (whyUnread !== undefined)
    return {
      says: 'may be open around its login',
      words: {
        why: [
          `Jarvis cannot read whether ${noun} ${list(ports)} ${ports.length === 1 ? 'is' : 'are'} closed. ${withStop(whyUnread)}`,
          ...(failure ? [`Jarvis could not close ${them} again. ${withStop(failure.text)}`] : []),
        ],
      },
      evidence: [],
      nextStep:
        'Check that "nft list table inet jarvis" works in it, or stop it and start it again.',
      detail: name,
    }
  const why = failure
    ? `Jarvis could not close ${noun} ${list(ports)}, and will try again. ${withStop(failure.text)} If the tries fail for 3 hours while the environment runs, Jarvis shuts it down, or sooner if nobody uses it.`
    : `Jarvis has not closed ${noun} ${list(ports)} to the network.`
  return {
    says: 'can be reached around its login',
    words: { why: [why] },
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
  why: 'Jarvis closes the ports by himself only as far as its file and your settings allow.',
  commands: [['Apply its file', sh`jarvis environments apply ${detail}`]],
  on: JARVIS_HOST,
  tab: undefined,
})

/** Jarvis usually closes the ports within a minute, and then his own message is the only one. */
const AFTER_FIRST_TRY = lasting(minutes(4))

export const environmentProblems = subject({
  'guest.ports-open': advice('Environment open around its login', openPorts, AFTER_FIRST_TRY, {
    recovery: '{name} can no longer be reached around its login',
    manual: applyByHand,
  }),
})
