/** The check against upstream lists what is gone or changed, and never passes what it cannot read. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compareApi, parseSchema } from './api.ts'
import { findSentences } from './names.ts'
import { report, selectExcuses } from './results.ts'
import { compareScripts } from './scripts.ts'

const upstream = suite('upstream')

const PERL = `package PVE::API2;
__PACKAGE__->register_method({
    path => 'lamps/{id}',
    method => 'GET',
    parameters => {
        properties => {
            mode => { enum => ['dim'] },
        },
    },
    code => sub { return { watts => 1 } },
});`
const use = {
  call: 'GET /lamps/{lamp}',
  parameters: [{ name: 'mode', type: 'string' }, { name: 'mode=dim' }],
  keys: ['watts'],
}
const schemaOf = (properties: object) =>
  parseSchema(
    `const apiSchema = ${JSON.stringify([{ path: '/lamps/{id}', info: { GET: { parameters: { properties } } } }])};`,
  )
const mode = { type: 'string', optional: 1, enum: ['dim'] }
const list = (perl: string, properties?: object) =>
  report(compareApi([use], [perl], properties && schemaOf(properties)), [])
    .listed.join('\n')
    .replaceAll(' GET /lamps/{lamp}', '')

upstream('a call, parameter, value or key that the sources have lost is listed', () => {
  assert.is(list(PERL), '')
  assert.is(list(PERL.replace('GET', 'PUT')), 'gone: call:')
  assert.is(list(PERL.replace('mode', 'way'), { mode }), 'gone: takes: mode | mode=dim')
  assert.is(list(PERL.replace('dim', 'low')), 'gone: takes: mode=dim')
  assert.is(list(PERL.replace('watts', 'power')), 'gone: answers: watts')
  assert.is(
    list(`${PERL.replace('watts', 'power')}\n{ watts => 1 }`),
    'not understood: answers: watts',
  )
})

upstream('the schema shows other values, types and required parameters', () => {
  assert.is(list(PERL, { mode }), '')
  assert.is(list(PERL, { mode: { ...mode, enum: ['low'] } }), 'gone: takes: mode=dim')
  assert.is(
    list(PERL, { mode: { ...mode, type: 'boolean' }, room: {} }),
    'changed: takes: mode | room (required)',
  )
})

upstream('an excuse holds only for its verdict', () => {
  const result = { kind: 'keys', where: 'lamp', name: 'watts', verdict: 'gone' } as const
  const excuse = { why: '', of: { lamp: ['watts'] } }
  assert.equal(report([result], [{ ...excuse, verdict: 'gone' }]).totals, ['keys: 1 excused'])
  assert.equal(report([result], [{ ...excuse, verdict: 'not understood' }]).listed, [
    'gone: lamp: watts',
  ])
})

upstream('a name that is newer than the checkout is excused', () => {
  const isExcused = (first, version) =>
    selectExcuses([{ since: { repository: 'lamps', version: first } }], { lamps: version }).length >
    0
  const versions = ['9.2.11', '9.3', '9.3.1', '9.10', '10.0', undefined]
  assert.equal(
    versions.filter((version) => isExcused('9.3', version)),
    ['9.2.11'],
  )
  assert.ok(isExcused('2026-12-31', '2026-08-22'))
  assert.not.ok(isExcused('2026-12-31', '2027-01-02'))
})

upstream('each alternative of a pattern is a sentence', () => {
  assert.equal(findSentences(/^lamp '(\w+)' is (?:off|too hot)$|broken/.source), [
    "lamp '…' is off",
    "lamp '…' is too hot",
  ])
})

upstream('a script, a variable or a generator of another form is listed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'upstream-'))
  const listFor = (library: string) => {
    writeFileSync(join(folder, 'core/install.func'), library)
    return report(compareScripts(folder), []).listed.join('\n')
  }
  try {
    assert.throws(() => compareScripts(folder), /has no checkout of ProxmoxVE/)
    for (const name of ['ct', 'core']) mkdirSync(join(folder, name))
    writeFileSync(join(folder, 'ct/lamp.sh'), 'NAME="Lamp"')
    const known = listFor('echo $PHS_SILENT\necho "curl $SCRIPTS_URL/ct/$app.sh" >/usr/bin/update')
    assert.match(known, 'not understood: ct: lamp.sh')
    assert.not.match(known, /PHS_SILENT|generators/)
    assert.match(listFor('# PHS_SILENT'), /gone: .*PHS_SILENT.*none writes/s)
    assert.match(
      listFor('cat <<END >/usr/bin/update\nlamp update\nEND'),
      'changed: core, generators',
    )
    assert.match(listFor('generate >/usr/bin/update'), 'not understood: core, generators')

    assert.match(known, /gone: install, programs: .*frigate/)
    mkdirSync(join(folder, 'install'))
    const installer = join(folder, 'install/frigate-install.sh')
    writeFileSync(installer, 'touch frigate.service /config/config.yml')
    assert.not.match(listFor(''), /frigate|install, paths/)
    writeFileSync(installer, 'touch frigate.service /opt/frigate/config/config.yml')
    assert.match(listFor(''), 'gone: install, paths: /config')
  } finally {
    rmSync(folder, { recursive: true })
  }
})

upstream.run()
