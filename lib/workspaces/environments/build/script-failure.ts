/** Names the reason of a failed script from the end of its output, in fixed words: none of it is passed on. */
import { AppError } from '../../../base/errors.ts'

type Reason = { sign: RegExp; says: string; next: string }

/** A build that is continued keeps the settings with which it began. */
const REBUILD = 'Then delete the environment and build it again.'

const OUT_OF_MEMORY: Reason = {
  sign: /Cannot allocate memory|out of memory|Killed signal terminated program|^Killed$/im,
  says: 'the container ran out of memory',
  next: `Raise platform.memory in the file. ${REBUILD}`,
}

/** Causes come before their consequences: without a network, apt also finds no package. */
const REASONS: readonly Reason[] = [
  {
    sign: /No space left on device|Disk quota exceeded|enough free space in|\bENOSPC\b/,
    says: 'the disk of the container is full',
    next: `Raise platform.disk in the file, and check that its storage has room. ${REBUILD}`,
  },
  OUT_OF_MEMORY,
  {
    sign: /is not valid yet|certificate is not yet valid|CERT_NOT_YET_VALID|Not live until/,
    says: 'the clock is behind',
    next: 'Set the clock of the node; containers share it.',
  },
  {
    sign: /certificate verification failed|SSL certificate problem|SELF_SIGNED_CERT|UNABLE_TO_GET_ISSUER_CERT|CERT_HAS_EXPIRED/i,
    says: 'the certificate of a server is not trusted',
    next: 'Check the clock of the node, that ca-certificates is installed, and whether a proxy intercepts HTTPS.',
  },
  {
    sign: /Temporary failure (resolving|in name resolution)|Could not resolve|unable to resolve host address|getaddrinfo (EAI_AGAIN|ENOTFOUND)/,
    says: 'the container cannot resolve names',
    next: `Set network.dns in the file to a DNS server that it can reach, unless the host name in the log is wrong. ${REBUILD}`,
  },
  {
    sign: /Network is unreachable|No route to host|\bE(NET|HOST)UNREACH\b/,
    says: 'the container has no route to the server',
    next: `Check network.gateway, network.bridge and network.vlan in the file. ${REBUILD}`,
  },
  {
    sign: /(Could not|Failed to|Unable to) connect to|Connection timed out|\bE(CONNREFUSED|TIMEDOUT)\b/,
    says: 'the container cannot connect to a server',
    next: 'Check network.gateway in the file, the firewall, and that the server in the log is up.',
  },
  {
    // While apt only waits for the lock, its lines have no prefix.
    sign: /^E: (Could not get lock|Unable to (acquire|lock))|^dpkg: error: .*locked by/m,
    says: 'another package manager holds the lock of apt',
    next: 'Wait until it has finished, then continue the build.',
  },
  {
    sign: /Unable to locate package|has no installation candidate|^npm (error|ERR!) code (E404|ETARGET)/m,
    says: 'a package does not exist',
    next: `Correct its name or version in the file; the log names it. ${REBUILD}`,
  },
  {
    sign: /have unmet dependencies|Unsatisfied dependencies/,
    says: 'a package needs others that cannot be installed',
    next: 'Choose packages that fit the release of the template; the log names them.',
  },
  {
    sign: /returned error: 404|repository '.*' not found|ERROR 404|\b404 {2}Not Found/,
    says: 'a download does not exist',
    next: 'Check its address in the log. If it is a package, the template may be too old.',
  },
  {
    sign: /^curl: \(23\)/m,
    says: 'a download could not be written',
    next: 'Check that the disk has room (platform.disk), and that its folder exists.',
  },
]

/** Exit codes of `timeout` and of the shell. 137 is SIGKILL, with which the kernel frees memory. */
const TIMED_OUT = 124
const BY_CODE: Partial<Record<number, Omit<Reason, 'sign'>>> = {
  127: {
    says: 'a command is not installed',
    next: `Add its package to provision.packages. ${REBUILD}`,
  },
  137: { ...OUT_OF_MEMORY, says: 'it was killed, probably for lack of memory' },
}

/** Errors further up did not end the script. */
const LAST_LINES = 60
/** Characters of output that are enough for those lines. */
export const TAIL_LENGTH = 20_000

export type FailedScript = { title: string; code: number; limitMs: number; tail: string }

export const scriptFailure = ({ title, code, limitMs, tail }: FailedScript): AppError => {
  const end = tail.split('\n').slice(-LAST_LINES).join('\n')
  const reason = BY_CODE[code] ?? REASONS.find(({ sign }) => sign.test(end))
  const why = reason ? `: ${reason.says}` : ''
  return code === TIMED_OUT
    ? new AppError('timeout', `"${title}" took longer than ${limitMs / 60_000} min${why}.`, {
        next: reason?.next ?? 'Perhaps it waits for an answer. See the log.',
      })
    : new AppError('failed', `"${title}" ended with exit code ${code}${why}.`, {
        next: reason?.next ?? 'See the log.',
      })
}
