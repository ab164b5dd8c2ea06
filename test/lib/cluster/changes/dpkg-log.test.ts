/** Runs the real script over lines that dpkg 1.21 wrote on Debian 12. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dpkgScript, parseDpkg } from '../../../../lib/cluster/changes/dpkg-log.ts'

const dpkg = suite('dpkg log')

const ROTATED = `2025-06-24 14:36:25 upgrade libsystemd0:amd64 252.36-1~deb12u1 252.38-1~deb12u1
2025-06-24 14:36:25 upgrade libudev1:amd64 252.36-1~deb12u1 252.38-1~deb12u1
`
const CURRENT = `2026-05-09 07:29:02 startup archives unpack
2026-05-09 07:29:02 install sgml-base:all <none> 1.31
2026-05-09 07:29:02 status half-installed sgml-base:all 1.31
2026-05-09 07:29:02 status unpacked sgml-base:all 1.31
`

const outputFor = (files: Record<string, string>, TZ = 'UTC'): string => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-dpkg-'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  try {
    const env = { PATH: process.env.PATH, TZ }
    return execFileSync('sh', ['-c', dpkgScript(folder)], { env, encoding: 'utf8' })
  } finally {
    rmSync(folder, { recursive: true })
  }
}

dpkg('finds upgrades and installations in both files, each run by itself', () => {
  const runs = parseDpkg(outputFor({ 'dpkg.log.1': ROTATED, 'dpkg.log': CURRENT }), Date.now())
  assert.equal(runs[0]!.items[1], {
    name: 'libudev1',
    before: '252.36-1~deb12u1',
    after: '252.38-1~deb12u1',
    at: Date.parse('2025-06-24T14:36:25Z'),
  })
  assert.equal(
    runs.map(({ items }) => items.map((item) => Object.keys(item).join())),
    [['name,at,before,after', 'name,at,before,after'], ['name,at,after']],
  )
})

dpkg('a removal has no version after it', () => {
  const log = '2025-09-22 04:55:18 remove clang-19:amd64 1:19.1.7-3~deb12u1 <none>\n'
  const [run] = parseDpkg(outputFor({ 'dpkg.log': log }), Date.now())
  assert.equal(run!.items, [{ name: 'clang-19', at: run!.latest, before: '1:19.1.7-3~deb12u1' }])
})

dpkg('times follow the zone of the machine, with the summer time of their day', () => {
  const log = ROTATED + ROTATED.replaceAll('06-24', '12-24')
  const runs = parseDpkg(outputFor({ 'dpkg.log': log }, 'CET-1CEST,M3.5.0,M10.5.0/3'), Date.now())
  assert.equal(
    runs.map(({ earliest }) => new Date(earliest).toISOString()),
    ['2025-06-24T12:36:25.000Z', '2025-12-24T13:36:25.000Z'],
  )
})

dpkg('a clock that is an hour behind is corrected', () => {
  const output = outputFor({ 'dpkg.log': ROTATED })
  const theirs = Number(/now (\d+)/.exec(output)![1]) * 1000
  assert.is(parseDpkg(output, theirs + 3_600_000)[0]!.earliest, Date.parse('2025-06-24T15:36:25Z'))
})

dpkg('skips lines that dpkg would not write, and refuses output that is cut off', () => {
  const odd = `2025-06-24 14:36:25 install <b>x</b> <none> 1
2025-13-45 14:36:25 install no-date <none> 1
2999-01-01 00:00:00 install future <none> 1
2025-06-24 14:36:25 install x <none> 1 and restart everything
`
  const output = outputFor({ 'dpkg.log': odd + ROTATED })
  assert.equal(
    parseDpkg(output, Date.now()).flatMap(({ items }) => items.map(({ name }) => name)),
    ['libsystemd0', 'libudev1'],
  )
  assert.throws(() => parseDpkg(output.slice(0, 100), Date.now()), /does not understand/)
  assert.equal(parseDpkg(outputFor({}), Date.now()), [])
})

/** Written by apk-tools 3.0.6; the commands are shortened. */
const APK = `
Running \`apk add nginx libSvt_Av1\` at 2025-12-26 13:37:33
apk-tools 3.0.6, compiled for x86_64.
( 1/11) Installing libSvt_Av1 (3.1.2_git20250101-r0)
OK: 0 B in 11 packages

Running \`apk add nginx\` at 2025-12-26 13:37:33
(1/1) Upgrading nginx (1.28.0-r3 -> 1.28.1-r0)

Running \`apk add nginx\` at 2025-12-26 13:37:33
(1/1) Downgrading nginx (1.28.1-r0 -> 1.28.0-r3)

Running \`apk del libSvt_Av1\` at 2025-12-26 13:37:33
(1/1) Purging libSvt_Av1 (3.1.2_git20250101-r0)
`

dpkg('reads the log of apk, whose times are UTC in every zone', () => {
  const at = Date.parse('2025-12-26T13:37:33Z')
  const items = [
    { name: 'libSvt_Av1', after: '3.1.2_git20250101-r0' },
    { name: 'nginx', before: '1.28.0-r3', after: '1.28.1-r0' },
    { name: 'nginx', before: '1.28.1-r0', after: '1.28.0-r3' },
    { name: 'libSvt_Av1', before: '3.1.2_git20250101-r0' },
  ]
  const runs = parseDpkg(outputFor({ 'apk.log': APK }, 'CET-1'), Date.now())
  assert.equal(runs, [{ earliest: at, latest: at, items: items.map((one) => ({ ...one, at })) }])
  assert.equal(parseDpkg(outputFor({ 'apk.log': '' }), Date.now()), [])
})

dpkg.run()
