/** Where the text of a file or an edit must not arrive, through the whole server. */
import { readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as assert from 'uvu/assert'
import { FILE_PASSWORD, writeFile } from '../../../lab/world/files.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { inCopy } from '../../../lib/base/db/attachments.ts'
import { backup } from '../../../lib/base/db/backup.ts'
import { LOST_TEXT, parseSealed, sealJson } from '../../../lib/base/db/sealed-texts.ts'
import { sealFormerTexts } from '../../../lib/base/db/stored-texts.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the secrets of files', { hasFiles: true })

const [vmid, path] = [303, '/etc/homeassistant/configuration.yaml']
const caller = { kind: 'person', name: 'alice', scope: 'admin', from: '', via: 'api' }
/** No mask would take this word for a password. */
const TYPED = 'quincejelly'

const listTablesWith = (db, word) =>
  db
    .all("select name from sqlite_master where type = 'table'")
    .filter(({ name }) => JSON.stringify(db.all(`select * from "${name}"`)).includes(word))

const requestEdit = async () => {
  const checked = await openChecked(open, ['home'])
  const args = { vmid, path, passage: 'timeout: ', replacement: `timeout: ${TYPED}` }
  await checked.stage.tools.call({ tool: 'guest_file_edit', args, caller })
  return { ...checked, approval: checked.stage.safety.approvals.waiting()[0] }
}

test('a waiting edit in the form of 0.5.0 is in no backup, gets sealed, and still runs', async () => {
  const { stage, alice, until, approval } = await requestEdit()
  const { db } = stage
  assert.equal(listTablesWith(db, TYPED), [])
  db.run('update approvals set args = ?, plan = ?', [
    JSON.stringify(approval.args),
    JSON.stringify(approval.plan),
  ])

  const plan = { listings: [{ isDiff: true, lines: ['+ cores: 2'] }] }
  stage.safety.approvals.request({
    ...approval,
    tool: 'guest_config_set',
    args: {},
    plan,
    targetState: '',
    by: caller,
  })

  const file = join(dirname(db.file), 'copy.db')
  const { files } = await backup(db.file, file)
  assert.ok(readFileSync(file).includes('+ cores: 2'), 'other diffs stay')
  assert.not.match(files.join(), 'edit-texts')
  for (const text of [TYPED, approval.hash]) assert.not.ok(readFileSync(file).includes(text), text)
  assert.is(
    await inCopy(file, (copy) => copy.first('select state from approvals order by id').state),
    'void',
  )
  assert.match(
    (await backup(db.file, `${file}2`, { withSecrets: true })).files.join(),
    'edit-texts',
  )

  sealFormerTexts(db)
  sealFormerTexts(db)
  await approveIn(stage, alice, approval.id)
  await until(() => stage.jobs.open().length === 0, minutes(10))
  assert.match(stage.world.guest(vmid).data.files[path].text, TYPED)
  assert.equal(listTablesWith(db, TYPED), [])
})

test('without the key, an edit is refused and a diagnosis has lost its quotes', async () => {
  const { stage, approval } = await requestEdit()
  const diagnosis = sealJson(
    stage.db,
    JSON.stringify({ hasReadFiles: true, evidence: [{ text: TYPED }] }),
  )
  rmSync(join(dirname(stage.db.file), 'secrets.edit-texts.key'))
  assert.is(parseSealed(stage.db, diagnosis).evidence[0].text, LOST_TEXT)
  const { tool, args } = stage.safety.approvals.find(approval.id)
  const error = await stage.tools.dryRun({ tool, args, caller }).catch((thrown) => thrown)
  assert.is(error.details.rule, 'marker')
})

test('a command does not repeat the password of a file, and an alert does not repeat its line', async () => {
  const { stage, until, alerts } = await openChecked(open, ['home'])
  const args = { vmid, command: `ls /tmp/${FILE_PASSWORD}` }
  const { data } = await stage.tools.call({ tool: 'guest_command', args, caller })
  assert.match(data.stderr, '/tmp/***')

  const guest = stage.world.guest(vmid)
  stage.scenarios.on('config-typo', '303')
  writeFile(guest, path, `unlock ${TYPED}\n`, stage.clock.now())
  await until(() => alerts().length > 0)
  const sent = JSON.stringify(stage.db.all('select * from alerts'))
  assert.match(sent, "unknown option '[left out]'")
  assert.not.match(sent, TYPED)
})

test.run()
