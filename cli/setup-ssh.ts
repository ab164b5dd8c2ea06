/** Questions of `jarvis setup` about SSH: which key to use, and whether each host key is right. */

import { resolve } from 'node:path'
import { type Config, loadConfig } from '../lib/base/config/config.ts'
import type { IdentityConfig } from '../lib/base/config/connections.ts'
import { AppError } from '../lib/base/errors.ts'
import { clean } from '../lib/base/log.ts'
import { refIn, type SiteId } from '../lib/base/sites.ts'
import type { HostKey, HostKeys } from '../lib/cluster/ssh/host-keys.ts'
import { changeHostKeys } from '../lib/startup/setup/change-database.ts'
import { type FoundCluster, usableNodes } from '../lib/startup/setup/nodes.ts'
import { envFor } from '../lib/startup/setup/site-file.ts'
import {
  type HostKeyResult,
  hostOf,
  keyBeside,
  loginFrom,
  readHostKeys,
  type SshSetup,
  sharedIdentity,
  testLogin,
} from '../lib/startup/setup/ssh-key.ts'
import { type Args, type Command, textOf } from './command.ts'
import type { Io } from './io.ts'

export const sshOptions: Command['options'] = {
  'ssh-key': {
    type: 'string',
    value: 'FILE',
    help: 'private key for the nodes; "new" creates one',
  },
  'ssh-line': { type: 'boolean', help: 'only print the line for authorized_keys; creates the key' },
  'ssh-user': { type: 'string', value: 'NAME', help: 'user on the nodes (root)' },
  'ssh-port': { type: 'string', value: 'N', help: 'SSH port of the nodes (22)' },
  'ssh-fingerprint': {
    type: 'string',
    value: 'NAME=SHA256:…',
    multiple: true,
    help: 'accept this host key without asking',
  },
  'crash-evidence': {
    type: 'boolean',
    help: 'let the nodes log whether a guest crashed or was shut down',
  },
}

/** Checked before any token is replaced. Throws if `--ssh-key` names another key than the other sites use. */
export const demandUsableKey = async (
  args: Args,
  io: Io,
  file: string,
  shared: IdentityConfig | undefined,
): Promise<void> => {
  const named = textOf(args, 'ssh-key')
  if (args.values['ssh-fingerprint'] && !named && !shared && !io.isTTY)
    throw new AppError('invalid', '--ssh-fingerprint needs --ssh-key.', {
      next: 'Add --ssh-key new, which keeps the key that Jarvis has made before.',
    })
  if (shared && named && named !== 'new') await keyBeside(shared, file, resolve(io.cwd, named))
}

/** Sets up SSH before the configuration is written; undefined = without SSH. */
export const setUpSsh = async (
  args: Args,
  io: Io,
  file: string,
  cluster: FoundCluster,
  { site, config }: { site: SiteId; config: Config | undefined },
): Promise<SshSetup | undefined> => {
  const shared = sharedIdentity(config, site)
  const choice = await wantedKey(args, io, shared !== undefined)
  if (!choice && args.values['crash-evidence']) io.err('Crash evidence needs SSH: --ssh-key new')
  if (!choice) return undefined
  const address = loginFrom(textOf(args, 'ssh-user') ?? 'root', textOf(args, 'ssh-port') ?? '22')
  const named = choice === 'new' ? config?.ssh.identity.keyFile : resolve(io.cwd, choice)
  const key = await keyBeside(shared, file, named)
  io.err(
    `Key file: ${key.keyFile ?? 'none, the agent has the key'}. Add this line to authorized_keys of ${address.user} on each node:`,
  )
  io.err(key.line)
  const nodes = usableNodes(cluster)
  const shown = await readHostKeys(nodes, address, io.clock)
  const agreed: SshSetup['confirmed'] = new Map()
  const entered: SshSetup['loginErrors'] = new Map()
  const expected = fingerprintsIn(args)
  for (const host of shown) {
    const found = await confirmHostKey(host, site, expected, io)
    if (found) agreed.set(host.node, found)
  }
  if (agreed.size > 0 && io.isTTY) await io.ask('Press Enter when the line is in place.', '')
  for (const node of nodes) {
    const pinned = agreed.get(node.name)
    if (!pinned) continue
    const failure = await testLogin(hostOf(node, address), pinned, key, io.clock)
    entered.set(node.name, failure)
    io.err(`  ${clean(node.name)}: ${failure || `login as ${address.user} works.`}`)
  }
  const crashEvidence = shared
    ? Boolean(args.values['crash-evidence'])
    : await wantsCrashEvidence(args, io)
  return {
    ...address,
    ...key,
    hostKeys: shown,
    confirmed: agreed,
    loginErrors: entered,
    crashEvidence,
  }
}

/** What the set-up offers, in the same words on the command line and in the browser. */
const CRASH_EVIDENCE_OFFER =
  'Proxmox logs the same for a crashed guest and for one that was shut down from inside. With two small files on each node the journal tells them apart, so that Jarvis can restart crashed guests and leave the others off. The tool crash_evidence removes them again.'

const wantsCrashEvidence = async (args: Args, io: Io): Promise<boolean> => {
  if (args.values['crash-evidence']) return true
  io.err(CRASH_EVIDENCE_OFFER)
  if (io.isTTY) return /^y(es)?$/i.test(await io.ask('Enable crash evidence? (yes/no)', 'yes'))
  io.err('Not enabled. To enable it: --crash-evidence, or later on the page of a node.')
  return false
}

const wantedKey = async (args: Args, io: Io, isShared: boolean): Promise<string | undefined> => {
  const named = textOf(args, 'ssh-key')
  if (named) return named
  if (isShared && args.values['ssh-fingerprint']) return 'new'
  if (!io.isTTY) return undefined
  if (isShared) {
    const answer = await io.ask('Use the SSH key of Jarvis for this site too? (yes/no)', 'yes')
    return /^y(es)?$/i.test(answer) ? 'new' : undefined
  }
  const question = 'SSH key for temperatures, commands and terminals (a file, "new" or "no"):'
  const answer = (await io.ask(question, 'no')).trim()
  return /^(no?|none|)$/i.test(answer) ? undefined : answer
}

const fingerprintsIn = (args: Args): Map<string, string> => {
  const expected = args.values['ssh-fingerprint']
  const all = Array.isArray(expected) ? expected.map(String) : []
  return new Map(
    all.map((text) => {
      const [, node, fingerprint] = /^([^=]+)=(SHA256:\S+)$/.exec(text) ?? []
      if (node && fingerprint) return [node, fingerprint]
      throw new AppError(
        'invalid',
        `"${clean(text).slice(0, 80)}" is not a node with its fingerprint.`,
        {
          next: 'Write it as pve=SHA256:…, with the fingerprint that ssh-keygen -lf prints.',
        },
      )
    }),
  )
}

/**
 * The confirmed host key; undefined = not now. Throws `untrusted` if it differs from the option.
 */
const confirmHostKey = async (
  { node, key, failure }: HostKeyResult,
  site: SiteId,
  expected: Map<string, string>,
  io: Io,
): Promise<HostKey | undefined> => {
  const name = clean(refIn(site, node))
  if (!key) {
    io.err(`  ${name}: ${failure} Later: jarvis doctor --accept-host-key ${name}`)
    return undefined
  }
  const named = expected.get(refIn(site, node)) ?? expected.get(node)
  if (named === key.fingerprint) return key
  if (named !== undefined)
    throw new AppError('untrusted', `${name} shows another SSH key: ${key.fingerprint}.`, {
      next: `You expected ${named}. Nothing was written. Compare the keys on the node itself.`,
    })
  io.err(`  ${name} shows ${key.fingerprint} (${clean(key.algorithm)}).`)
  io.err(
    '  Compare it with the output of this command on the node: ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub',
  )
  if (!io.isTTY) return undefined
  return /^y(es)?$/i.test(await io.ask('Do the fingerprints match? (yes/no)', 'no'))
    ? key
    : undefined
}

/** Changes host keys in the data folder that `serve` will use with the file. */
export const changeKeysOf = (
  file: string,
  { root, env, cwd, clock }: Io,
  change: (keys: HostKeys) => void,
): Promise<void> => {
  const { data } = loadConfig({ root, env: envFor({ file, env }), cwd })
  return changeHostKeys({ data, root, clock }, change)
}

export const storeConfirmedKeys = async (
  { confirmed }: SshSetup,
  site: SiteId,
  file: string,
  io: Io,
): Promise<void> => {
  if (confirmed.size === 0) return
  await changeKeysOf(file, io, (keys) => {
    for (const [node, key] of confirmed) keys.accept(refIn(site, node), key, 'the command line')
  })
}

/** The SSH part of `--json`. */
export const sshJson = (ssh: SshSetup | undefined) =>
  ssh
    ? {
        keyFile: ssh.keyFile ?? null,
        line: ssh.line,
        nodes: ssh.hostKeys.map(({ node, key, failure }) => ({
          node,
          fingerprint: key?.fingerprint ?? null,
          accepted: ssh.confirmed.has(node),
          failure: failure ?? (ssh.loginErrors.get(node) || null),
        })),
      }
    : null
