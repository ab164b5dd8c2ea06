import type { Services } from '../../jarvis.ts'
import { paths } from '../../lib/base/urls.ts'
import { projectsMessage } from '../../views/report/projects.ts'

/** After each scan, tells the channels that want it which projects came or went. */
export const reportScans = ({ projects, alerts }: Pick<Services, 'projects' | 'alerts'>): void =>
  projects.onScanned(({ since }) => {
    const message = projectsMessage(projects.changesSince(since))
    if (message) alerts.tell({ ...message, url: alerts.link(paths.projects()) })
  })
