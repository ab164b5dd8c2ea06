/** Changes the configuration of a guest: with the token of the role manage if it may, else over SSH. */
import { harmless } from '../../base/sanitize.ts'
import { paramsOf, privilegeFor } from '../../cluster/changes/settings.ts'
import type { SettingChange } from '../../cluster/changes/types.ts'
import { grantRole } from '../../cluster/proxmox/grants.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import { held } from '../../cluster/proxmox/rights.ts'
import type { Write } from '../../cluster/proxmox/types.ts'
import { runAll } from '../cures/node-cure.ts'
import { type Listing, refusal, type Signals, type ToolContext } from '../define-tool.ts'
import type { GuestTarget } from './target.ts'

export type ConfigWrite = { text: string; run(signals: Signals): Promise<Write> }

/** With a digest, Proxmox refuses if the configuration is no longer the one that was read. */
export type ConfigWriter = {
  asRoot: boolean
  set(settings: readonly SettingChange[], digest: string | undefined): ConfigWrite
  resize(disk: string, size: string, digest: string | undefined): ConfigWrite
}

export type Privilege = [path: string, privilege: string]

export const privilegesFor = (vmid: number, settings: readonly SettingChange[]): Privilege[] =>
  settings.flatMap(({ key }): Privilege[] => [
    [`/vms/${vmid}`, privilegeFor(key) ?? 'VM.Config.Options'],
    ...(/^net\d/.test(key) ? [['/sdn/zones', 'SDN.Use'] satisfies Privilege] : []),
  ])

/** Throws `conflict` with the commands that grant what is missing. */
export const configWriter = async (
  context: ToolContext,
  target: GuestTarget,
  needed: readonly Privilege[],
): Promise<ConfigWriter> => {
  const { proxmox, ssh } = context
  const hasToken = context.hasRole('manage')
  const granted = hasToken ? await proxmox.permissions('manage') : {}
  const lacking = needed.filter(([path, privilege]) => held(granted, path, privilege) === 'no')
  if (hasToken && lacking.length === 0) return byToken(context, target)
  if (ssh) return bySsh(ssh, target)
  const privileges = [...new Set(lacking.map(([, privilege]) => privilege))]
  const role = { name: 'JarvisEdit', privileges }
  const grant = grantRole({ path: '/', role, id: proxmox.tokenId?.('manage') }).join('; ')
  throw refusal(
    'role',
    'conflict',
    `Changing ${target.label} needs SSH, or an API token with the role manage and ${privileges.join(', ')}. ${hasToken ? 'The token lacks that.' : 'Jarvis has neither.'}`,
    hasToken
      ? `Connect SSH at /settings/ssh, or extend the role: jarvis setup --add manage. If you made the token yourself, run on a node, as root: ${grant}`
      : 'Connect SSH at /settings/ssh, or create the token: jarvis setup --add manage',
  )
}

const byToken = ({ proxmox: { guests } }: ToolContext, { ref }: GuestTarget): ConfigWriter => {
  const put = `PUT /nodes/${ref.node}/${ref.kind}/${ref.vmid}`
  const role = 'manage'
  return {
    asRoot: false,
    set: (settings, digest) => ({
      text: `${put}/config`,
      run: ({ closing: signal }) =>
        guests.configure(ref, { ...paramsOf(settings), digest }, { role, signal }),
    }),
    resize: (disk, size, digest) => ({
      text: `${put}/resize disk=${disk} size=${size}`,
      run: ({ closing: signal }) => guests.resize(ref, disk, size, { role, signal, digest }),
    }),
  }
}

const bySsh = (ssh: NonNullable<ToolContext['ssh']>, { ref }: GuestTarget): ConfigWriter => {
  const host = ssh.host(ref.node).name
  const call = (verb: string, rest: string[], digest: string | undefined): ConfigWrite => {
    const shown = [ref.kind === 'lxc' ? 'pct' : 'qm', verb, String(ref.vmid), ...rest]
    const words = digest ? [...shown, '--digest', digest] : shown
    return {
      text: `ssh ${ref.node} ${shown.join(' ')}`,
      run: async (signals) => ({ outcome: runAll(ssh, host, [{ words }], signals) }),
    }
  }
  return {
    asRoot: true,
    set(settings, digest) {
      const options = Object.entries(paramsOf(settings)).flatMap(([k, v]) => [`--${k}`, v])
      return call('set', options, digest)
    },
    resize: (disk, size, digest) => call('resize', [disk, size], digest),
  }
}

/** Runs the calls in turn, until one fails or STOP is pressed. Only the last may start a task. */
export const runInTurn = async (
  calls: readonly ConfigWrite[],
  signals: Signals,
): Promise<Write> => {
  let write: Write = { outcome: Promise.resolve({ result: 'ok' }) }
  for (const call of calls) {
    if ((await write.outcome).result === 'failed') break
    if (signals.stopped.aborted)
      return { outcome: Promise.resolve({ result: 'failed', text: 'STOP was pressed' }) }
    write = await call.run(signals)
  }
  return write
}

export const differenceOf = (settings: readonly SettingChange[]): Listing => ({
  title: 'Configuration',
  isDiff: true,
  lines: settings.flatMap(({ key, before, after }) => [
    ...(before === undefined ? [] : [`- ${key}: ${before}`]),
    ...(after === undefined ? [] : [`+ ${key}: ${after}`]),
  ]),
})

/** Those of the keys that wait for the next start of the guest. */
export const keysPending = async (
  { proxmox }: ToolContext,
  { ref }: GuestTarget,
  settings: readonly SettingChange[],
): Promise<string[]> =>
  (await proxmox.guests.pending(ref)).filter((key) => settings.some((s) => s.key === key))

/** The kernel ends processes of a running container to get below a lower limit. */
export const lossBy = (
  { ref, state }: GuestTarget,
  settings: readonly SettingChange[],
): string | undefined =>
  ref.kind === 'lxc' &&
  state === 'running' &&
  settings.some((s) => s.key === 'memory' && Number(s.after ?? 512) < Number(s.before ?? 512))
    ? 'Processes that no longer fit into its memory are killed'
    : undefined

/** `whyNot` for any change of the configuration. */
export const whyUnchangeable = ({ label, guest }: GuestTarget): string | undefined => {
  if (guest.template) return `${label} is a template.`
  return guest.lock ? `${label} is locked (${harmless(guest.lock, 40)}).` : undefined
}

/** Throws `conflict` if its node is offline, where the request would only time out. */
export const configOf = ({ proxmox }: ToolContext, target: GuestTarget): Promise<GuestConfig> => {
  if (target.guest.nodeOnline) return proxmox.guests.config(target.ref)
  throw refusal('state', 'conflict', `The node of ${target.label} is offline.`)
}
