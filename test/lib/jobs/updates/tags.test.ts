import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { newerTag } from '../../../../lib/jobs/updates/images/tags.ts'

for (const [current, tags, expected] of [
  ['16-alpine', '17-alpine 18 18beta1-alpine 17.2-alpine 9-alpine', '17-alpine major'],
  ['2026.5.2', '2026.10.0 2027.2.1 2027.4.0-rc1 2027.4', '2027.2.1'],
  ['v1.2.3-rc1', 'v1.2.3-rc2 v1.2.3 v1.3.0-rc1 1.4.0', 'v1.2.3'],
  ['ls245', 'ls99 ls246 ls247 nightly-ls248', 'ls247'],
  ['4.6.7-r0-ls245', '4.6.7-r0-ls246 5.0.1-r1-ls260', '5.0.1-r1-ls260 major 4.6.7-r0-ls246'],
  ['5.0.1', '5.0.10 5.0.9 14.3.9 20.04.1 2021.12.16', '5.0.10'],
  ['2.1.0-pg16', '2.2.0-pg16 2.3.0-pg17', '2.2.0-pg16'],
  ['0.14.1', '0.15.0', '0.15.0 major'],
  ['1.41.0-8463ad060', '1.42.0-1111aa222', ''],
  ['v1.1.0-canary.8', 'v1.2.0-canary.8 v1.1.5', 'v1.1.5'],
  ['stable-9753', 'stable-9909 stable-10008 stable-20260101', 'stable-10008'],
  ['pr-12', 'pr-13', ''],
  ['latest', '1 2', ''],
  ['1.2.3', '1.2.3 1.2.2 1.2.4b1', ''],
])
  test(`${current} is followed by ${expected || 'none'}`, () => {
    const { tag, isMajor, minorTag } = newerTag(current, tags.split(' ')) ?? {}
    assert.is([tag, isMajor && 'major', minorTag].filter(Boolean).join(' '), expected)
  })

test.run()
