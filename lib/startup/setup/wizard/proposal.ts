/** Makes the plan that the owner accepts. It needs only handshakes, so no password is sent for it. */
import { randomBytes } from 'node:crypto'
import type { SiteConfig } from '../../../base/config/cluster.ts'
import type { Config } from '../../../base/config/config.ts'
import type { TokenRole } from '../../../base/config/connections.ts'
import { refIn, type SiteId } from '../../../base/sites.ts'
import { nothingExists, plan, type SetupStep, userOf, versionOf } from '../plan.ts'
import { configOf } from '../site-file.ts'
import {
  type HostKeyResult,
  hostOf,
  keyBeside,
  type SshKey,
  type SshLogin,
  sharedIdentity,
  tryHostKey,
} from '../ssh-key.ts'
import type {
  AccessRequest,
  ProxmoxLogin,
  WizardOptions,
  WizardSite,
  WizardState,
} from './state.ts'
import { accessSteps } from './steps.ts'
import { readUnfinished } from './unfinished.ts'

export type WizardAnswers = AccessRequest & {
  address: string
  site: WizardSite | undefined
  /** Without a login, the owner makes the tokens. */
  login: ProxmoxLogin | undefined
  ssh: SshLogin
  keyFile: string | undefined
  /** These addresses, by node, replace those that the cluster reports. */
  addresses: Map<string, string>
  /** The form without its password is kept, so that it can be shown again. */
  form: Record<string, string>
}

export type SetupProposal = Omit<WizardAnswers, 'login'> & {
  /** The id ties an acceptance to the plan that was on the screen. */
  id: string
  user: string | undefined
  tokenName: string
  /** These are the commands for a cluster that has nothing of Jarvis yet. */
  steps: SetupStep[]
  key: SshKey
  hostKey: HostKeyResult
  canInstallKey: boolean
  /** No cluster is connected yet, so the consents for all sites are still open. */
  isFirst: boolean
  /** The site has working tokens, which the plan replaces. */
  isRenewal: boolean
}

/** A missing or invalid file has nothing to keep; the steps say what is wrong with it. */
export const readExisting = (
  options: WizardOptions,
  id: SiteId,
): { config?: Config; site?: SiteConfig | undefined } => {
  try {
    const config = configOf(options)
    return { config, site: config.clusters.find((one) => one.id === id) }
  } catch {
    return {}
  }
}

export type Defaults = SshLogin & { roles: TokenRole[] }

/** A renewal starts from what the site has. */
export const readDefaults = (options: WizardOptions, id: SiteId): Defaults => {
  const { config, site } = readExisting(options, id)
  const name = refIn(id, site?.nodes[0]?.name ?? '')
  const { user = 'root', port = 22 } = config?.ssh.hosts.find((host) => host.name === name) ?? {}
  return { user, port, roles: site?.tokens.flatMap(({ roles }) => roles) ?? ['audit', 'operate'] }
}

/** The plan cannot know the tokens of another Jarvis, so it takes a name that replaces none of them. */
const chooseTokenName = (options: WizardOptions, site: SiteConfig | undefined): string =>
  site?.tokens.find(({ id }) => id.startsWith(`${userOf('audit')}!`))?.id.split('!')[1] ??
  readUnfinished(options) ??
  `jarvis-${randomBytes(3).toString('hex')}`

export const propose = async (
  state: WizardState,
  { login, ...answers }: WizardAnswers,
): Promise<void> => {
  const { options } = state
  const { address, roles, places, ssh, keyFile } = answers
  await accessSteps(state).readCertificate(address, answers.site)
  const { place } = state.require('certificate')
  const { config, site } = readExisting(options, answers.site?.id)
  const identity = config?.ssh.identity
  const keepsKey = !keyFile && (identity?.keyFile || identity?.agent)
  const key = await keyBeside(
    keepsKey ? identity : sharedIdentity(config, answers.site?.id),
    options.file,
    keyFile,
  )
  const tokenName = login ? chooseTokenName(options, site) : 'jarvis'
  // Port 443 belongs to a reverse proxy, whose own SSH server must not get the node's password.
  const isProxied = place.port === 443
  const proposal: SetupProposal = {
    ...answers,
    id: randomBytes(8).toString('hex'),
    user: login?.user,
    tokenName,
    steps: plan(nothingExists(versionOf({ version: '9.0' })), roles, places, tokenName),
    key,
    hostKey: await tryHostKey(
      hostOf({ name: 'Proxmox', address, online: true }, ssh),
      options.clock,
    ),
    canInstallKey: login?.user === `${ssh.user}@pam` && key.keyFile !== undefined && !isProxied,
    isFirst: !config,
    isRenewal: site !== undefined,
  }
  state.update({ proposal, password: login?.password })
}
