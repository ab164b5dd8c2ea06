/** Environments as SSH hosts: for terminals, for commands, and for the build itself. */
import type { SshHost } from '../../../base/config/connections.ts'
import { hostNameOf } from './services.ts'
import type { Environment, EnvironmentStore } from './store.ts'

/** `port`: the SSH port of containers; only the simulated cluster has another one than 22. */
export const environmentHosts = (
  store: Pick<EnvironmentStore, 'list'>,
  userOf: (environment: Environment) => string,
  port = 22,
): SshHost[] =>
  store.list().flatMap((environment) => {
    const { address, vmid } = environment
    if (!address || !vmid) return []
    const user = userOf(environment)
    const name = hostNameOf(environment)
    return [
      { name, aliases: [String(vmid)], address, port, user, isGuest: true, hasOneTerminal: true },
    ]
  })

/** Those that are built and whose file has settings for Claude Code. */
export const environmentsWithClaude = (store: Pick<EnvironmentStore, 'list'>) =>
  store.list().flatMap((environment) => {
    const { name, readyAt, settings } = environment
    if (!settings.claude || readyAt === undefined || environment.isTemplate) return []
    return [{ name, host: hostNameOf(environment), settings: settings.claude }]
  })

/** Terminals and commands log in as the user of the environment, not as root. */
export const userOf = ({ settings }: Environment): string => settings.access.user
