import type { OnStop } from '../../base/cleanup.ts'
import { keyIn } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import { createVersionWatch, type VersionWatch } from '../../tools/versions/watch.ts'
import type { Needs } from './services.ts'

export const openVersionWatch = (
  needs: Needs<'sites' | 'clusterJobs' | 'tools' | 'log' | 'bus'>,
  onStop: OnStop,
): VersionWatch => {
  const watch = createVersionWatch(needs)
  onStop(watch.close)
  onStop(needs.bus.on('job.ended', watch.followJobEnd))
  for (const { id, bus, changes, insides } of needs.sites.all) {
    onStop(bus.on('cluster.polled', () => watch.followPoll(id)))
    changes.surveyor?.onSighting((key, sighting) => watch.record(id, key, sighting))
    insides?.onLook((key, inside) => watch.followLook(keyIn(id, key), inside))
  }
  return watch
}

/** An installation whose set-up had no such question is asked in one message, and on the page Updates. */
export const scheduleVersionQuestion = (
  needs: Needs<'schedule' | 'sites' | 'clusterJobs' | 'alerts'>,
): void => {
  const { schedule, sites, clusterJobs, alerts } = needs
  schedule.at('versions: ask for the consent', '7 10 * * *', () => {
    if (!sites.all.some(({ insides }) => insides) || !clusterJobs.versionConsent.claimQuestion())
      return
    alerts.tell(
      {
        topic: 'report',
        severity: 'info',
        subject: 'May Jarvis keep the versions that work?',
        text: 'You could then go back after a bad update without losing data. The copies take some space in each guest. Open the page Updates to answer; this message is not repeated.',
        url: alerts.link(paths.keptVersions()),
      },
      ['warning', 'failure'],
    )
  })
}
