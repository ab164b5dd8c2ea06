/** Carries out the accepted plan: login, tokens, SSH and the configuration file. */

import { existsSync } from 'node:fs'
import { AppError, messageOf, toAppError } from '../../../base/errors.ts'
import { isTimeZone } from '../../../base/format.ts'
import { applyPlan, type RoleToken, undoSteps } from '../apply-plan.ts'
import { loginByPassword, loginByToken, type SetupSession } from '../first-connection.ts'
import { installKey } from '../install-key.ts'
import { findNodes, usableNodes } from '../nodes.ts'
import { plan, readExistingAccess, type SetupStep } from '../plan.ts'
import { demandChangeable } from '../site-file.ts'
import type { LackingPrivilege } from '../verify-token.ts'
import { demandWritable } from '../write-config.ts'
import { readExisting } from './proposal.ts'
import type { NodeEdit, WizardState } from './state.ts'
import { demandRightCluster, fileSteps, nodeSteps, sshSteps, tokenSteps } from './steps.ts'
import { markFinished, markUnfinished } from './unfinished.ts'

export type Acceptance = {
  /** This is the id of the proposal that was on the screen. */
  plan: string
  by: string
  otp: string | undefined
  /** The owner has made these tokens, if the proposal has no login. */
  tokens: RoleToken[] | undefined
  withSsh: boolean
  crashEvidence: boolean
  /** Gets the commands that were sent to Proxmox, for the audit log. */
  onCommands(steps: SetupStep[], isDone: boolean): void
}

/** These parts do not work yet, although the cluster is connected. */
export type Shortfalls = { nodes: string[]; ssh: string[]; missing: LackingPrivilege[] }

export const accept = async (state: WizardState, acceptance: Acceptance): Promise<Shortfalls> => {
  const { options } = state
  if (state.require('proposal').id !== acceptance.plan)
    throw new AppError('conflict', 'The plan has changed since that page was opened.', {
      next: 'No password was sent. Read this plan, and accept it if it is right.',
    })
  demandWritable(options.file)
  if (existsSync(options.file)) demandChangeable(options.file)
  state.update({ trusted: true })
  const session = await logIn(state, acceptance)
  try {
    await readCluster(state, session)
    if (acceptance.tokens) return await connectWith(state, acceptance.tokens, acceptance)
    return await connectWithNewTokens(state, session, acceptance)
  } finally {
    session.close()
  }
}

const logIn = async (state: WizardState, { tokens, otp }: Acceptance): Promise<SetupSession> => {
  const reader = tokens?.find(({ roles }) => roles.includes('audit'))
  if (reader) return loginByToken(state.connection(), reader)
  const user = state.require('proposal').user!
  try {
    return await loginByPassword(state.connection(), {
      user,
      password: state.require('password'),
      otp,
    })
  } catch (thrown) {
    const { kind, details } = toAppError(thrown)
    if (details?.tfa || (kind !== 'unauthorized' && kind !== 'untrusted')) throw thrown
    state.update({ password: undefined, trusted: false })
    if (kind === 'untrusted') throw thrown
    throw new AppError(
      'unauthorized',
      `Proxmox refused the password${otp ? ' or the code' : ''} of ${user}.`,
      {
        next: 'Nothing was changed. Enter the login that you use for the Proxmox web interface.',
      },
    )
  }
}

const readCluster = async (state: WizardState, session: SetupSession): Promise<void> => {
  const { site, addresses, isFirst } = state.require('proposal')
  const cluster = await findNodes(
    session,
    state.require('certificate').place,
    state.readCertificate,
  )
  demandRightCluster(state, cluster)
  const names = cluster.nodes.map(({ name }) => name)
  const unknown = [...addresses.keys()].find((name) => !names.includes(name))
  if (unknown)
    throw new AppError('invalid', `The cluster has no node ${unknown}.`, {
      next: `Its nodes are ${names.join(', ')}. Go back, and correct the addresses under More options.`,
    })
  const known = readExisting(state.options, site?.id).site?.nodes ?? []
  const edits = new Map<string, NodeEdit>()
  for (const node of cluster.nodes) {
    const { aliases = [], mac = node.mac ?? '' } =
      known.find(({ name }) => name === node.name) ?? {}
    edits.set(node.name, { address: addresses.get(node.name) ?? node.address, aliases, mac })
  }
  state.update({ cluster })
  await nodeSteps(state).editNodes(edits)
  const [entry] = state.require('cluster').nodes
  if (entry?.foreign)
    throw new AppError('untrusted', `${entry.name} ${entry.failure}.`, {
      next: 'Nothing was changed. Go back, and enter the address of the node itself instead of a proxy.',
    })
  if (isFirst && !state.options.env.TZ)
    state.update({ timeZone: await readTimeZone(session, names[0]!) })
}

/** Without the node's zone, Jarvis uses that of its own machine. */
const readTimeZone = async (session: SetupSession, node: string): Promise<string | undefined> => {
  const time = await session
    .call<{ timezone?: string }>('GET', `/nodes/${node}/time`)
    .catch(() => undefined)
  return time?.timezone && isTimeZone(time.timezone) ? time.timezone : undefined
}

const connectWithNewTokens = async (
  state: WizardState,
  session: SetupSession,
  acceptance: Acceptance,
): Promise<Shortfalls> => {
  const { roles, places, tokenName, isRenewal } = state.require('proposal')
  const steps = plan(await readExistingAccess(session), roles, places, tokenName)
  const begun: SetupStep[] = []
  markUnfinished(state.options, tokenName)
  let shortfalls: Shortfalls
  try {
    const tokens = await applyPlan(session, steps, (step) => begun.push(step))
    shortfalls = await connectWith(state, tokens, acceptance)
  } catch (thrown) {
    const isUndone = !isRenewal && (await undoSteps(session, begun))
    if (isUndone) markFinished(state.options)
    acceptance.onCommands(begun, false)
    const { kind, message } = toAppError(thrown)
    const keyNote = state.values().ssh
      ? ' Its SSH key stays on the nodes for the next attempt.'
      : ''
    throw new AppError(kind, message, {
      cause: thrown,
      next: isUndone
        ? `Jarvis has removed the users and tokens that it had made.${keyNote} You can accept the plan again.`
        : 'Accept the plan again, and Jarvis completes what it has begun.',
    })
  }
  acceptance.onCommands(begun, true)
  return shortfalls
}

const connectWith = async (
  state: WizardState,
  tokens: RoleToken[],
  acceptance: Acceptance,
): Promise<Shortfalls> => {
  const { options } = state
  state.update({ tokens, places: state.require('proposal').places })
  await tokenSteps(state).check()
  const ssh = acceptance.withSsh ? await connectSsh(state, acceptance) : []
  state.update({ sshDone: true })
  fileSteps(state, sshSteps(state).storeHostKeys).write({ overwrite: true, by: acceptance.by })
  markFinished(options)
  const failed = state.require('cluster').nodes.filter(({ failure }) => failure)
  const nodes = failed.map(({ name, failure, online, foreign }) =>
    online && !foreign ? `${name}: ${failure}` : `${name} ${failure}.`,
  )
  return { nodes, ssh, missing: state.require('missing') }
}

/** Returns what has failed. Monitoring works without SSH, so no failure ends the set-up. */
const connectSsh = async (state: WizardState, { crashEvidence }: Acceptance): Promise<string[]> => {
  const { hostKey, key, ssh: login, canInstallKey } = state.require('proposal')
  if (!hostKey.key) return []
  try {
    const ssh = await installKey({
      nodes: usableNodes(state.require('cluster')),
      hostKey: hostKey.key,
      access: { ...login, ...key },
      password: canInstallKey ? state.values().password : undefined,
      clock: state.options.clock,
    })
    state.update({ ssh: { ...ssh, crashEvidence } })
    return [...ssh.loginErrors.values()].filter(Boolean)
  } catch (error) {
    return [messageOf(error)]
  }
}
