/** Runs an HTTP check against a copy, with curl, because the copy has no network. */
import { isIPv4 } from 'node:net'
import { seconds } from '../../base/clock.ts'
import type { Check } from '../../checks/types.ts'
import { guestScript, runInside } from '../../cluster/inside/run.ts'
import type { JobSite } from '../../job-steps/types.ts'
import type { Copy } from './store.ts'

const COMMAND_MS = seconds(25)
const NO_CURL = 69
/** What a proxy answers for an application that is dead. */
const GATEWAY_ERRORS = [502, 503, 504]

/**
 * `$1`: the VMID of a container, whose network the node's curl enters; empty in a virtual machine.
 * `$2`: URL. `$3`: keyword. `$4`: seconds. Then the addresses to try: one from DHCP is missing here.
 * Blanks are ignored, because a keyword may be written for the compact form of JSON.
 */
const ASK_HTTP = guestScript(
  'ask-http',
  `command -v curl >/dev/null || exit ${NO_CURL}
enter=; [ -n "$1" ] && { pid=$(lxc-info -n "$1" -pH) && [ -n "$pid" ] || exit 1; enter="nsenter -t $pid -n"; }
url=$2 keyword=$3 limit=$4; shift 4
for to; do
  page=$($enter curl -q -gskL -b '' --noproxy '*' --max-redirs 20 --proto =http,https -m "$limit" \\
    --connect-to "::$to:" -w '\\n%{http_code}' --url "$url" | tail -c 1048576 | tr -d '\\000')
  status=$(printf %s "$page" | tail -n 1)
  [ "$status" = 000 ] || break
done
compact() { printf %s "$1" | tr -d ' \\t\\r\\n'; }
case $(compact "$page") in *"$(compact "$keyword")"*) echo "$status found" ;; *) echo "$status missing" ;; esac`,
)

type Asking = { ssh: NonNullable<JobSite['ssh']>; copy: Copy; signal: AbortSignal }

/** Undefined: it passes, or the virtual machine has no curl and its open port must do. */
export const askHttp = async (
  { ssh, copy, signal }: Asking,
  check: Check,
): Promise<string | undefined> => {
  const { http = '', host = '', method = 'GET', status: accepted } = check
  // What it would send stays off the command line of a node, so a refusal is an answer too.
  const isAskedPlainly =
    method !== 'GET' || Boolean(check.headers ?? check.login ?? check.body ?? check.lacksSecrets)
  const keyword = isAskedPlainly || check.invertKeyword ? '' : (check.keyword ?? '')
  const limit = `${Math.min(check.timeoutSeconds, 10)}`
  const args = [http, keyword, limit, ...[host].filter(isIPv4), '127.0.0.1']
  const options = { timeoutMs: COMMAND_MS, signal }
  const { code, stdout } = await (copy.kind === 'lxc'
    ? ssh.exec(copy.node, ['sh', '-c', ASK_HTTP, 'sh', `${copy.vmid}`, ...args], options)
    : runInside(ssh, copy, { script: ASK_HTTP, args: ['', ...args], ...options }))
  if (code === NO_CURL) return undefined
  const [, digits, word] = /^([1-5]\d\d) (found|missing)$/m.exec(stdout) ?? []
  if (!digits) return 'no answer'
  const status = Number(digits)
  const isGood = isAskedPlainly
    ? !GATEWAY_ERRORS.includes(status)
    : (accepted?.includes(status) ?? status < 400)
  if (!isGood) return `HTTP ${status}`
  return word === 'found' ? undefined : 'keyword not found'
}
