import { screenSuite } from './screen-tests.ts'

screenSuite('assistant').run()
