/** Tries a write in a Redis that wants a password. That happens inside its machine, which the password never leaves. */
import { type Clock, minutes, seconds } from '../../base/clock.ts'
import { DIALOGUES, REDIS_WRITE, type Readiness } from '../../checks/protocols.ts'
import { RESULTS } from '../../checks/run/tcp.ts'
import type { Check, Result } from '../../checks/types.ts'
import { guestScript, type Machine, runOn } from '../../cluster/machine.ts'
import type { Ssh } from '../../ssh/ssh.ts'

/** Takes the unit, the address, the port and the command. Prints the first words of the answer, or nothing without a password or a client. */
export const WRITE_TO_REDIS = guestScript(
  'write-to-redis',
  String.raw`unit=$1 address=$2 port=$3; shift 3
client=$(command -v redis-cli || command -v valkey-cli) || exit 0
file=$(systemctl show -p ExecStart --value -- "$unit" | grep -o '/[^ ]*\.conf' | head -n 1)
[ -f "$file" ] || exit 0
REDISCLI_AUTH=$(sed -n 's/^[[:space:]]*requirepass[[:space:]]\{1,\}//p' "$file" | tail -n 1 |
  sed -e 's/[[:space:]]*$//' -e 's/^"\(.*\)"$/\1/' -e "s/^'\(.*\)'\$/\1/")
[ -n "$REDISCLI_AUTH" ] || exit 0
export REDISCLI_AUTH
timeout 5 "$client" -h "$address" -p "$port" "$@" 2>/dev/null | head -n 1 | cut -d ' ' -f 1-5`,
)

/** `address` must be that of the machine itself, because the password is sent to it. */
export type RedisPlace = { ssh: Pick<Ssh, 'exec'>; machine: Machine; unit: string; address: string }

/** Entering a guest costs its node far more than a check does. A refusal is asked about sooner, to see its end. */
const VALID_MS = { accepted: minutes(2), refused: seconds(15) }

const tryWrite = async (check: Check, place: RedisPlace): Promise<Readiness> => {
  const args = [place.unit, place.address, `${check.port}`, ...REDIS_WRITE]
  const call = { script: WRITE_TO_REDIS, args, timeoutMs: seconds(8) }
  const { code, stdout } = await runOn(place.ssh, place.machine, call)
  if (code !== 0) throw new Error('The script has not run.')
  // The client leaves out the sign with which Redis marks an error.
  return DIALOGUES.redis.judge(`+PONG\r\n${/^[A-Z]+ /.test(stdout) ? '-' : ':'}${stdout}`)
}

/** The returned function takes the result from outside, and never rejects. Without a place, that result stands. */
export const createLockedRedis = (
  clock: Pick<Clock, 'monotonic'>,
  locate: (check: Check) => RedisPlace | undefined,
): ((check: Check, outside: Result) => Promise<Result>) => {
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
    const { code, text } = RESULTS[readiness]
    return code === 'ok' ? outside : { code, text, address: outside.address }
  }
}
