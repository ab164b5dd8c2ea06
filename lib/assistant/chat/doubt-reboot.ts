/** A model may take "restart Home Assistant" for a reboot of its guest, which would interrupt all else in there. */
import type { ToolExecutor, ToolRequest } from '../../tools/types.ts'

const DOUBT = 'the message does not clearly ask for a reboot of the whole guest'

/** Returns why a call needs an approval, unless the message has the VMID, or "reboot" before the guest's name. */
export const doubtReboot = async (
  executor: Pick<ToolExecutor, 'dryRun'>,
  request: ToolRequest,
  message: string,
): Promise<string | undefined> => {
  if (request.tool !== 'guest_reboot' && request.tool !== 'run_command') return undefined
  const planned = await executor.dryRun(request).catch(() => undefined)
  if (!planned) return 'Jarvis could not tell what this call would do'
  const words = ` ${message
    .toLowerCase()
    .match(/[\w-]+(?:\.[\w-]+)*/g)
    ?.join(' ')} `
  const says = (phrase: string | undefined): boolean => words.includes(` ${phrase} `)
  if (request.tool === 'run_command') {
    const { line = '' } = planned.verdict
    const isReboot = /\b(?:qm|pct|pvesh)\b.*\breboot\b/.test(line)
    return isReboot && !line.match(/\b\d{3,}\b/g)?.every(says) ? DOUBT : undefined
  }
  const [, vmid, name] = /\b(\d{3,}) (\S+)/.exec(planned.label.toLowerCase()) ?? []
  return vmid && (says(vmid) || says(`reboot ${name}`)) ? undefined : DOUBT
}
