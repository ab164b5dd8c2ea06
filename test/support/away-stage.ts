/** A stage whose owner lets Jarvis fix what can be undone, and on which a typo can stop Home Assistant. */
import { minutes } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { openChecked } from './checked-stage.ts'

export const CONFIG = '/etc/homeassistant/configuration.yaml'

export const openAway = async (open, choice = 'on') => {
  const checked = await openChecked(open, ['home'])
  const { stage, alice, step, until, alerts } = checked
  stage.safety.settings.set({ level: 3 }, 'alice')
  await alice.post(paths.machinesAction('away'), { fixesWhenAway: choice })
  const guest = stage.world.guest(303)
  return {
    ...checked,
    guest,
    hasTypo: () => guest.data.files[CONFIG].text.includes('timeuot'),
    promises: () => alerts().filter(({ text }) => text.includes('Unless you answer')),
    retractions: () => alerts().filter(({ text }) => text.includes('that it has announced')),
    async makeTypo() {
      stage.scenarios.on('config-typo', '303')
      await until(() => step()?.button?.runbook === 'take-back-change')
      await stage.pass(minutes(1))
    },
  }
}
