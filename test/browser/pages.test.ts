import { screenSuite } from './screen-tests.ts'

screenSuite('connected', 'fresh').run()
