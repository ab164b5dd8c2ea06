/** Writes to Proxmox with a token, or over SSH for what only root may do. */
import { hours } from '../../base/clock.ts'
import type { TokenRole } from '../../base/config/connections.ts'
import { errorText, toAppError } from '../../base/errors.ts'
import { guestScript, nodeMachine, runOn } from '../../cluster/machine.ts'
import type { ProxmoxParams } from '../../cluster/proxmox/path.ts'
import type { Write, WriteOutcome } from '../../cluster/proxmox/types.ts'
import type { JobSite } from './types.ts'

const VERBS = { POST: 'create', PUT: 'set', DELETE: 'delete' }
export type Writer = (
  method: keyof typeof VERBS,
  path: string,
  params?: ProxmoxParams,
) => Promise<Write>

/** In a session of its own, so that its task outlives the connection. */
const PVESH = guestScript(
  'pvesh',
  `out=$(mktemp) || exit
setsid -w pvesh "$@" >"$out" 2>&1 </dev/null; code=$?
tail -n 3 "$out"; rm -f "$out"; exit $code`,
)

const optionsOf = (params: ProxmoxParams): string[] =>
  Object.entries(params).flatMap(([key, value]) =>
    value === undefined ? [] : [`--${key}`, String(typeof value === 'boolean' ? +value : value)],
  )

/** Gives a script on a node the outcome of a task. It never rejects. */
export const writeOnNode = async (
  { ssh }: JobSite,
  node: string,
  script: string,
  args: readonly string[],
): Promise<WriteOutcome> => {
  try {
    const call = { script, args, timeoutMs: hours(24) }
    const { code, stdout, stderr } = await runOn(ssh, nodeMachine(node), call)
    const text = `${stdout}${stderr}`.trim() || `${node} did not answer`
    return code === 0 ? { result: 'ok' } : { result: 'failed', text, unknown: code === null }
  } catch (error) {
    return { result: 'failed', text: errorText(toAppError(error)), unknown: true }
  }
}

export const writerOf =
  (
    site: JobSite,
    { node, asRoot }: { node: string; asRoot: boolean },
    role: TokenRole = 'restore',
  ): Writer =>
  async (method, path, params = {}) =>
    asRoot
      ? { outcome: writeOnNode(site, node, PVESH, [VERBS[method], path, ...optionsOf(params)]) }
      : site.proxmox.write(method, path, params, { role })
