/** The scripts that Jarvis runs on a node, each recognised by the name in its first line. */

import { messageOf } from '../../lib/base/errors.ts'
import { callAsRoot } from '../proxmox/as-root.ts'
import type { Verb } from '../proxmox/routing.ts'
import { setAilment } from '../world/ailments.ts'
import { systemOf } from '../world/insides.ts'
import { type Answer, failure, inGuest, lines, type Place } from '../world/place.ts'
import type { World } from '../world/world.ts'
import { answerForVm } from './agent-commands.ts'
import { cephCommand } from './ceph.ts'
import { checkupScripts } from './checkup-commands.ts'
import { answerTo, guestAnswer } from './commands.ts'
import { haMaintenance } from './ha-maintenance.ts'
import { answerInside } from './inside-commands.ts'
import { spaceScripts } from './space-commands.ts'
import { updateScripts } from './update-commands.ts'
import { zfsScripts } from './zfs-commands.ts'

type Script = (args: string[], place: Place, world: World, text: string) => Answer | Promise<Answer>

const VERBS: Record<string, Verb> = { create: 'POST', set: 'PUT', delete: 'DELETE' }

/** Ends with its task, as the real one does. */
const pvesh: Script = async ([verb = '', path = '', ...options], _, world) => {
  const method = VERBS[verb]
  if (!method) return failure(`No '${verb}' handler defined for '${path}'`)
  const given = options.flatMap((word, i) => (i % 2 ? [] : [[word.slice(2), options[i + 1]]]))
  try {
    return { out: `${(await callAsRoot(world, method, path, Object.fromEntries(given))) ?? ''}\n` }
  } catch (thrown) {
    return failure(messageOf(thrown).trimEnd(), 255)
  }
}

const inNetworkOfGuest: Script = (args, { node }, world, text) => {
  const guest = args[0] ? world.guest(args[0]) : systemOf(node)
  return (guest && answerInside(text, args, inGuest(guest, world), world)) ?? { code: 1 }
}

const closePorts: Script = ([vmid = ''], _, world) => {
  const guest = world.guest(vmid)
  if (!guest) return failure(`Configuration file for ${vmid} does not exist`)
  if (guest.nodeLacksNft) return failure('Neither the container nor its node has nftables.')
  guest.closedFromNode = guest.states.at(-1)?.status
  guest.hasLostRules = false
  return lines('end')
}

const scripts: Record<string, Script> = {
  pvesh,
  'close-ports': closePorts,
  'find-stray': (_, { node }) => lines(node.share?.isUnmounted ? 'stray' : 'empty'),
  'plug-port': (_, { node }) => {
    setAilment(node, 'ports-loose', false)
    return {}
  },
  'move-stray': () => ({}),
  'ha-maintenance': haMaintenance,
  ceph: cephCommand,
  ...checkupScripts,
  ...updateScripts,
  ...zfsScripts,
  ...spaceScripts,
  'space-content': async ([path = ''], _, world) =>
    lines(JSON.stringify(await callAsRoot(world, 'GET', path, {})), '== end'),
  unlock: ([cli = '', vmid = ''], place, world) => answerTo([cli, 'unlock', vmid], place, world),
  'ask-address': inNetworkOfGuest,
  'ask-http': inNetworkOfGuest,
  'ask-port': inNetworkOfGuest,
}

/** `words`: `sh -c SCRIPT sh ARGUMENTS…`. Undefined: it is none of them. */
export const answerOnNode = (
  words: string[],
  place: Place,
  world: World,
  input?: string,
): ReturnType<Script> | undefined => {
  const [program, , text = '', , ...args] = words
  if (program === 'perl' && !place.guest)
    return answerForVm(words, place.node.name, world, guestAnswer, input)
  const name = /^# jarvis (\S+)\n/.exec(text)?.[1] ?? ''
  if (program !== 'sh' || place.guest) return undefined
  if (Object.hasOwn(scripts, name)) return scripts[name]!(args, place, world, text)
  return answerInside(text, args, { ...place, guest: systemOf(place.node) }, world, input)
}
