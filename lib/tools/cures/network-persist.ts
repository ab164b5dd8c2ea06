/** Makes the fixes of network.ts survive a reboot with a systemd unit, or undoes them. */
import * as z from 'zod'
import { OPEN_BRIDGES } from '../../incidents/problems/docker-firewall.ts'
import { nodeInput } from '../find-target.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import {
  bridgeInput,
  cardInput,
  hasRule,
  isOffloading,
  routingRule,
  setOffloading,
  setPolicy,
} from './network.ts'
import {
  type CureReading,
  installFile,
  type NodeCommand,
  nodeCure,
  type ReadOnNode,
} from './node-cure.ts'
import { readMatch } from './reading.ts'

const stateInput = z
  .enum(['permanent', 'undone'])
  .meta({ description: 'permanent: also after a reboot. undone: as before the fix.' })

type State = z.infer<typeof stateInput>
type Now = CureReading & { isEnabled: boolean; isApplied: boolean }

const pathOf = (unit: string): string => `/etc/systemd/system/${unit}`

const reading = async (
  read: ReadOnNode,
  { unit, state, isApplied }: { unit: string; state: State; isApplied: boolean },
  what: string,
): Promise<Now> => {
  const isEnabled = (await read(['systemctl', 'is-enabled', unit])).code === 0
  const isWanted = state === 'permanent'
  return {
    isWell: isEnabled === isWanted && isApplied === isWanted,
    says: `${what} is ${isApplied ? '' : 'not '}in effect, and is ${isEnabled ? '' : 'not '}set at boot.`,
    isEnabled,
    isApplied,
  }
}

type Fix = { unit: string; text: string; reverts: string[][] }

const commandsFor = (state: State, now: Now, { unit, text, reverts }: Fix): NodeCommand[] => {
  const reload = { words: ['systemctl', 'daemon-reload'] }
  if (state === 'permanent')
    return [
      installFile(pathOf(unit), `# Written by Jarvis.\n${text}`),
      reload,
      { words: ['systemctl', 'restart', unit] },
      { words: ['systemctl', 'enable', unit] },
    ]
  return [
    ...(now.isEnabled ? [{ words: ['systemctl', 'disable', '--now', unit] }] : []),
    { words: ['rm', '-f', pathOf(unit)] },
    reload,
    ...(now.isApplied ? reverts.map((words) => ({ words })) : []),
  ]
}

const shared = {
  hidden: false,
  proof: 'the setting and its unit are both there, or both gone',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'it changes the network of a node for good' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Keep the fix for {label} after a reboot',
    variant: { argument: 'state', is: 'undone', action: 'Undo the fix for {label}' },
    button: 'Apply',
    noun: 'Change',
    doing: 'being changed',
  },
  expected: ({ state }: { state: State }) =>
    state === 'undone'
      ? 'The fix and its systemd unit are gone, so the problem can return.'
      : 'A systemd unit sets the fix at every boot.',
  isHarmless: ({ state }: { state: State }) => state !== 'undone',
  undo: 'switch it back',
  stays: '/etc/network/interfaces, and all other settings',
} as const

const offloadUnit = (card: string): string => `jarvis-offload-${card}.service`

export const offloadPersist = nodeCure<{ node: string; card: string; state: State }, Now>({
  ...shared,
  name: 'offload_persist',
  title: 'Keep or undo the NIC offloading fix',
  description:
    'Disables segmentation offloading of a network card at every boot, or removes that and enables it again.',
  input: () => z.strictObject({ node: nodeInput, card: cardInput, state: stateInput }),
  part: ({ card }) => card,
  async look(read, { node, card, state }) {
    const isApplied = !(await isOffloading(read, card))
    const what = `The offloading fix for ${card} on ${node}`
    return reading(read, { unit: offloadUnit(card), state, isApplied }, what)
  },
  commands: ({ card, state }, now) =>
    commandsFor(state, now, {
      unit: offloadUnit(card),
      reverts: [setOffloading(card, 'on')],
      text: `[Unit]
Description=Disable segmentation offloading of ${card}
After=network.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${setOffloading(card, 'off').join(' ')}

[Install]
WantedBy=multi-user.target
`,
    }),
})

const OPEN_AFTER_DOCKER = `iptables -S FORWARD | grep -qx -e "-P FORWARD ACCEPT" || { ${routingRule('-C').join(' ')} || ${OPEN_BRIDGES}; }`

const bridgeUnit = (bridge: string): string => `jarvis-bridge-${bridge}.service`

/** Releases up to 0.5 have set this rule, so an undo removes it too. */
const formerRule = (verb: '-C' | '-D', bridge: string): string[] =>
  `iptables ${verb} DOCKER-USER -i ${bridge} -o ${bridge} -j ACCEPT`.split(' ')

export const bridgePersist = nodeCure<
  { node: string; bridge: string; state: State },
  Now & Pick<Fix, 'reverts'>
>({
  ...shared,
  name: 'bridge_persist',
  title: 'Keep or undo the Docker firewall fix',
  description: 'Accepts the bridged packets of guests whenever Docker starts, or undoes that.',
  input: () => z.strictObject({ node: nodeInput, bridge: bridgeInput, state: stateInput }),
  part: ({ bridge }) => bridge,
  async look(read, { node, bridge, state }) {
    const reverts: string[][] = []
    if (await hasRule(read, routingRule('-C'))) reverts.push(setPolicy('DROP'), routingRule('-D'))
    if (state === 'undone' && (await hasRule(read, formerRule('-C', bridge))))
      reverts.push(formerRule('-D', bridge))
    const [, policy] = await readMatch(read, ['iptables', '-S', 'FORWARD'], /^-P FORWARD (\w+)$/m)
    const isApplied = state === 'undone' ? reverts.length > 0 : policy === 'ACCEPT'
    const fix = { unit: bridgeUnit(bridge), state, isApplied }
    const now = { ...(await reading(read, fix, `The rule for the bridges of ${node}`)), reverts }
    if (state === 'undone' || !now.isEnabled) return now
    // The unit of releases up to 0.5 has the same name, and has to be replaced.
    const { stdout } = await read(['cat', pathOf(fix.unit)])
    if (!stdout.includes('DOCKER-USER')) return now
    return { ...now, isWell: false, says: `At boot, ${node} sets a rule for ${bridge} only.` }
  },
  commands: ({ bridge, state }, now) =>
    commandsFor(state, now, {
      unit: bridgeUnit(bridge),
      reverts: now.reverts,
      text: `[Unit]
Description=Let bridged guests pass the firewall of Docker
After=docker.service
PartOf=docker.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c '${OPEN_AFTER_DOCKER}'

[Install]
WantedBy=docker.service
`,
    }),
})
