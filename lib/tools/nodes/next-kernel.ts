/** Chooses the kernel for one boot. proxmox-boot-cleanup.service removes the pin once the node is up. */
import { minutes, seconds } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { matches, runProbe } from '../../cluster/probes/command.ts'
import { kernel as kernelProbe } from '../../cluster/probes/commands/kernel.ts'
import { type NodeCommand, runAll } from '../cures/node-cure.ts'
import { refusal, type Signals, type ToolContext } from '../define-tool.ts'

export type NextKernel = {
  calls: string[]
  warning: string
  /** Pins the kernel, and then calls `reboot`. If either fails, it removes the pin and throws. */
  boot(reboot: () => Promise<unknown>, signals: Signals): Promise<void>
}

/** Without a terminal, proxmox-boot-tool leaves the boot partitions as they are until `refresh`. */
const listCommands = (...words: string[]): NodeCommand[] =>
  [['kernel', ...words, '--next-boot'], ['refresh']].map((rest) => ({
    words: ['proxmox-boot-tool', ...rest],
    mustFinishWithinMs: minutes(5),
  }))

export const prepareNextKernel = async (
  { ssh }: ToolContext,
  node: string,
  kernel: string,
): Promise<NextKernel> => {
  if (!ssh)
    throw refusal(
      'state',
      'conflict',
      'Choosing a kernel needs SSH.',
      'Connect SSH at /settings/ssh.',
    )
  const output = await runProbe(ssh, node, kernelProbe.script, seconds(15))
  if (!matches(output, /^installed (\S+)$/gm).includes(kernel))
    throw refusal(
      'state',
      'conflict',
      `Kernel ${kernel} is not installed on ${node}.`,
      'To see its kernels, run: proxmox-boot-tool kernel list',
    )
  const host = ssh.host(node).name
  const [pin, unpin] = [listCommands('pin', kernel), listCommands('unpin')]
  return {
    calls: pin.map(({ words }) => `ssh ${node} ${words.join(' ')}`),
    warning: `If ${node} does not come up with kernel ${kernel}, you need its console to choose another one`,
    async boot(reboot, signals) {
      try {
        const pinned = await runAll(ssh, host, pin, signals)
        if (pinned.result === 'failed') throw new Error(pinned.text)
        if (signals.stopped.aborted) throw new Error('STOP was pressed')
        await reboot()
      } catch (error) {
        const despiteStop = { ...signals, stopped: new AbortController().signal }
        const undone = await runAll(ssh, host, unpin, despiteStop).catch(() => undefined)
        const left =
          undone?.result === 'ok'
            ? 'Jarvis has removed the pin again.'
            : `The next boot of ${node} may still use kernel ${kernel}.`
        throw new AppError('failed', `${messageOf(error).replace(/\.$/, '')}. ${left}`)
      }
    },
  }
}
