import { screenSuite } from './screen-tests.ts'

screenSuite('environments').run()
