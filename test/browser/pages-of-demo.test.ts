import { screenSuite } from './screen-tests.ts'

screenSuite('demo').run()
