import { screenSuite } from './screen-tests.ts'

screenSuite('settings', 'setup').run()
