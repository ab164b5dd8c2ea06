/** State of a running set-up wizard: confirmed values, and the login while it is needed. */

import type { Clock } from '../../../base/clock.ts'
import type { ProcessVariables } from '../../../base/config/config.ts'
import type { TokenRole } from '../../../base/config/connections.ts'
import type { Db } from '../../../base/db/db.ts'
import { AppError } from '../../../base/errors.ts'
import { type Learned, learnCertificate } from '../../../cluster/proxmox/tls.ts'
import { demandNode, type HostResolver } from '../address.ts'
import type { RoleToken } from '../apply-plan.ts'
import type { SiteLabel } from '../config-text.ts'
import type { SessionOptions, SetupSession } from '../first-connection.ts'
import type { FoundCluster } from '../nodes.ts'
import type { SetupStep } from '../plan.ts'
import type { Places } from '../rights.ts'
import type { SshSetup } from '../ssh-key.ts'
import type { LackingPrivilege } from '../verify-token.ts'
import type { SetupProposal } from './proposal.ts'

/** Only `address` and `plan` have a screen. Scripts can still post each step by itself. */
export const stages = [
  'address',
  'certificate',
  'access',
  'plan',
  'check',
  'nodes',
  'ssh',
  'write',
] as const
export type WizardStage = (typeof stages)[number]
export const isStage = (word: string): word is WizardStage =>
  (stages as readonly string[]).includes(word)

/** The site that the wizard adds or renews. */
export type WizardSite = SiteLabel & { isNew: boolean }

/** Values confirmed so far. */
export type WizardValues = {
  /** Undefined: the site without an id, whether it exists or not. */
  site?: WizardSite | undefined
  proposal?: SetupProposal
  /** The password waits here until the plan is accepted or the session ends. No view gets it. */
  password?: string | undefined
  timeZone?: string | undefined
  address?: string
  certificate?: Learned
  /** The operator has confirmed the certificate. */
  trusted?: boolean
  roles?: TokenRole[]
  places?: Places
  steps?: SetupStep[]
  /** The user whose login can apply the plan; undefined = the commands are run by hand. */
  who?: string | undefined
  tokens?: RoleToken[]
  missing?: LackingPrivilege[]
  cluster?: FoundCluster
  reviewed?: boolean
  /** Undefined = without SSH. */
  ssh?: SshSetup
  /** The SSH step is done, with or without SSH. */
  sshDone?: boolean
}

export type ProxmoxLogin = { user: string; password: string; otp?: string | undefined }
export type AccessRequest = { roles: TokenRole[]; places: Places }
export type NodeEdit = { address: string; aliases: string[]; mac: string }

export type WizardOptions = {
  clock: Clock
  /** The configuration file to write. */
  file: string
  root: string
  /** For a file that leaves secrets to variables. */
  env: ProcessVariables
  /** The port on which Jarvis serves, for the configuration. */
  port: number
  lookup?: HostResolver | undefined
  /** Where the confirmed host keys are stored. */
  db: Db
}

export type WizardState = {
  options: WizardOptions
  values(): Readonly<WizardValues>
  /** Replaces all values, so that later steps have to be done again. */
  replace(change: WizardValues): void
  /** Changes single values and keeps the others. */
  update(change: WizardValues): void
  /** Returns a value. Throws `conflict` if its step has not been done. */
  require<K extends keyof WizardValues>(key: K): NonNullable<WizardValues[K]>
  /** Options for a connection to the node whose certificate was confirmed. */
  connection(): SessionOptions
  /** Reads the certificate at an address, after checking that the address is allowed. */
  readCertificate(address: string): Promise<Learned>
  session(): SetupSession | undefined
  storeLogin(session: SetupSession): void
  forgetLogin(): void
  clear(): void
}

export const createWizardState = (options: WizardOptions): WizardState => {
  const { clock } = options
  let values: WizardValues = {}
  let session: SetupSession | undefined
  const require: WizardState['require'] = (key) => {
    const value = values[key]
    if (value) return value
    throw new AppError('conflict', 'An earlier step is missing.', {
      next: 'Do the steps in order.',
    })
  }
  const forgetLogin = () => {
    session?.close()
    session = undefined
  }
  return {
    options,
    values: () => values,
    replace(change) {
      values = change
    },
    update(change) {
      values = { ...values, ...change }
    },
    require,
    connection() {
      require('trusted')
      const { place, leaf } = require('certificate')
      return { place, trust: { fingerprint: leaf.fingerprint }, clock }
    },
    async readCertificate(address) {
      await demandNode(address, options.lookup)
      return learnCertificate(address, { clock })
    },
    session: () => session,
    storeLogin(opened) {
      forgetLogin()
      session = opened
    },
    forgetLogin,
    clear() {
      forgetLogin()
      values = {}
    },
  }
}
