import * as z from 'zod'
import { guestScript } from '../../cluster/machine.ts'
import { API_URLS, ASK_PMXCFS, GUEST_UNIT } from '../../cluster/probes/checkup/script.ts'
import { isApiService, serviceTier, type TierRule, unitName } from '../../safety/tiers.ts'
import { nodeInput } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { type CureReading, nodeCure, type ReadOnNode } from './node-cure.ts'

const unitInput = z
  .string()
  .regex(/^[a-zA-Z][\w@.-]{0,60}$/, 'expected the name of a service')
  .meta({ description: 'Name of the service, such as smbd.' })

const UNREAD = 'Jarvis could not read the state of the service.'
const PROPERTIES = 'LoadState,ActiveState,Type,Result,RefuseManualStart'

const readUnit = async (
  read: ReadOnNode,
  unit: string,
): Promise<Record<string, string | undefined> | undefined> => {
  const { stdout } = await read(['systemctl', 'show', `--property=${PROPERTIES}`, unit])
  const state = Object.fromEntries(
    [...stdout.matchAll(/^(\w+)=([a-z0-9-]{0,20})$/gm)].map(([, name, value]) => [name, value]),
  )
  return state.ActiveState && state.LoadState ? state : undefined
}

/** man curl. A refused connection proves nothing: pveproxy may listen on another address. */
const TIMED_OUT = 28

const isHanging = async (read: ReadOnNode, unit: string): Promise<boolean> => {
  if (!isApiService(unit)) return false
  const words = ['curl', '-sk', '--noproxy', '*', '-m', '15', '-o', '/dev/null', API_URLS[unit]!]
  return (await read(words)).code === TIMED_OUT
}

const whyNotNow = async (read: ReadOnNode, node: string): Promise<string | undefined> => {
  const { stdout } = await read(['systemctl', 'is-system-running'])
  if (/^(?:initializing|starting)/.test(stdout)) return `${node} is still booting.`
  return stdout.startsWith('stopping') ? `${node} is shutting down.` : undefined
}

const PMXCFS_ALONE: TierRule = {
  tier: 'RED',
  reason: 'pve-cluster holds the configuration of all guests',
}

/**
 * pve-guests refuses to be started by hand, and its start would also start the guests that somebody has stopped
 * since the boot. It only has to be active, so a passing override takes both away. Its `Wants` include the firewall.
 */
const ACTIVATE_GUEST_UNIT = guestScript(
  'activate-pve-guests',
  String.raw`folder=/run/systemd/system/${GUEST_UNIT}.service.d
trap 'rm -f $folder/zz-jarvis.conf; systemctl daemon-reload' EXIT
trap 'exit 1' HUP INT PIPE TERM
mkdir -p $folder &&
  printf '[Unit]\nRefuseManualStart=no\n[Service]\nExecStartPre=\nExecStart=\nExecStart=/bin/true\n' >$folder/zz-jarvis.conf &&
  systemctl daemon-reload && systemctl start --job-mode=ignore-dependencies ${GUEST_UNIT}`,
)

type UnitReading = CureReading & { isAlone?: boolean }

/** A pmxcfs that an admin has started by hand works too, whatever systemd says of its unit. */
const lookAtPmxcfs = async (read: ReadOnNode, node: string): Promise<UnitReading> => {
  const { stdout } = await read(['sh', '-c', ASK_PMXCFS, 'sh'])
  const [, alone, state] =
    /^(standalone\n)?pmxcfs (works|frozen|unwritable|dead)\nend\n$/.exec(stdout) ?? []
  if (!state) return { isWell: false, says: UNREAD, whyNot: UNREAD }
  return {
    isWell: state === 'works',
    says: `pve-cluster on ${node} ${state === 'works' ? state : `is ${state}`}.`,
    whyNot: await whyNotNow(read, node),
    isAlone: alone !== undefined,
  }
}

export const serviceStart = nodeCure<{ node: string; service: string }, UnitReading>({
  name: 'service_start',
  title: 'Start a failed service of a node',
  description:
    'Starts a service that has failed, is stopped or is masked, over SSH, and restarts pveproxy or pvedaemon if it hangs. Also works while the API of the node is down. Never touches the services of a cluster.',
  proof: 'systemd reports the service as active',
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'BLACK',
      when: 'for the cluster stack, except pve-cluster on a single node; RED if the service is masked or not stateless',
      reason: 'a started service can be stopped again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3', 'as API repair'],
  },
  words: { action: 'Start {label}', button: 'Start', noun: 'Start', doing: 'being started' },
  input: () => z.strictObject({ node: nodeInput, service: unitInput }),
  part: ({ service }) => unitName(service),
  minimum({ service }, { isAlone }) {
    if (unitName(service) === GUEST_UNIT) return undefined
    return isAlone ? PMXCFS_ALONE : serviceTier(service)
  },
  expected: 'The service runs.',
  undo: 'systemctl stop',
  goes: 'Whatever still runs of this service is restarted',
  stays: 'All other services',
  isForApi: ({ service }) => isApiService(service),
  async look(read, { node, service }, hasRun) {
    const unit = unitName(service)
    if (unit === 'pve-cluster') return lookAtPmxcfs(read, node)
    const state = await readUnit(read, unit)
    if (!state) return { isWell: false, says: UNREAD, whyNot: UNREAD }
    const { ActiveState: active = '', LoadState: load } = state
    // A one-shot unit that has done its job looks like one that never ran (systemd 257).
    const hasFinished =
      hasRun === true &&
      state.Type === 'oneshot' &&
      active === 'inactive' &&
      state.Result === 'success'
    const hangs = active === 'active' && (await isHanging(read, unit))
    const is = hasFinished ? 'has finished successfully' : `is ${active}`
    const isDown = active === 'failed' || active === 'inactive'
    const isWell = (active === 'active' && !hangs) || hasFinished
    if (!isWell && state.RefuseManualStart === 'yes' && !(unit === GUEST_UNIT && isDown)) {
      const whyNot = `${unit} starts only when ${node} boots.`
      return { isWell, says: `${unit} on ${node} ${is}.`, whyNot }
    }
    const isOfGuests = unit === GUEST_UNIT
    return {
      isWell,
      goes: isOfGuests ? 'Nothing is restarted, and no guest starts or stops' : undefined,
      undo: isOfGuests ? 'none; it stays active until the node shuts down' : undefined,
      says: `${unit} on ${node} ${is}${hangs ? ', but does not answer' : ''}${load === 'masked' ? ' and masked' : ''}.`,
      whyNot:
        load === 'not-found'
          ? `${node} has no service ${unit}.`
          : isWell
            ? undefined
            : await whyNotNow(read, node),
      whyRed:
        load === 'masked' ? 'somebody has masked this service, so that it stays off' : undefined,
    }
  },
  commands({ service }) {
    const unit = unitName(service)
    if (unit !== GUEST_UNIT)
      return [{ words: ['systemctl', 'unmask', unit] }, { words: ['systemctl', 'restart', unit] }]
    const shown = `systemctl start ${unit}, without starting a guest`
    return [{ words: ['sh', '-c', ACTIVATE_GUEST_UNIT, 'sh'], shown }]
  },
})
