/** Tries a write in a Redis that wants a password. That happens inside its machine, which the password never leaves. */
import { type Clock, minutes, seconds } from '../../../base/clock.ts'
import { DIALOGUES, REDIS_WRITE, type Readiness } from '../../../cluster/checks/protocols.ts'
import { RESULTS } from '../../../cluster/checks/run/tcp.ts'
import type { Check, CheckResult } from '../../../cluster/checks/types.ts'
import { FIND_REDIS_PASSWORD } from '../../../cluster/inside/redis-password.ts'
import type { ServiceOwner } from '../../../cluster/inside/types.ts'
import { guestScript, type Machine, runOn } from '../../../cluster/machine.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'

/** Takes the address, the port and the command, and finds the password in its environment. */
const SEND = `client=$(command -v redis-cli || command -v valkey-cli) || exit 0
address=$1 port=$2; shift 2
timeout 5 "$client" -h "$address" -p "$port" "$@"`

const FIRST_WORDS = "2>/dev/null | head -n 1 | cut -d ' ' -f 1-5"

/**
 * Both scripts take the service, the address, the port and the command. They print the first words of the answer,
 * or nothing without a password or a client. An address that the machine no longer has never gets the password.
 */
const WRITE_TO_REDIS: Record<ServiceOwner['kind'], string> = {
  unit: guestScript(
    'write-to-redis',
    `unit=$1 address=$2; shift 2
${FIND_REDIS_PASSWORD}
find_password unit "$unit"
[ -n "$password" ] || exit 0
export REDISCLI_AUTH="$password"
ip -o address 2>/dev/null | grep -qF " $address/" || address=127.0.0.1
sh -c '${SEND}' sh "$address" "$@" ${FIRST_WORDS}`,
  ),
  container: guestScript(
    'write-to-redis-container',
    String.raw`name=$1 port=$3; shift 3
${FIND_REDIS_PASSWORD}
find_password container "$name" || exit 1
[ -n "$password" ] || exit 0
inner=$(timeout 5 docker port -- "$name" | sed -n "s|^\([0-9]*\)/tcp -> .*:$port\$|\1|p" | head -n 1)
[ -n "$inner" ] || inner=$port
REDISCLI_AUTH=$password timeout 6 docker exec -e REDISCLI_AUTH -- "$name" sh -c '${SEND}' sh 127.0.0.1 "$inner" "$@" ${FIRST_WORDS}`,
  ),
}

export type RedisPlace = {
  ssh: Pick<Ssh, 'exec'>
  machine: Machine
  service: ServiceOwner
  /** A unit may listen only on this address of its machine. */
  address: string
}

/** Entering a guest costs its node far more than a check does. A refusal is asked about sooner, to see its end. */
const VALID_MS = { accepted: minutes(2), refused: seconds(15) }

const tryWrite = async (check: Check, place: RedisPlace): Promise<Readiness> => {
  const args = [place.service.name, place.address, `${check.port}`, ...REDIS_WRITE]
  const call = { script: WRITE_TO_REDIS[place.service.kind], args, timeoutMs: seconds(8) }
  const { code, stdout } = await runOn(place.ssh, place.machine, call)
  if (code !== 0) throw new Error('The script has not run.')
  // The client leaves out the sign with which Redis marks an error.
  return DIALOGUES.redis.judge(`+PONG\r\n${/^[A-Z]+ /.test(stdout) ? '-' : ':'}${stdout}`)
}

/** The returned function takes the result from outside, and never rejects. Without a place, that result stands. */
export const createLockedRedis = (
  clock: Pick<Clock, 'monotonic'>,
  locate: (check: Check) => RedisPlace | undefined,
): ((check: Check, outside: CheckResult) => Promise<CheckResult>) => {
  const known = new WeakMap<Check, { readiness: Readiness; at: number }>()
  return async (check, outside) => {
    const place = outside.isLocked ? locate(check) : undefined
    if (!place) return outside
    const last = known.get(check)
    let readiness = last?.readiness ?? 'ready'
    const validMs = RESULTS[readiness].code === 'ok' ? VALID_MS.accepted : VALID_MS.refused
    if (!last || clock.monotonic() - last.at >= validMs) {
      // A machine that cannot be entered has not recovered.
      readiness = await tryWrite(check, place).catch(() => readiness)
      known.set(check, { readiness, at: clock.monotonic() })
    }
    const result = RESULTS[readiness]
    return result.code === 'ok' ? outside : { ...result, address: outside.address }
  }
}
