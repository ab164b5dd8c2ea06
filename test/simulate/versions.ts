/** Versions that start slowly or fail late. Their name says so, so a rollback or a copy takes it along. */
import { CONDUCTS } from '../../lab/world/conduct.ts'
import { insideOf } from '../../lab/world/insides.ts'
import { minutes } from '../../lib/base/clock.ts'
import type { Scene } from './scene.ts'

/** `2.0+late10` answers 500 from its tenth minute on. The others need that many minutes to start. */
const HABIT = /\+(late|migrates|idles)(\d+)$/
const CONDUCT = {
  late: { answers: 500 },
  migrates: CONDUCTS.migrating,
  idles: { answers: 'closed' },
}

export const failsLate = (version = ''): boolean => HABIT.exec(version)?.[1] === 'late'

export const hasLateFailure = (data): boolean =>
  Object.values(data?.installed ?? {}).some(failsLate)

export const followVersions = ({ world, tracker }: Scene): void => {
  const { follow } = tracker
  const followGuest = (guest) => {
    const habits = Object.values(guest.data?.installed ?? {}).filter((one) => HABIT.test(one))
    if (habits.length === 0) return
    const [main] = insideOf(guest).units
    main.conduct = undefined
    for (const version of habits) {
      if (!guest.data.since?.[version]) {
        guest.data.since = { ...guest.data.since, [version]: world.now() }
        main.startedAt = world.now()
      }
      const [, habit, after] = HABIT.exec(version)
      const isPast = world.now() - guest.data.since[version] >= minutes(Number(after))
      if (isPast === (habit === 'late')) main.conduct = CONDUCT[habit]
    }
  }
  tracker.follow = () => {
    follow()
    world.guests.forEach(followGuest)
  }
}
