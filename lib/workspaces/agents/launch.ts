/** What Jarvis asks an environment before it starts an agent there. */
import { isIP } from 'node:net'
import { agentOf } from '../../base/agents.ts'
import { AppError } from '../../base/errors.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import { driverOf } from './drivers/driver.ts'
import { labelled, quotedPath } from './runner.ts'
import type { ClaudeTarget } from './types.ts'

/** The IP address from which an environment sees Jarvis connect; it is right behind Docker's NAT, too. */
export const ownAddressIn = async (
  ssh: Pick<Ssh, 'exec'>,
  { host }: ClaudeTarget,
): Promise<string> => {
  const { stdout } = await ssh.exec(host, labelled('address', 'echo "$SSH_CONNECTION"'))
  const [address = ''] = stdout.split(' ')
  return isIP(address) ? address : '127.0.0.1'
}

/**
 * The installed version, and a warning if it is not the one of the environment's file or was never tested.
 * Throws `conflict` if there is none.
 */
export const checkVersion = async (
  ssh: Pick<Ssh, 'exec'>,
  { name, host, settings }: ClaudeTarget,
): Promise<{ version: string; warning?: string | undefined }> => {
  const agent = agentOf(settings)
  const { stdout } = await ssh.exec(
    host,
    labelled('version', `PATH="$HOME/.local/bin:$PATH"; ${agent.id} --version`),
  )
  const version = /(?<!\d)\d+\.\d+\.\d+/.exec(stdout)?.[0]
  if (!version)
    throw new AppError('conflict', `${agent.name} is not installed in ${name}.`, {
      next: 'Apply the file of the environment, or build it again.',
    })
  const wanted = settings.version
  if (wanted && wanted !== version)
    return { version, warning: `${agent.name} is ${version} here, the file says ${wanted}.` }
  return driverOf(settings).testedVersions.includes(version)
    ? { version }
    : { version, warning: `Jarvis was not tested with ${agent.name} ${version}.` }
}

/** An argument of a program can have 128 kB. */
const LONGEST_NOTES = 60_000

/** Claude Code would read these files only together with the settings of the repository. A link may not lead out of it. */
export const readNotes = async (
  ssh: Pick<Ssh, 'exec'>,
  host: string,
  folder: string,
): Promise<string> => {
  const script = `cd ${quotedPath(folder)} 2>/dev/null || exit 0
for name in CLAUDE.md .claude/CLAUDE.md; do
  case $(realpath -e $name 2>/dev/null) in "$(pwd -P)"/*) [ ! -f $name ] || cat $name ;; esac
done | head -c ${LONGEST_NOTES}`
  const { stdout } = await ssh.exec(host, labelled('notes', script))
  return stdout.replaceAll('\0', '').trim()
}
