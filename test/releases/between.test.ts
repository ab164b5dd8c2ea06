import { createReleaseSuite } from './promises.ts'
import { listReleases } from './upgraded.ts'

const between = listReleases().slice(1, -1)

createReleaseSuite('the releases between the oldest and the newest', between).run()
