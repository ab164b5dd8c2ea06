import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { isHarmlessSetting } from '../../safety/commands/allowed/guest-settings.ts'
import { defineReadOnlyTool, refusal } from '../define-tool.ts'
import { joinNames } from '../find-target.ts'
import { guestTarget, vmidInput } from '../guests/target.ts'
import { joinLines } from '../text-table.ts'

const TIMEOUT_MS = seconds(5)
const MAX_SETTINGS = 60
const MAX_VALUE_LENGTH = 200

export const guestConfig = defineReadOnlyTool({
  name: 'guest_config',
  title: 'Configuration of a guest',
  description:
    'Settings of one guest as Proxmox names them: cores, memory, disks, network cards, boot order, features, devices. Without notes, passwords and keys.',
  topic: 'guests',
  rules: {
    tier: {
      lowest: 'GREEN',
      highest: 'GREEN',
      reason: 'reads the settings of a guest that hold no secret',
    },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({ vmid: vmidInput }),
  read: async (context, { vmid }) => {
    const { ref, label, status } = await guestTarget(context, vmid)
    if (!status)
      throw refusal(
        'state',
        'conflict',
        `The node of ${label} does not answer.`,
        'See node_status.',
      )
    const { all } = await context.proxmox.guests.config(ref, { timeout: TIMEOUT_MS })
    const keys = Object.keys(all)
      .filter((key) => key !== 'digest')
      .sort()
    const shown = keys.filter(isHarmlessSetting).slice(0, MAX_SETTINGS)
    const omitted = keys.filter((key) => !shown.includes(key))
    const settings = shown.map((key) => [key, plainValue(all[key]!)] as const)
    return {
      text: joinLines([
        `${label} on ${nameOf(ref.node)}, read just now. Memory and swap are in MiB.`,
        ...settings.map(([key, value]) => `${key}: ${value}`),
        omitted.length > 0 && `Not shown: ${joinNames(omitted)}`,
      ]),
      data: { vmid, node: ref.node, settings: Object.fromEntries(settings) },
    }
  },
})

/** Keeps the separators of a property string, and reduces what stands between them to names. */
const plainValue = (value: string): string =>
  value.slice(0, MAX_VALUE_LENGTH).replace(/[^,;=]+/g, (part) => nameOf(part))
