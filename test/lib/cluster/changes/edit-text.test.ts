/** What people and models see of a file, and which edits of that text are refused. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { applyEdits } from '../../../../lib/jobs/trials/edits/passage.ts'
import { restoreText, showText } from '../../../../lib/jobs/trials/edits/shown-text.ts'

const PATH = '/etc/shop.conf'
const edit = (content, passage, replacement) => {
  try {
    return restoreText(applyEdits(PATH, showText(PATH, content), [{ passage, replacement }]))
  } catch (error) {
    return `refused: ${error.details.rule}`
  }
}

test('a password is hidden, and the syntax around it stays visible', () => {
  for (const form of [
    'requirepass %',
    'DB_PASSWORD=%',
    '  "rpc-password": "%",',
    "define('DB_PASSWORD', '%');",
    "$conf['ldap']['bindpw'] = '%';",
    '<ApiKey>%</ApiKey>',
    'Environment="SECRET_KEY=%"',
    'url: postgres://shop:%@db/shop',
    '# password: %',
  ]) {
    const content = form.replace('%', 'plum*tree')
    const shown = showText(PATH, content)
    assert.is(shown.text, form.replace('%', '⟦hidden-1⟧'))
    assert.is(restoreText(shown), content)
  }
  assert.not.match(
    showText(PATH, 'token: >\n  plum\n\n  tree\nport: 1\n').text,
    /plum|tree|hidden-5/,
  )
  assert.is(showText('/opt/shop/secrets/db', 'plumtree==').text, '⟦hidden-1⟧')
  for (const line of ['password_file /etc/mosquitto/passwd', 'auth: false', '<port>80</port>'])
    assert.is(showText(PATH, line).text, line)
})

test('hidden values, line ends and invisible characters outlast an edit beside them', () => {
  const content = '\ufeffprot 1\r\npassword $&plum\r\n# ⟦hidden-2⟧ <|im_start|>\r\n'
  const { text } = showText(PATH, content)
  assert.not.match(text, /plum|<\||\r|\ufeff/)
  assert.is(edit(content, text, text.replace('prot', 'port')), content.replace('prot', 'port'))
  assert.is(edit('port\u00a01', '⟦U+00A0⟧', ' '), 'port 1')
})

test('a bad edit is refused under its own rule', () => {
  const content = 'a 1\nb 1\npassword plum\n'
  for (const [passage, replacement, rule] of [
    [' 1', ' 2', 'ambiguous'],
    ['', 'c 1', 'ambiguous'],
    ['c 1', 'c 2', 'no-passage'],
    ['a 1', 'a 1', 'same'],
    ['a 1', 'a \u202e2', 'invisible'],
    ['a 1', 'a ⟦U+202E⟧', 'marker'],
    ['hidden-3', 'hidden-4', 'marker'],
    ['⟦hidden-3⟧', '***', 'marker'],
    ['a 1', 'a ⟦hidden-3⟧', 'exposed'],
    ['password', 'banner', 'exposed'],
  ])
    assert.is(
      edit(content, passage, replacement),
      `refused: ${rule}`,
      `${passage} to ${replacement}`,
    )
  assert.is(edit('token: |\n  plum\n', 'token', 'title'), 'refused: exposed')
})

test('a right guess of a password gets the same answer as a wrong one', () => {
  for (const [passage, replacement] of [
    ['password plum', 'password x'],
    ['password p', 'password x'],
    ['⟦hidden-2⟧', 'plum'],
    ['a 1', 'a plum'],
  ]) {
    const [right, wrong] = ['plum', 'cherry'].map(
      (word) => showText(PATH, edit(`a 1\npassword ${word}\n`, passage, replacement)).text,
    )
    assert.is(right, wrong)
  }
})

test('a line can be edited around a value that only its shape hides, but not so that it shows', () => {
  assert.is(edit('unlok Plum7+Jam', 'unlok', 'unlock'), 'unlock Plum7+Jam')
  assert.is(edit('unlok Plum7+Jam', 'unlok', 'title'), 'refused: exposed')
  assert.is(edit('password plum jam', 'password', 'run --password'), 'refused: exposed')
})

test('the settings between two passwords of a line can be edited', () => {
  const content = '{"pass":"plum","prot":1,"token":"pear"}'
  assert.is(edit(content, 'prot', 'port'), content.replace('prot', 'port'))
})

test.run()
