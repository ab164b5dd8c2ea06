/** A paid model can also be connected by a key or by the configuration file, where no form asks whether it may read logs. */

import { paths } from '../../base/urls.ts'
import type { Alerts } from '../../incidents/alerts/alerts.ts'
import type { SafetySettingsStore } from '../../safety/settings.ts'
import { readFileConsent } from './file-consent.ts'
import type { Llm } from './llm.ts'

type Sources = {
  llm: Pick<Llm, 'paidForPrivate'>
  safety: { settings: SafetySettingsStore }
  alerts: Pick<Alerts, 'tell' | 'link'>
}

/** Asks once. Without a channel, the question waits until there is one. */
export const askForLogs = (sources: Sources): void => {
  const { safety, alerts } = sources
  const consent = readFileConsent(sources)
  if (!consent || consent.coversLogs || safety.settings.get().logsGoTo !== undefined) return
  const channels = alerts.tell({
    topic: 'approval',
    severity: 'info',
    subject: `May ${consent.title} read your logs?`,
    text: 'It needs them to find out why something has failed, but they would leave your network. It gets none until you allow that under Settings, Models.',
    url: alerts.link(paths.modelSettings()),
  })
  if (channels > 0) safety.settings.set({ logsGoTo: 'none' }, 'Jarvis')
}
