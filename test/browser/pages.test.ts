import { testScreens } from './screen-tests.ts'

testScreens('connected', 'fresh')
