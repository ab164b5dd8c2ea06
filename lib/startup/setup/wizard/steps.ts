/** The steps of the set-up wizard. Each throws an AppError and then changes nothing. */

import { existsSync } from 'node:fs'
import type { Config } from '../../../base/config/config.ts'
import { AppError, messageOf } from '../../../base/errors.ts'
import { readTextFile } from '../../../base/input/text.ts'
import { DEFAULT_SITE, refIn } from '../../../base/sites.ts'
import { fingerprintOf, type Learned } from '../../../cluster/proxmox/tls.ts'
import { createHostKeys } from '../../../cluster/ssh/host-keys.ts'
import { demandNode } from '../address.ts'
import { applyPlan, type RoleToken } from '../apply-plan.ts'
import { amendConfig, draftConfig } from '../config-text.ts'
import { loginByPassword, loginByToken } from '../first-connection.ts'
import { type FoundCluster, type FoundNode, findNodes, isSignedBy, usableNodes } from '../nodes.ts'
import { nothingExists, plan, readExistingAccess, versionOf } from '../plan.ts'
import { demandNotInherited } from '../removed-sites.ts'
import { demandNotConnected, isSameCluster } from '../same-cluster.ts'
import {
  configAround,
  configOf,
  demandChangeable,
  type SiteFile,
  saveSite,
  siteIn,
} from '../site-file.ts'
import {
  draftOf,
  hostOf,
  keyBeside,
  readHostKeys,
  type SshLogin,
  type SshSetup,
  sharedIdentity,
  testLogin,
} from '../ssh-key.ts'
import { checkToken, type LackingPrivilege } from '../verify-token.ts'
import { demandWritable, writeConfig } from '../write-config.ts'
import type {
  AccessRequest,
  NodeEdit,
  ProxmoxLogin,
  WizardSite,
  WizardState,
  WizardValues,
} from './state.ts'

/** Read for each step, because the file may change meanwhile. Throws if `site` cannot be written. */
const configFor = (at: SiteFile, site: WizardSite | undefined): Config | undefined => {
  if (site) demandChangeable(at.file)
  const config = site ? configOf(at) : configAround(at, undefined)
  if (!config || !site) return config
  if (site.isNew && config.clusters.some(({ id }) => id === site.id))
    throw new AppError('conflict', `There is already a site ${site.id ?? DEFAULT_SITE}.`, {
      next: 'Choose another id.',
    })
  if (!site.isNew) siteIn(config, site.id)
  return config
}

const configIn = (state: WizardState) => configFor(state.options, state.values().site)

/** Protections and approvals belong to an id, so another cluster must not take it over by mistake. */
export const demandRightCluster = (state: WizardState, found: FoundCluster): void => {
  const config = configIn(state)
  const sites = config?.clusters ?? []
  const id = state.values().site?.id
  demandNotConnected(sites, id, found)
  if (config) demandNotInherited(config, id, found)
  const before = sites.find((site) => id !== undefined && site.id === id)
  if (before && !isSameCluster(before, found))
    throw new AppError('conflict', `This is another cluster than the site ${id}.`, {
      next: 'Add it as a site of its own under Settings, Cluster, Sites.',
    })
}

export const accessSteps = (state: WizardState) => {
  /** A new login keeps address and certificate, and discards everything after them. */
  const verifiedNode = () => {
    state.require('trusted')
    return {
      site: state.values().site,
      address: state.require('address'),
      certificate: state.require('certificate'),
      trusted: true,
    }
  }
  return {
    async readCertificate(address: string, site?: WizardSite) {
      const sites = configFor(state.options, site)?.clusters ?? []
      demandWritable(state.options.file)
      const certificate = await state.readCertificate(address)
      demandNotConnected(sites, site?.id, certificate)
      state.forgetLogin()
      state.replace({ site, address: address.trim(), certificate })
    },
    confirmCertificate(fingerprint: string) {
      const { leaf } = state.require('certificate')
      if (fingerprintOf(fingerprint) !== leaf.fingerprint)
        throw new AppError(
          'untrusted',
          'The confirmed certificate is not the one that the node shows.',
          {
            next: 'No password was sent. Enter the address again and compare the fingerprints.',
          },
        )
      state.update({ trusted: true })
      state.replace(verifiedNode())
    },
    async logIn(login: ProxmoxLogin, request: AccessRequest) {
      const opened = await loginByPassword(state.connection(), login)
      try {
        if (configIn(state)) {
          const { place } = state.require('certificate')
          demandRightCluster(state, await findNodes(opened, place, state.readCertificate))
        }
        const steps = plan(await readExistingAccess(opened), request.roles, request.places)
        state.storeLogin(opened)
        state.replace({ ...verifiedNode(), ...request, steps, who: opened.user })
      } catch (error) {
        opened.close()
        throw error
      }
    },
    planByHand(release: number, request: AccessRequest) {
      const nothing = nothingExists(versionOf({ version: `${release}.0` }))
      const steps = plan(nothing, request.roles, request.places)
      state.replace({ ...verifiedNode(), ...request, steps })
      state.forgetLogin()
    },
  }
}

export const tokenSteps = (state: WizardState) => {
  const checkAll = async (tokens: RoleToken[]): Promise<LackingPrivilege[]> => {
    const missing: LackingPrivilege[] = []
    const { places } = state.values()
    for (const token of tokens)
      missing.push(...(await checkToken(state.connection(), token, places)))
    return missing
  }
  /** New tokens discard everything that was found and checked with the old ones. */
  const replaceTokens = (tokens: RoleToken[], missing?: LackingPrivilege[]) => {
    const {
      missing: _,
      cluster: __,
      reviewed: ___,
      ssh: _h,
      sshDone: _d,
      ...before
    } = state.values()
    const change: WizardValues = { ...before, who: undefined, tokens }
    state.replace(missing ? { ...change, missing } : change)
  }
  return {
    async applyPlan() {
      const steps = state.require('steps')
      const { roles, places } = state.values()
      const session = state.session()
      if (!session || !roles)
        throw new AppError('conflict', 'The login has ended.', {
          next: 'Log in again, or run the commands by hand.',
        })
      try {
        replaceTokens(await applyPlan(session, steps))
      } catch (error) {
        // Some steps may have been done: plan again, including tokens whose secret was lost.
        const existing = await readExistingAccess(session).catch(() => undefined)
        if (existing) state.update({ steps: plan(existing, roles, places) })
        throw error
      }
      state.forgetLogin()
      state.update({ missing: await checkAll(state.require('tokens')) })
    },
    async useTokens(tokens: RoleToken[]) {
      state.require('steps')
      const missing = await checkAll(tokens)
      state.forgetLogin()
      replaceTokens(tokens, missing)
    },
    async check() {
      state.update({ missing: await checkAll(state.require('tokens')) })
    },
  }
}

const knownNodes = (state: WizardState) =>
  configIn(state)?.clusters.find(({ id }) => id === state.values().site?.id)?.nodes ?? []

type Learn = (address: string) => Promise<Learned>

export const nodeSteps = (state: WizardState) => ({
  async findNodes() {
    const audit = state.require('tokens').find((t) => t.roles.includes('audit'))!
    const reader = loginByToken(state.connection(), audit)
    try {
      const cluster = await findNodes(
        reader,
        state.require('certificate').place,
        state.readCertificate,
      )
      demandRightCluster(state, cluster)
      const known = knownNodes(state)
      const nodes = cluster.nodes.map((node) => {
        const { aliases, mac = node.mac } = known.find(({ name }) => name === node.name) ?? {}
        return { ...node, aliases, mac }
      })
      const { reviewed: _, ssh: __, sshDone: ___, ...before } = state.values()
      state.replace({ ...before, cluster: { ...cluster, nodes } })
    } finally {
      reader.close()
    }
  },
  async editNodes(edits: Map<string, NodeEdit>) {
    const cluster = state.require('cluster')
    const nodes: FoundNode[] = []
    for (const node of cluster.nodes)
      nodes.push(await edited(node, edits.get(node.name), cluster.ca, state.readCertificate))
    // A changed address may belong to another machine, so host keys must be confirmed again.
    const { ssh: _, sshDone: __, ...before } = state.values()
    state.replace({ ...before, cluster: { ...cluster, nodes }, reviewed: true })
  },
})

/** Accepts a new address only if the node's own certificate is shown there. */
const edited = async (
  node: FoundNode,
  edit: NodeEdit | undefined,
  ca: string | undefined,
  learn: Learn,
): Promise<FoundNode> => {
  if (!edit) return node
  const { address, aliases, mac } = edit
  const changed: FoundNode = { ...node, address, aliases, mac: mac || undefined }
  if (address === node.address) return changed
  const { leaf } = await learn(address)
  const expected = node.foreign ?? node.fingerprint
  if (expected && leaf.fingerprint !== expected)
    throw new AppError(
      'untrusted',
      `The machine at ${address} is not ${node.name}: its certificate differs.`,
      {
        next: `Expected ${expected}, got ${leaf.fingerprint}.`,
      },
    )
  if (!node.foreign) return changed
  // The address was corrected, so the node is treated like the others again.
  const { foreign: _, failure: __, ...corrected } = changed
  const signed = ca ? isSignedBy(leaf.pem, ca) : false
  return { ...corrected, fingerprint: leaf.fingerprint, signed }
}

export const sshSteps = (state: WizardState) => {
  const { clock, file, lookup, db } = state.options
  const nodes = () => usableNodes(state.require('cluster'))
  const reviewedNodes = () => {
    state.require('reviewed')
    return nodes()
  }
  const shared = () => sharedIdentity(configIn(state), state.values().site?.id)
  return {
    /** Uses the key in a file, or creates one, and reads the host key of each node. */
    async chooseSshKey(named: string | undefined, login: SshLogin) {
      const all = reviewedNodes()
      for (const { address } of all) await demandNode(address, lookup)
      const key = await keyBeside(shared(), file, named)
      const shown = await readHostKeys(all, login, clock)
      const ssh: SshSetup = {
        ...login,
        ...key,
        hostKeys: shown,
        confirmed: new Map(),
        loginErrors: new Map(),
      }
      const { sshDone: _, ...before } = state.values()
      state.replace({ ...before, ssh })
    },
    /** Confirms host keys by node and fingerprint, and tests the login to those nodes. */
    async confirmHostKeys(fingerprints: ReadonlyMap<string, string>, crashEvidence = false) {
      const ssh = state.require('ssh')
      const agreed: SshSetup['confirmed'] = new Map()
      for (const [node, fingerprint] of fingerprints) {
        const key = ssh.hostKeys.find((s) => s.node === node)?.key
        if (key?.fingerprint !== fingerprint)
          throw new AppError(
            'untrusted',
            `The confirmed host key of ${node} is not the one that it showed.`,
            {
              next: 'Read the host keys again and compare the fingerprints.',
            },
          )
        agreed.set(node, key)
      }
      const entered = await Promise.all(
        nodes()
          .filter(({ name }) => agreed.has(name))
          .map(async (node): Promise<[string, string]> => {
            const key = agreed.get(node.name)!
            return [node.name, await testLogin(hostOf(node, ssh), key, ssh, clock)]
          }),
      )
      state.update({
        ssh: { ...ssh, confirmed: agreed, loginErrors: new Map(entered), crashEvidence },
        sshDone: true,
      })
    },
    withoutSsh() {
      reviewedNodes()
      const { ssh: _, ...before } = state.values()
      state.replace({ ...before, sshDone: true })
    },
    /** Stores the confirmed host keys; `by` is who confirmed them. */
    storeHostKeys(by: string) {
      const keys = createHostKeys({ db, clock })
      const { site, ssh } = state.values()
      for (const [node, key] of ssh?.confirmed ?? []) keys.accept(refIn(site?.id, node), key, by)
    },
  }
}

export const fileSteps = (state: WizardState, storeHostKeys: (by: string) => void) => {
  const { file, root, port } = state.options
  return {
    /** Error of an existing configuration file: undefined = no file, '' = a valid one. */
    existingFileError: () => (existsSync(file) ? configError(state.options) : undefined),
    /** `by`: who confirmed the host keys. */
    write({ overwrite, by }: { overwrite: boolean; by: string }) {
      state.require('sshDone')
      const { ssh, site, timeZone } = state.values()
      const draft = {
        timeZone,
        site: site && { id: site.id, name: site.name },
        cluster: state.require('cluster'),
        tokens: state.require('tokens'),
        port: port || undefined,
        ssh: ssh && draftOf(file, ssh),
      }
      if (configIn(state) && (overwrite || site?.isNew)) {
        // Aliases and MAC addresses are those of the form.
        const known = knownNodes(state).map((node) => ({ ...node, aliases: [], mac: undefined }))
        saveSite(state.options, draft, known)
        return storeHostKeys(by)
      }
      const fresh = draftConfig(draft)
      const before = overwrite && existsSync(file) ? readTextFile(file) : undefined
      const amended = before === undefined ? undefined : amendConfig(before, draft)
      try {
        writeConfig(file, amended ?? fresh, { root, overwrite })
      } catch (error) {
        // The old file was already invalid, so its other settings cannot be kept.
        if (!amended || !(error instanceof AppError) || error.kind !== 'invalid') throw error
        writeConfig(file, fresh, { root, overwrite })
      }
      storeHostKeys(by)
    },
  }
}

const configError = (at: SiteFile): string => {
  try {
    configOf(at)
    return ''
  } catch (error) {
    return messageOf(error)
  }
}
