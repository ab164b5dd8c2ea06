/** `jarvis setup --remove` takes the access to one site out of Proxmox; `--remove-site` takes it out of the file. */
import { existsSync } from 'node:fs'
import { AppError, messageOf } from '../lib/base/errors.ts'
import { clean } from '../lib/base/log.ts'
import { DEFAULT_SITE, siteNamed } from '../lib/base/sites.ts'
import { applyPlan } from '../lib/startup/setup/apply-plan.ts'
import { findAnsweringNode } from '../lib/startup/setup/configured-nodes.ts'
import type { SessionOptions } from '../lib/startup/setup/first-connection.ts'
import { roles } from '../lib/startup/setup/options.ts'
import { tokenIdOf } from '../lib/startup/setup/plan.ts'
import { planRemoval } from '../lib/startup/setup/removal.ts'
import { demandRemovable, forgetHostKeys, removeSite } from '../lib/startup/setup/site-file.ts'
import { demandNoWork, readOpenWork } from '../lib/startup/setup/site-work.ts'
import type { Args } from './command.ts'
import { exit, type Io } from './io.ts'
import { logIn } from './setup-questions.ts'
import { changeKeysOf } from './setup-ssh.ts'
import { asText, chosenSite, configIn, mayChangeProxmox, tokenNameOf } from './setup-tokens.ts'

/** Without a configuration, `askForNode` gives the node, and the tokens are known by their name. */
export const removeAccess = async (
  file: string,
  args: Args,
  io: Io,
  askForNode: () => Promise<SessionOptions>,
): Promise<number> => {
  const config = existsSync(file) ? configIn(file, io) : undefined
  const cluster = config && chosenSite(args, config)
  const others = (config?.clusters ?? []).filter((site) => site !== cluster)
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
      ...others.map(
        ({ id = DEFAULT_SITE }) => `The access to ${id} stays. To remove it, add --site ${id}.`,
      ),
      'If it had an SSH key, delete its line, which ends in "jarvis", from /etc/pve/priv/authorized_keys, and from /root/.ssh/authorized_keys2 on each node.',
    ]
    io.out(args.values.json ? JSON.stringify({ removed, kept }) : lines.join('\n'))
    return exit.ok
  } finally {
    session.close()
  }
}

export const removeSiteFrom = async (
  file: string,
  name: string,
  args: Args,
  io: Io,
): Promise<number> => {
  const [at, id] = [{ ...io, file }, siteNamed(name)]
  demandRemovable(at, id)
  const isConfirmed =
    args.values.yes ||
    (io.isTTY && (await io.ask(`To remove the site, type ${name}:`, '')).trim() === name)
  if (!isConfirmed)
    throw new AppError('failed', `${name} was not removed.`, {
      next: 'To remove it without a question, add --yes.',
    })
  demandNoWork(id, await readOpenWork(configIn(file, io)))
  const { site, users, notes } = removeSite(at, id)
  const lines = [`${name} is removed from ${file}. Restart the server.`, ...notes]
  io.out(args.values.json ? JSON.stringify({ file, site: name, users, notes }) : lines.join('\n'))
  await changeKeysOf(file, io, (keys) => forgetHostKeys(keys, site))
  return exit.ok
}
