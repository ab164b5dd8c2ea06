import { paths } from '../../lib/base/urls.ts'
import type { Needs } from '../../lib/startup/wiring/services.ts'
import { projectsMessage } from '../../views/report/projects.ts'

/** After each scan, tells the channels that want it which projects came or went. */
export const reportScans = ({ projects, alerts }: Needs<'projects' | 'alerts'>): void =>
  projects.onScanned(({ since }) => {
    const message = projectsMessage(projects.changesSince(since))
    if (message) alerts.tell({ ...message, url: alerts.link(paths.projects()) })
  })
