import { createReleaseSuite } from './promises.ts'
import { listReleases } from './upgraded.ts'

const all = listReleases()

createReleaseSuite('the oldest and the newest release', [all[0]!, all.at(-1)!]).run()
