import { testScreens } from './screen-tests.ts'

testScreens('demo')
