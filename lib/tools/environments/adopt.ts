import * as z from 'zod'
import { toAppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { idInNotes, OWN_TAG } from '../../workspaces/environments/build/ownership.ts'
import { poolIn } from '../../workspaces/environments/build/placement.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import { guestTarget, vmidInput } from '../guests/target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { environmentsOf, keyOfEnvironment, nameInput } from './target.ts'

export const environmentAdopt = defineActionTool({
  name: 'environment_adopt',
  title: 'Adopt a container',
  description:
    'Marks an existing container as an environment, so that Jarvis may start, stop and delete it. Requires approval by a person, who must type the VMID.',
  topic: 'environments',
  // The command line offers it; models have enough tools.
  hidden: true,
  proof: 'the container has the tag and the line in its notes',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'Jarvis may then change and delete this container',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Adopt {label}',
    button: 'Adopt',
    event: 'adoption of',
    noun: 'Adoption',
    doing: 'being adopted',
  },
  tasks: [],
  input: () => z.strictObject({ vmid: vmidInput, name: nameInput }),
  key: ({ name }) => keyOfEnvironment(name),
  async prepare(context, { vmid, name }, { by }): Promise<PreparedAction> {
    const environments = environmentsOf(context)
    const { ref, label, targets, guest, fingerprint } = await guestTarget(context, vmid)
    const config = await context.proxmox.guests.config(ref)
    const other = environments.list().find((e) => e.vmid === vmid || e.name === name)
    const at = `/nodes/${ref.node}/lxc/${vmid}/config`
    return {
      label,
      targets,
      typed: String(vmid),
      fingerprint: `${fingerprint}|${config.digest}`,
      plan: {
        before:
          idInNotes(config) === undefined
            ? `${label} was not made by Jarvis.`
            : `Its notes name an environment that this Jarvis does not know: ${clean(config.description).slice(0, 80)}`,
        calls: [`PUT ${at} description="jarvis:env=${name}:ID …"`, `PUT ${at} tags=…;${OWN_TAG}`],
        expected: `${label} is the environment ${name}.`,
        isHarmless: true,
        undo: 'let Jarvis forget it, then remove the tag and the first line of its notes',
        goes: 'Nothing now. Jarvis may delete it later, after an approval',
        stays: 'Its files, settings and notes',
      },
      whyNot: other
        ? `There is an environment ${other.name} already.`
        : guest.kind !== 'lxc' || guest.template
          ? `${label} is not a container.`
          : await whyOutOfReach(context, ref),
      run: () => environments.adopt({ ref, config, name, by: by.name }),
      resume: async () => ({ result: 'ok' }),
      async readBack() {
        const environment = environments.list().find((e) => e.vmid === vmid)
        const isOurs = environment && (await environments.find(environment).catch(() => undefined))
        return {
          asExpected: isOurs !== undefined,
          text: `${label} is ${isOurs ? 'now' : 'not'} an environment.`,
        }
      },
    }
  },
})

const whyOutOfReach = async ({ proxmox }: ToolContext, ref: GuestRef) => {
  try {
    await proxmox.guests.config(ref, { role: 'environments' })
    return undefined
  } catch (thrown) {
    const pool = poolIn(await proxmox.permissions('environments'))
    if (toAppError(thrown).kind !== 'forbidden' || !pool) throw thrown
    return `Jarvis may change only containers of the pool ${pool}. Add it on a node: pveum pool modify ${pool} --vms ${ref.vmid}`
  }
}
