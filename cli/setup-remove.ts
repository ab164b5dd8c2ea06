/** `jarvis setup --remove`: takes the access of this installation out of Proxmox. */
import { existsSync } from 'node:fs'
import { AppError, messageOf } from '../lib/base/errors.ts'
import { clean } from '../lib/base/log.ts'
import { applyPlan } from '../lib/setup/apply-plan.ts'
import { findAnsweringNode } from '../lib/setup/configured-nodes.ts'
import type { SessionOptions } from '../lib/setup/first-connection.ts'
import { roles } from '../lib/setup/options.ts'
import { tokenIdOf } from '../lib/setup/plan.ts'
import { planRemoval } from '../lib/setup/removal.ts'
import type { Args } from './command.ts'
import { exit, type Io } from './io.ts'
import { logIn } from './setup-questions.ts'
import { asText, configIn, mayChangeProxmox, tokenNameOf } from './setup-tokens.ts'

/** Without a configuration, `askForNode` gives the node, and the tokens are known by their name. */
export const removeAccess = async (
  file: string,
  args: Args,
  io: Io,
  askForNode: () => Promise<SessionOptions>,
): Promise<number> => {
  const cluster = existsSync(file) ? configIn(file, io).cluster : undefined
  const name = tokenNameOf(args)
  const own =
    cluster && !name
      ? cluster.tokens.map(({ id }) => id)
      : roles.map((role) => tokenIdOf(role, name))
  const node =
    cluster && !args.values.address
      ? await findAnsweringNode(cluster, io.clock).catch((cause) => {
          throw new AppError(
            'unreachable',
            `No node of ${file} accepts its token: ${messageOf(cause)}`,
            {
              next: 'Name a node with --address HOST.',
            },
          )
        })
      : await askForNode()
  const { session } = await logIn(args, io, node, [])
  try {
    const { steps, kept } = await planRemoval(session, own)
    if (steps.length > 0) {
      io.err(`Every Jarvis that uses these tokens loses its access:\n${asText(steps)}`)
      if (!(await mayChangeProxmox(args, io, 'no')))
        throw new AppError('failed', 'Nothing was changed in Proxmox.', {
          next: 'Add --yes, or run the commands in a root shell on a node.',
        })
      await applyPlan(session, steps)
    }
    const removed = steps.map(({ command }) => command)
    const lines = [
      steps.length > 0 ? 'The access to Proxmox is removed.' : 'There is nothing to remove.',
      ...kept.map(clean),
      'If it had an SSH key, delete its line, which ends in "jarvis", from /etc/pve/priv/authorized_keys.',
    ]
    io.out(args.values.json ? JSON.stringify({ removed, kept }) : lines.join('\n'))
    return exit.ok
  } finally {
    session.close()
  }
}
