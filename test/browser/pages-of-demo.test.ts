import { screenSuite } from './screen-tests.ts'

screenSuite('cluster').run()
