/**
 * `jarvis setup`: connects a cluster and writes jarvis.yaml. Asks the questions of `lib/startup/setup/`;
 * options answer them for scripts.
 */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { ClusterConfig, SiteConfig } from '../../lib/base/config/cluster.ts'
import { isPackage, placesOf as ownPlaces } from '../../lib/base/config/locate.ts'
import { AppError } from '../../lib/base/errors.ts'
import { readTextFile } from '../../lib/base/input/text.ts'
import { ANSWER_MINUTES } from '../../lib/base/limits.ts'
import { clean } from '../../lib/base/log.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { createFileCopies } from '../../lib/cluster/changes/copies.ts'
import { type Learned, learnCertificate } from '../../lib/cluster/proxmox/tls.ts'
import { createConsent } from '../../lib/jobs/versions/consent.ts'
import { createSettings } from '../../lib/safety/settings.ts'
import type { RoleToken } from '../../lib/startup/setup/apply-plan.ts'
import { changeDatabase } from '../../lib/startup/setup/change-database.ts'
import { amendConfig, draftConfig, type SiteLabel } from '../../lib/startup/setup/config-text.ts'
import type { SessionOptions } from '../../lib/startup/setup/first-connection.ts'
import { type FoundCluster, findNodes, usableNodes } from '../../lib/startup/setup/nodes.ts'
import { rolesFrom } from '../../lib/startup/setup/options.ts'
import {
  findFreeTokenName,
  nothingExists,
  plan,
  readExistingAccess,
  type SetupStep,
  versionOf,
} from '../../lib/startup/setup/plan.ts'
import { demandNotInherited } from '../../lib/startup/setup/removed-sites.ts'
import { demandNotConnected, isSameCluster } from '../../lib/startup/setup/same-cluster.ts'
import {
  configAround,
  configOf,
  demandChangeable,
  saveSite,
} from '../../lib/startup/setup/site-file.ts'
import {
  draftOf,
  keyBeside,
  type SshSetup,
  sharedIdentity,
} from '../../lib/startup/setup/ssh-key.ts'
import type { LackingPrivilege } from '../../lib/startup/setup/verify-token.ts'
import { demandWritable, writeConfig } from '../../lib/startup/setup/write-config.ts'
import { type Args, type Command, numberOf, textOf } from '../command.ts'
import { exit, type Io } from '../io.ts'
import { passwordOption } from '../secret-input.ts'
import { VERSIONS } from '../service/layout.ts'
import { addBackupServer } from '../setup-backup-server.ts'
import { confirmFingerprint, logIn, rolesOf } from '../setup-questions.ts'
import { removeAccess, removeSiteFrom } from '../setup-remove.ts'
import { demandUsableKey, setUpSsh, sshJson, sshOptions, storeConfirmedKeys } from '../setup-ssh.ts'
import {
  addedRole,
  addRole,
  asText,
  checkAll,
  configIn,
  labelOf,
  makeTokens,
  placesOf,
  tokenNameOf,
} from '../setup-tokens.ts'
import { leaving } from '../terminal.ts'

export const command: Command = {
  usage: [
    '',
    '--address HOST --fingerprint SHA256 --password-file FILE --yes',
    '--address HOST --fingerprint SHA256 --token-id ID --token-file FILE',
    '--add environments [--pool NAME] [--storage NAME]',
    '--add manage',
    '--add backup-server [--name NAME] [--roles verify|maintain] [--sleeps]',
    '--site ID [--site-name NAME]',
    '--remove-site ID',
    '--reconnect',
    '--remove',
    '--plan [--roles audit,operate] [--release 9]',
  ],
  options: {
    address: { type: 'string', value: 'HOST', help: 'any node of the cluster: host or host:port' },
    fingerprint: {
      type: 'string',
      value: 'SHA256',
      help: 'expected fingerprint of its certificate',
    },
    site: {
      type: 'string',
      value: 'ID',
      help: 'add or renew the site with this id; also for --add and --remove',
    },
    'site-name': { type: 'string', value: 'NAME', help: 'name of that site on the pages' },
    'remove-site': {
      type: 'string',
      value: 'ID',
      help: 'remove a site from the file, with its secrets and host keys',
    },
    user: { type: 'string', value: 'NAME', help: 'user who logs in with the password (root@pam)' },
    ...passwordOption,
    otp: { type: 'string', value: 'DIGITS', help: 'second factor, if the user has one' },
    'token-id': { type: 'string', value: 'ID', help: 'use this token instead of a password' },
    'token-file': { type: 'string', value: 'FILE', help: 'file with the secret of that token' },
    'login-token': {
      type: 'string',
      value: 'ID',
      help: 'create the tokens with this token of an admin instead of a password',
    },
    'token-name': {
      type: 'string',
      value: 'NAME',
      help: 'name of the new tokens (jarvis, with a number if that is taken)',
    },
    roles: {
      type: 'string',
      value: 'LIST',
      help: 'from audit,operate,environments,manage,destroy,restore,backups (default: audit,operate)',
    },
    add: { type: 'string', value: 'ROLE', help: 'add a role to an existing installation' },
    name: {
      type: 'string',
      value: 'NAME',
      help: 'name of the backup server to add or renew (pbs)',
    },
    sleeps: { type: 'boolean', help: 'that backup server is often off, which is then no problem' },
    pool: { type: 'string', value: 'NAME', help: 'pool for environments (jarvis)' },
    storage: {
      type: 'string',
      value: 'NAME',
      multiple: true,
      help: 'storage for their disks (all that hold containers)',
    },
    yes: { type: 'boolean', help: 'make the listed changes in Proxmox without asking' },
    plan: { type: 'boolean', help: 'only print the commands for a root shell on a node' },
    release: { type: 'string', value: 'N', help: 'release of Proxmox VE for --plan (9)' },
    file: { type: 'string', value: 'FILE', help: 'configuration file to write (jarvis.yaml)' },
    overwrite: { type: 'boolean', help: 'replace an existing file; the old one is kept beside it' },
    reconnect: {
      type: 'boolean',
      help: 'renew nodes, certificates and tokens in an existing file; its roles and other settings stay',
    },
    remove: {
      type: 'boolean',
      help: 'delete its tokens in Proxmox, and the users, roles and pool that nothing else uses',
    },
    port: { type: 'string', value: 'N', help: 'port for the pages of Jarvis (4000)' },
    ...sshOptions,
    'keep-copies': {
      type: 'boolean',
      help: 'keep copies of configuration files, to show and revert edits',
    },
    'keep-versions': {
      type: 'boolean',
      help: 'keep each version that works, to go back after a bad update',
    },
    'fix-when-away': {
      type: 'boolean',
      help: `fix what can be undone if nobody answers within ${ANSWER_MINUTES} minutes`,
    },
    start: { type: 'boolean', help: 'start the server afterwards' },
  },
  words: 0,
  notes: 'The password is used for one login and never stored. The tokens are stored in the file.',
  async run(args, io) {
    if (textOf(args, 'add') === 'backup-server')
      return addBackupServer(configFile(args, io), args, io)
    if (args.values.plan) return showPlan(args, io)
    const file = configFile(args, io)
    const removed = textOf(args, 'remove-site')
    if (removed !== undefined) return removeSiteFrom(file, removed, args, io)
    const role = addedRole(args)
    if (role) return addRole(role, file, args, io)
    if (args.values.remove) return removeAccess(file, args, io, () => confirmNode(args, io))
    const at = { ...io, file }
    const site = labelOf(args)
    const id = site?.id
    const isAmended = (site || args.values.reconnect) && existsSync(file)
    const config = isAmended ? configOf(at) : configAround(at, id)
    const sites = config?.clusters ?? []
    const before = sites.find((one) => one.id === id)
    if (args.values['ssh-line']) {
      const { line } = await keyBeside(
        sharedIdentity(config, id),
        file,
        config?.ssh.identity.keyFile,
      )
      io.out(args.values.json ? JSON.stringify({ line }) : line)
      return exit.ok
    }
    const name = tokenNameOf(args, config ? before : readFormerCluster(file, io))
    const isOneOfSites = site !== undefined || sites.some((one) => one.id !== undefined)
    if (config && isOneOfSites) demandChangeable(file)
    if (!site && isOneOfSites) await mayWriteDefault(sites, args, io)
    if (isOneOfSites) demandWritable(file)
    const overwrite = isOneOfSites || (await mayWrite(file, args, io))
    await demandUsableKey(args, io, file, sharedIdentity(config, id))
    const trusted = await confirmNode(args, io, (seen) => demandNotConnected(sites, id, seen))
    const { cluster, tokens } = await connect(args, io, trusted, name, before, (found) => {
      demandNotConnected(sites, id, found)
      if (config && !args.values.overwrite) demandNotInherited(config, id, found)
      if (site && before) demandSameCluster(before, found, args)
    })
    const missing = await checkAll(tokens, trusted, before ? undefined : placesOf(args), io)
    const ssh = await leaving(
      'No configuration was written. The users and tokens in Proxmox stay; the next run replaces the tokens.',
      () => setUpSsh(args, io, file, cluster, { site: id, config }),
    )
    const draft = {
      site,
      cluster,
      tokens,
      port: numberOf(args, 'port', 1, 65_535),
      ssh: ssh && draftOf(file, ssh),
    }
    if (isOneOfSites) saveSite(at, draft, before?.nodes)
    else {
      const amended = config && amendConfig(readTextFile(file), draft, before?.nodes)
      writeConfig(file, amended ?? draftConfig(draft), { root: io.root, overwrite })
    }
    if (ssh) await storeConfirmedKeys(ssh, id, file, io)
    if (args.values['keep-copies']) createFileCopies(configOf(at).data).setOn(true)
    if (args.values['keep-versions']) createConsent(configOf(at).data).save(true)
    if (args.values['fix-when-away'])
      await changeDatabase({ data: configOf(at).data, root: io.root }, (db) =>
        createSettings({ db, clock: io.clock }).set({ fixesWhenAway: true }, 'the command line'),
      )
    return leaving(`${file} is written; jarvis serve starts the server.`, () =>
      finish(args, io, {
        file,
        site,
        cluster,
        tokens,
        missing,
        ssh,
        needsRestart: Boolean(config) && isOneOfSites,
      }),
    )
  },
}

const configFile = (args: Args, { root, env, cwd }: Io): string => {
  const named = textOf(args, 'file')
  return named ? resolve(cwd, named) : ownPlaces({ root, env, cwd }).config
}

/** A configuration that is missing or invalid proves no token to be its own. */
const readFormerCluster = (file: string, io: Io): ClusterConfig | undefined => {
  try {
    return configIn(file, io).cluster
  } catch {
    return undefined
  }
}

/** Prints the commands for a root shell; asks nothing. */
const showPlan = (args: Args, io: Io): number => {
  const release = numberOf(args, 'release', 1, 99) ?? 9
  const existing = nothingExists(versionOf({ version: `${release}.0` }))
  const role = addedRole(args)
  const steps = plan(existing, role ? [role] : rolesOf(args), placesOf(args), tokenNameOf(args))
  io.out(args.values.json ? JSON.stringify(steps.map(stepView), null, 2) : asText(steps))
  return exit.ok
}

const stepView = ({ why, command }: SetupStep) => ({ why, command })

/** Shows the certificate. No password is sent before the operator has confirmed it. */
const confirmNode = async (
  args: Args,
  io: Io,
  check?: (seen: Learned) => void,
): Promise<SessionOptions> => {
  const address =
    textOf(args, 'address') ?? (await io.ask('Address of any node (host or host:port):'))
  const certificate = await learnCertificate(address)
  check?.(certificate)
  const { leaf } = certificate
  io.err(
    `Certificate of ${clean(leaf.subject)}, valid until ${new Date(leaf.validTo).toISOString().slice(0, 10)}`,
  )
  io.err(`SHA-256 ${leaf.fingerprint}`)
  await confirmFingerprint(leaf.fingerprint, textOf(args, 'fingerprint'), io)
  return { place: certificate.place, trust: { fingerprint: leaf.fingerprint }, clock: io.clock }
}

type Connected = { cluster: FoundCluster; tokens: RoleToken[] }

const connect = async (
  args: Args,
  io: Io,
  options: SessionOptions,
  name: string | undefined,
  before: ClusterConfig | undefined,
  check: (found: FoundCluster) => void,
): Promise<Connected> => {
  const roles =
    before && !args.values.roles
      ? rolesFrom(before.tokens.flatMap((token) => token.roles))
      : rolesOf(args)
  const { session, ownToken } = await logIn(args, io, options, roles)
  try {
    const cluster = await findNodes(session, options.place)
    printNodes(cluster, io)
    check(cluster)
    if (ownToken) return { cluster, tokens: [ownToken] }
    // The tokens that exist already may belong to another Jarvis.
    const chosen = name ?? findFreeTokenName(await readExistingAccess(session))
    const wanted = { name: chosen, isRenewal: Boolean(before) }
    return { cluster, tokens: await makeTokens(args, io, session, roles, wanted) }
  } finally {
    session.close()
  }
}

const printNodes = (cluster: FoundCluster, io: Io) => {
  io.err(cluster.name ? `Cluster ${clean(cluster.name)}:` : 'A single node:')
  for (const node of cluster.nodes)
    io.err(
      `  ${clean(node.name)}  ${node.address}  ${node.failure ? clean(node.failure) : node.signed ? 'certificate of the cluster’s CA' : `pinned ${node.fingerprint}`}`,
    )
}

/**
 * Checked first: if the file could not be written later, the new tokens would be lost and the
 * replaced ones already be gone.
 */
const mayWrite = async (file: string, args: Args, io: Io): Promise<boolean> => {
  demandWritable(file)
  const isAllowed = Boolean(args.values.overwrite || args.values.reconnect)
  if (!existsSync(file) || isAllowed) return isAllowed
  const answer = io.isTTY
    ? await io.ask(`${file} exists. Replace it? The old one is kept. (yes/no)`, 'no')
    : 'no'
  if (/^y(es)?$/i.test(answer)) return true
  throw new AppError('conflict', `${file} already exists; it was not changed.`, {
    next: 'Add --overwrite to replace it (the old one is kept beside it), or choose another --file.',
  })
}

/** Without `--site`, the site without an id is meant; the others stay. */
const mayWriteDefault = async (sites: SiteConfig[], args: Args, io: Io): Promise<void> => {
  if (args.values.overwrite) return
  const exists = sites.some(({ id }) => id === undefined)
  if (exists && args.values.reconnect) return
  const question = `${exists ? 'Replace the' : 'Add a'} site without an id? The other sites stay. (yes/no)`
  if (io.isTTY && /^y(es)?$/i.test(await io.ask(question, 'no'))) return
  const names = sites.map(({ id = DEFAULT_SITE }) => id).join(', ')
  throw new AppError('conflict', `The configuration has the sites ${names}; it was not changed.`, {
    next: 'Add or renew one with --site ID.',
  })
}

/** Protections and approvals belong to an id, so another cluster must not take it over by mistake. */
const demandSameCluster = (site: SiteConfig, found: FoundCluster, args: Args): void => {
  if (args.values.overwrite || isSameCluster(site, found)) return
  throw new AppError(
    'conflict',
    `This is another cluster than the site ${site.id ?? DEFAULT_SITE}.`,
    {
      next: 'Nothing was changed. Choose another id, or add --overwrite to replace that site.',
    },
  )
}

type Result = Connected & {
  file: string
  site: SiteLabel | undefined
  /** A server may be running with the other sites. */
  needsRestart: boolean
  missing: LackingPrivilege[]
  ssh: SshSetup | undefined
}

const finish = async (args: Args, io: Io, result: Result): Promise<number> => {
  const { file, site, cluster, tokens, missing, ssh } = result
  if (args.values.json)
    io.out(
      JSON.stringify({
        file,
        ...(site && { site: site.id ?? DEFAULT_SITE }),
        cluster: cluster.name ?? null,
        nodes: usableNodes(cluster).map(({ name, address, online }) => ({ name, address, online })),
        leftOut: cluster.nodes.filter((n) => n.foreign).map((n) => n.name),
        tokens: tokens.map(({ id, roles }) => ({ id, roles })),
        ssh: sshJson(ssh),
        missing: missing.map(({ role, path, privilege, mend }) => ({
          role,
          path,
          privilege,
          mend,
        })),
      }),
    )
  else io.out(`Written: ${file}`)
  const isService = io.root.startsWith(VERSIONS)
  if (result.needsRestart && !args.values.start) {
    io.err(`Restart the server to use it${isService ? ': systemctl restart jarvis' : '.'}`)
    return missing.length ? exit.failure : exit.ok
  }
  if (args.values.start || (!isService && (await wantsStart(io)))) return start(file, io)
  const usual = ownPlaces({ ...io, env: { ...io.env, JARVIS_CONFIG: undefined } }).config
  const program = isPackage(io.root) ? 'jarvis' : './jarvis'
  const serve = `${file === usual ? '' : `JARVIS_CONFIG=${file} `}${program} serve`
  io.err(`Start it: ${isService ? 'systemctl restart jarvis' : serve}`)
  if (!isService)
    io.err('If the demo is running, stop it first. Its accounts are not carried over.')
  return missing.length ? exit.failure : exit.ok
}

const wantsStart = async (io: Io) =>
  io.isTTY && /^y(es)?$/i.test(await io.ask('Start the server now? (yes/no)', 'yes'))

const start = async (file: string, io: Io): Promise<number> => {
  const serve = await import('./serve.ts')
  const env = { ...io.env, JARVIS_CONFIG: file, JARVIS_LAB: undefined, JARVIS_SETUP: undefined }
  return serve.command.run({ words: [], values: {} }, { ...io, env })
}
