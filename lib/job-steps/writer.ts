/** Writes to Proxmox with a token, or over SSH for what only root may do. */
import { hours } from '../base/clock.ts'
import { AppError, errorText, toAppError } from '../base/errors.ts'
import { guestScript } from '../cluster/inside/run.ts'
import type { Params } from '../proxmox/path.ts'
import type { Outcome, TokenRole, Write } from '../proxmox/types.ts'
import type { JobSite } from './types.ts'

const VERBS = { POST: 'create', PUT: 'set', DELETE: 'delete' }
export type Writer = (method: keyof typeof VERBS, path: string, params?: Params) => Promise<Write>

/** In a session of its own, so that its task outlives the connection. */
const PVESH = guestScript(
  'pvesh',
  `out=$(mktemp) || exit
setsid -w pvesh "$@" >"$out" 2>&1 </dev/null; code=$?
tail -n 3 "$out"; rm -f "$out"; exit $code`,
)

const optionsOf = (params: Params): string[] =>
  Object.entries(params).flatMap(([key, value]) =>
    value === undefined ? [] : [`--${key}`, String(typeof value === 'boolean' ? +value : value)],
  )

/** Runs a fixed script on a node. Its outcome never rejects. */
export const runOnNode = async (
  { ssh }: JobSite,
  node: string,
  script: string,
  args: readonly string[],
): Promise<Outcome> => {
  try {
    if (!ssh) throw new AppError('conflict', 'This needs SSH, and no SSH key is configured.')
    const words = ['sh', '-c', script, 'sh', ...args]
    const { code, stdout, stderr } = await ssh.exec(node, words, { timeoutMs: hours(24) })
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
      ? { outcome: runOnNode(site, node, PVESH, [VERBS[method], path, ...optionsOf(params)]) }
      : site.proxmox.write(method, path, params, { role })
