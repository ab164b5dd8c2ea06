/** Says who is at work in a guest, and until when Jarvis waits. Pure. */
import type { WorkSign } from './signs.ts'

export const explainWork = (sign: WorkSign, until: string): string => {
  switch (sign) {
    case 'announced':
      return `Somebody has announced work on the guest, so Jarvis leaves it alone until ${until}.`
    case 'packages':
      return `A package manager is running in the guest, so Jarvis waits for it to finish. If it hangs, the wait ends at ${until}.`
    case 'shell':
      return `Somebody is using a shell in the guest, so Jarvis waits until ${until}, or longer if that work goes on.`
    case 'command':
      return `A command has been running in a shell of the guest, so Jarvis waits until ${until}, or longer if that work goes on.`
  }
}
