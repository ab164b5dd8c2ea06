/** Network cards, and shares of other machines. */

import { minutes, seconds } from '../../../base/clock.ts'
import { READ_ONLY } from '../../../cluster/inside/script.ts'
import { defineProbe, matches, plainName } from '../../../cluster/probes/command.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import { bootFormerKernel } from '../../repairs/node.ts'
import { nodeOf, onNode, type Repair } from '../../repairs/repair.ts'
import { FACT, failure, subject, twice } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import { type ManualFor, sh } from '../manual.ts'
import { pageLine } from '../words.ts'

export type NetworkMount = {
  state: 'ok' | 'stale' | 'hangs'
  /** Address or name of the server. */
  server: string
  path: string
}

/** Where mounts are listed; spaces in paths are written as `\040`. */
const LIST = '/proc/mounts'

/** `readOnly` has the mount points of local file systems. They share the probe to save an SSH call. */
export type Mounts = { shares: NetworkMount[]; readOnly: string[] }

/**
 * Asks each NFS and SMB share for its state. A share whose server is gone answers never, so each gets
 * three seconds; NFS lets go of a process that is killed.
 */
export const networkMounts = defineProbe<Mounts>({
  name: 'networkMounts',
  every: minutes(5),
  limit: seconds(30),
  readsLog: false,
  program: 'stat',
  lines: /^(?:(?:ok|stale|hangs) \S+|read-only) \S+$/,
  script: `${READ_ONLY}
while read -r from at type rest; do
  case $type in nfs|nfs4|cifs) ;; *) continue ;; esac
  timeout -s KILL 3 stat -f "$(printf %b "$at")" >/dev/null 2>&1
  case $? in 0) state=ok ;; 124|137) state=hangs ;; 1) state=stale ;; *) exit 3 ;; esac
  printf "%s %s %s\\n" "$state" "$from" "$at"
done <${LIST} && paths=$(readOnly) && printf '%s\\n' "$paths" | sed 's/^./read-only &/'`,
  parse: (output) => ({
    shares: [...output.matchAll(/^(ok|stale|hangs) (\S+) (\S+)$/gm)].map(
      ([, state, from = '', at = '']) => ({
        state: state as NetworkMount['state'],
        server: plainName(serverIn(from)),
        path: plainName(at),
      }),
    ),
    readOnly: matches(output, /^read-only (\S+)$/gm).map(plainName),
  }),
})

/** `nas:/export/tank`, `[fd00::2]:/tank`, `//nas/share`. */
const serverIn = (from: string) =>
  /^\/\/([^/]+)/.exec(from)?.[1] ?? /^\[([^\]]+)\]/.exec(from)?.[1] ?? from.split(':')[0]!

const hungCard = nodeFactRule('journal', ({ hungCards }) =>
  hungCards.map((card) => ({
    says: `has repeated NIC hangs (${card})`,
    severity: 'crit',
    evidence: [{ label: 'Kernel log', value: 'Detected Hardware Unit Hang' }],
    nextStep: `Switch its offloading off: ethtool -K ${card} tso off gso off. If that helps, keep it after a reboot.`,
    detail: card,
  })),
)

/** The node itself, by any of its names. */
const isSelf = (server: string, { name, aliases, address }: NodeState): boolean =>
  /^127\.|^localhost$|^__1$/.test(server) ||
  [name, ...aliases, address].some((own) => own?.toLowerCase() === server.toLowerCase())

const share = nodeFactRule(networkMounts, ({ shares }, node) =>
  shares
    .filter(({ state }) => state !== 'ok')
    .map(({ server, path, state }) => ({
      says: isSelf(server, node)
        ? `mounts a folder of its own over the network, and it is not responding (${path})`
        : `cannot reach a share of ${server} (${path})`,
      severity: 'crit',
      evidence: [
        pageLine('State', state === 'hangs' ? 'not responding' : 'refused'),
        pageLine('Server', server),
      ],
      nextStep: isSelf(server, node)
        ? `Use the folder itself instead of the share: umount -l ${path}`
        : `Check whether ${server} is on and still has the share.`,
      detail: path,
      ...(isSelf(server, node) && { cause: 'own-folder' }),
    })),
)

const CARD_CURES = ['offload_off', 'link_reset'] as const

const relieveCard: Repair = {
  name: 'relieve-network-card',
  title: 'Fix NIC hang',
  when: 'A network card hangs, and its own counter says so too. Resets its link if it still sends nothing.',
  tools: CARD_CURES,
  steps: (problem) => {
    const args = { node: nodeOf(problem), card: problem.detail }
    return args.node === undefined ? undefined : CARD_CURES.map((tool) => ({ tool, args }))
  },
  losesNothing: true,
  onRealNode: 'no; `offload_off` on an emulated card',
}

const releaseShare: Repair = {
  name: 'release-share',
  title: 'Unmount share',
  when: 'A node mounts a folder of its own over the network, and it is not responding.',
  tools: ['share_release'],
  steps: (problem) =>
    problem.cause === 'own-folder'
      ? onNode('share_release', (path) => ({ path }))(problem)
      : undefined,
  onRealNode: 'yes',
}

const offloadOff: ManualFor = ({ detail }) => ({
  commands: [['Disable offloading until the next boot', sh`ethtool -K ${detail} tso off gso off`]],
  tab: 'node/network',
})

const remount: ManualFor = ({ detail }) => ({
  why: 'The share is on another machine, and unmounting it can lose what guests have not written yet.',
  commands: [
    ['See its server', sh`grep -F ${` ${detail} `} /proc/mounts`],
    [
      'If it stays stale, unmount it; Proxmox mounts its storages again',
      sh`umount -f -l ${detail}`,
    ],
  ],
  tab: 'dc/storage',
})

export const networkProblems = subject({
  'network.hangs': failure('NIC hang', hungCard, FACT, {
    recovery: (detail) => `The network card ${detail} of {name} no longer hangs`,
    repair: relieveCard,
    sequence: [relieveCard, bootFormerKernel],
    manual: offloadOff,
    persist: (card) => ({ tool: 'offload_persist', args: { card } }),
  }),
  'share.silent': failure('Network share not responding', share, twice(5), {
    recovery: (detail) => `The share ${detail} on {name} no longer hangs`,
    repair: releaseShare,
    manual: remount,
  }),
})
