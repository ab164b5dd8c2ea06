/** Asks a service from inside the network of its guest, where no proxy, bridge or firewall of a node is in the way. */

import { isIPv4 } from 'node:net'
import { Readable } from 'node:stream'
import { seconds } from '../../../base/clock.ts'
import { pickDnsName } from '../../../cluster/checks/define.ts'
import {
  DIALOGUES,
  type Dialogue,
  MOST_BYTES,
  type Readiness,
} from '../../../cluster/checks/protocols.ts'
import { faultIn } from '../../../cluster/checks/run/content.ts'
import { toCurlSettings } from '../../../cluster/checks/run/curl-settings.ts'
import { REDIRECTS } from '../../../cluster/checks/run/redirects.ts'
import type { Check } from '../../../cluster/checks/types.ts'
import {
  guestScript,
  type Machine,
  nodeMachine,
  runOn,
  type ScriptCall,
} from '../../../cluster/machine.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'
import type { InsideAnswer } from './types.ts'

const NO_PROGRAM = 69

/** `$1`: the VMID of a container, whose network the node's program enters; empty in a virtual machine. */
export const entering = (
  program: string,
): string => `command -v ${program} >/dev/null || exit ${NO_PROGRAM}
enter=; [ -n "$1" ] && { pid=$(lxc-info -n "$1" -pH) && [ -n "$pid" ] || exit 1; enter="nsenter -t $pid -n"; }
shift`

/**
 * Takes the URL, the keyword, the seconds, a port in place of that of the URL, the most redirects, and the addresses to try.
 * Prints the status, whether the keyword is there, the seconds until it was connected and in all, and the
 * exit code of curl. A line before that tells of a maintenance page. Blanks are ignored, because a keyword may be written for the compact form of JSON.
 * With `isExact`, it reads further settings of curl from its input, and prints the page in base64 first.
 */
const buildAskHttp = (isExact: boolean): string =>
  guestScript(
    'ask-http',
    `${entering('curl')}
url=$1 keyword=$2 limit=$3 port=$4 redirects=$5 settings=${isExact ? '$(cat)' : "''"}; shift 5
for to; do
  page=$({ printf '%s\\n' "$settings" | $enter curl -q -K - -gskL -b '' --noproxy '*' --max-redirs "$redirects" --proto =http,https -m "$limit" \\
    --connect-to "::$to:$port" -w '\\n%{http_code} %{time_connect} %{time_total}' --url "$url"; echo " $?"; } |
    tail -c 1048576 | tr -d '\\000')
  result=$(printf %s "$page" | tail -n 1)
  case $result in '000 '*' 7') ;; *) break ;; esac
done
${isExact ? `printf 'page '; printf %s "$page" | sed '$d' | base64 | tr -d '\\n'; echo` : ''}
case $result in '503 '*) printf %s "$page" | grep -qiE 'maintenance.mode|(under|for|scheduled) maintenance' && echo maintenance; esac
compact() { printf %s "$1" | tr -d ' \\t\\r\\n'; }
case $(compact "$page") in *"$(compact "$keyword")"*) echo "found $result" ;; *) echo "missing $result" ;; esac`,
  )

export const ASK_HTTP = buildAskHttp(false)
export const ASK_HTTP_EXACTLY = buildAskHttp(true)

/**
 * Takes the port, a DNS query in hex or nothing for TCP, the seconds, and the addresses to try. Docker's
 * proxy accepts a connection for a dead container too, and closes it at once.
 */
export const ASK_PORT = guestScript(
  'ask-port',
  `${entering('perl')}
$enter perl -MIO::Socket::INET -e '
  my ($port, $query, $limit, @addresses) = @ARGV;
  for my $to (@addresses) {
    my $socket = IO::Socket::INET->new(PeerAddr => $to, PeerPort => $port, Proto => $query ? "udp" : "tcp", Timeout => 3) or next;
    $socket->send(pack "H*", $query) if $query;
    vec(my $ready = "", fileno $socket, 1) = 1;
    print($query ? "silent" : "open"), exit unless select $ready, undef, undef, $query ? $limit : 1;
    my $length = sysread $socket, my $reply, 512;
    next if $query && !$length;
    print $query ? "rcode " . (ord(substr $reply, 3, 1) & 15) : $length ? "open" : "closed";
    exit;
  }
  print "refused";' "$@"`,
)

/** Takes the port, the seconds, the addresses with commas, and a `Dialogue`. Bytes go in and out in hex. */
export const ASK_PROTOCOL = guestScript(
  'ask-protocol',
  `${entering('perl')}
$enter perl -MIO::Socket::INET -e '
  my ($port, $limit, $addresses, $opening, $ends, @replies) = @ARGV;
  $SIG{PIPE} = "IGNORE";
  $SIG{ALRM} = sub { print "silent"; exit };
  for my $to (split /,/, $addresses) {
    my $socket = IO::Socket::INET->new(PeerAddr => $to, PeerPort => $port, Timeout => 3) or next;
    alarm $limit;
    syswrite $socket, pack "H*", $opening;
    my $received = "";
    while (sysread $socket, $received, ${MOST_BYTES} - length($received), length $received) {
      for (my $i = 0; $i < @replies; $i += 2) {
        next unless $received =~ $replies[$i];
        syswrite $socket, pack "H*", $replies[$i + 1];
        @replies = ();
      }
      last if $received =~ $ends;
    }
    alarm 0;
    print length $received ? "received " . unpack "H*", $received : "closed";
    exit;
  }
  print "refused";' "$@"`,
)

export type InsideQuestion = {
  check: Check
  /** In place of that of the check, as for a service behind a proxy. */
  port?: number | undefined
  /** Of the guest itself, for a service that does not listen on loopback. */
  address: string | undefined
  limitS: number
  /** Sends all that an HTTP check sends, and judges the page as the check does. */
  isExact?: boolean
}

/** `no-program`: a VM has no curl or Perl. Undefined: the guest could not be entered. */
type Reply = InsideAnswer | 'no-program' | undefined

export type Asking = { ssh: Pick<Ssh, 'exec'>; guest: Machine; signal: AbortSignal }

export const run = async (
  { ssh, guest, signal }: Asking,
  script: string,
  args: string[],
  limitS: number,
  more: Pick<ScriptCall, 'input' | 'maxBytes'> = {},
): Promise<string | undefined> => {
  const timeoutMs = seconds(limitS + 15)
  const { code, stdout } = await (guest.kind === 'lxc'
    ? runOn(ssh, nodeMachine(guest.node), {
        script,
        args: [`${guest.vmid}`, ...args],
        timeoutMs,
        signal,
        ...more,
      })
    : runOn(ssh, guest, { script, args: ['', ...args], timeoutMs, signal, ...more }))
  return code === NO_PROGRAM ? undefined : stdout
}

const addressesFor = ({ address }: InsideQuestion): string[] =>
  address && isIPv4(address) ? [address, '127.0.0.1'] : ['127.0.0.1']

/** What a check sends stays off the command line of a node, so a refusal is an answer too. */
export const sendsSecrets = ({
  method = 'GET',
  headers,
  login,
  body,
  lacksSecrets,
}: Check): boolean => method !== 'GET' || Boolean(headers ?? login ?? body ?? lacksSecrets)

/** man curl, "Exit codes". */
const CURL = { refused: 7, timedOut: 28 }

/** A page of 1 MiB takes a third more in base64. */
const MOST_OUTPUT = 1.5 * 2 ** 20

const hasWrongPage = async (output: string, check: Check): Promise<boolean> => {
  const page = Buffer.from(/^page (.*)$/m.exec(output)?.[1] ?? '', 'base64')
  return (
    (await faultIn({ status: 200, headers: {}, body: Readable.from([page]) }, check)) !== undefined
  )
}

const askHttp = async (asking: Asking, question: InsideQuestion): Promise<Reply> => {
  const { check, port, limitS, isExact } = question
  const isPlain = !isExact && (sendsSecrets(check) || port !== undefined)
  const keyword = isPlain || check.invertKeyword ? '' : (check.keyword ?? '')
  // A proxy usually ends TLS, and speaks plain HTTP with what is behind it.
  const url =
    port === undefined ? (check.http ?? '') : (check.http ?? '').replace(/^https/i, 'http')
  const stopsAtRedirect = check.status?.some((one) => REDIRECTS.has(one)) ?? false
  const args = [url, keyword, `${limitS}`, `${port ?? ''}`, stopsAtRedirect ? '0' : '20']
  args.push(...addressesFor(question))
  const output = await (isExact
    ? run(asking, ASK_HTTP_EXACTLY, args, limitS, {
        input: toCurlSettings(check),
        maxBytes: MOST_OUTPUT,
      })
    : run(asking, ASK_HTTP, args, limitS))
  if (output === undefined) return 'no-program'
  const [, word, figures] = /^(found|missing) (\d{3} [\d.]+ [\d.]+ \d+)$/m.exec(output) ?? []
  if (!figures) return undefined
  const [status = 0, connectedS, tookS = 0, code] = figures.split(' ').map(Number)
  if (code === CURL.timedOut && connectedS) return { is: 'silent' }
  if (status === 0)
    return { is: code === CURL.refused || code === CURL.timedOut ? 'closed' : 'broken' }
  const isAccepted =
    (stopsAtRedirect && REDIRECTS.has(status)) || (check.status?.includes(status) ?? status < 400)
  if (!isAccepted && /^maintenance$/m.test(output))
    return { is: 'error', status, isInMaintenance: true }
  if (!isAccepted && !(isPlain && status < 500)) return { is: 'error', status }
  if (isExact ? await hasWrongPage(output, check) : word === 'missing')
    return { is: 'no-keyword', status }
  return { is: tookS > check.timeoutSeconds ? 'slow' : 'passes', status }
}

/** RFC 1035, 4.1: a header that asks for recursion, then one question for the address of a name. */
const dnsQuery = (name: string): string => {
  const labels = name.split('.').filter(Boolean)
  const encoded = labels.map((label) => String.fromCharCode(label.length) + label).join('')
  return `4a5601000001000000000000${Buffer.from(encoded, 'latin1').toString('hex')}0000010001`
}

const PORT_ANSWERS = new Map<string, InsideAnswer['is']>([
  ['open', 'passes'],
  ['rcode 0', 'passes'],
  ['silent', 'silent'],
  ['refused', 'closed'],
  ['closed', 'broken'],
])

const askPort = async (asking: Asking, question: InsideQuestion): Promise<Reply> => {
  const { check, port = check.port } = question
  const limitS = Math.min(question.limitS, 5)
  const args = [
    `${port}`,
    check.dns ? dnsQuery(pickDnsName(check)) : '',
    `${limitS}`,
    ...addressesFor(question),
  ]
  const output = await run(asking, ASK_PORT, args, limitS)
  if (output === undefined) return 'no-program'
  // The code 3 is NXDOMAIN, which only the upstream can know of a random name.
  if (check.uncached && output === 'rcode 3') return { is: 'passes' }
  const is = PORT_ANSWERS.get(output)
  if (is) return { is }
  const code = /^rcode (\d+)$/.exec(output)?.[1]
  return code ? { is: 'error', status: Number(code) } : undefined
}

/** A server that asks for patience is judged like a page with the status 503. */
const PROTOCOL_ANSWERS: Record<Readiness, InsideAnswer> = {
  ready: { is: 'passes' },
  locked: { is: 'passes' },
  barred: { is: 'passes' },
  'out-of-memory': { is: 'error', status: 507 },
  'cannot-save': { is: 'error', status: 507 },
  'refuses-writes': { is: 'error', status: 507 },
  starting: { is: 'error', status: 503 },
  full: { is: 'error', status: 503 },
  unavailable: { is: 'error', status: 503 },
  foreign: { is: 'broken' },
}

const toHex = (bytes: string): string => Buffer.from(bytes, 'latin1').toString('hex')

const askProtocol = async (
  asking: Asking,
  question: InsideQuestion,
  dialogue: Dialogue,
): Promise<Reply> => {
  const { check, port = check.port } = question
  const limitS = Math.ceil(Math.min(question.limitS, check.timeoutSeconds))
  // Loopback comes first, because neither MySQL nor fail2ban ever blocks it.
  const addresses = addressesFor(question).toReversed().join()
  const replies = dialogue.replies.flatMap(([pattern, reply]) => [pattern.source, toHex(reply)])
  const args = [`${port}`, `${limitS}`, addresses, toHex(dialogue.opening), dialogue.ends.source]
  const output = await run(asking, ASK_PROTOCOL, [...args, ...replies], limitS)
  if (output === undefined) return 'no-program'
  const hex = /^received ([\da-f]+)$/.exec(output)?.[1]
  if (hex) return PROTOCOL_ANSWERS[dialogue.judge(Buffer.from(hex, 'hex').toString('latin1'))]
  const is = PORT_ANSWERS.get(output)
  return is && { is }
}

/** Throws like `Ssh.exec`. */
export const askInside = (asking: Asking, question: InsideQuestion): Promise<Reply> => {
  const { type, protocol } = question.check
  if (protocol) return askProtocol(asking, question, DIALOGUES[protocol])
  return (type === 'http' ? askHttp : askPort)(asking, question)
}
