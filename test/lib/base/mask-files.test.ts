import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { maskLines, maskOutput } from '../../../lib/base/mask/file.ts'
import { listPasswords, maskPasswords, removeFileLines } from '../../../lib/base/mask/repeated.ts'
import { restoreText, showText } from '../../../lib/jobs/trials/edits/shown-text.ts'

const TOKEN = 'q7Xk-2VbN9sLw_4TzR8mYc1HdP0aFg'
const PASSWORDS = ['sunflower', 'Gr33n!Kettle$9', 'correct-horse-battery', 'Käse#Brot@77', TOKEN]
const [, ...files] = readFileSync(new URL('mask-forms.txt', import.meta.url), 'utf8').split(/^== /m)
const listWords = (text: string): string => (text.match(/[\p{L}\d]{2,}/gu) ?? []).join(' ')

for (const file of files) {
  const [path, ...forms] = file.split('\n')
  test(`${path} loses its secrets, and keeps its other words`, () => {
    const expected = forms.map((form) => listWords(form.replace(/«.*?»/g, ' ')))
    const wrong = new Set()
    for (const password of PASSWORDS)
      for (const lineEnd of ['\n', '\r\n']) {
        const content = forms
          .join(lineEnd)
          .replaceAll('§', () => password)
          .replaceAll('¶', TOKEN)
          .replace(/[«»]/g, '')
        for (const [row, line] of maskLines(path, content).entries())
          if (listWords(line) !== expected[row]) wrong.add(line.trim())
        assert.is(restoreText(showText(path, content)), content)
      }
    assert.equal([...wrong], [])
  })
}

test('the output of a program loses its passwords, and keeps its ids and sentences', () => {
  for (const form of [
    'requirepass %',
    "define('DB_PASSWORD', '%');",
    '<ApiKey>%</ApiKey>',
    '  "DB_PASSWORD_ROOT=%",',
    'password: >-\n  %',
  ])
    assert.is(maskOutput(form.replace('%', 'sunflower')), form.replace('%', '***'))
  for (const line of [
    '3f9c2a71b0de   redis:7   Up 2 hours',
    'FATAL: password authentication failed for user "shop"',
    'Failed password for root from 10.0.0.9 port 22',
    'pam_unix(sshd:auth): authentication failure; user=root',
    'cannot load certificate key "/etc/ssl/shop.key": no such file',
    'unknown key "prot"',
    'Invalid token: the signature has expired',
    'auth: Error: no database\n  at connect (db.js:12)',
  ])
    assert.is(maskOutput(line), line)
})

test('a log loses the secrets that only their look or place reveals, and stays readable', () => {
  const log = readFileSync(new URL('mask-logs.txt', import.meta.url), 'utf8')
  assert.equal(maskOutput(log.replace(/[«»]/g, '')), log.replace(/«.*?»/g, '***'))
})

test('long repetitions in a log are read to their end', () => {
  for (const piece of ['?a=', '/aB3', 'key aB3! ', 'a', 'aB3', '://', '%3D', 'login ', '1-', '.'])
    assert.is(maskLines(undefined, `GET /${piece.repeat(20_000)}\nport: 80`)[1], 'port: 80')
})

const redis = {
  path: '/etc/redis/redis.conf',
  content: 'maxmemroy   100mb\nuser anna on >Plum7"Jam ~*\ndir /var/lib/redis\n',
}

test('a password with a stray quote is masked where a log repeats it', () => {
  assert.is(maskPasswords('near Plum7"Jam', listPasswords(redis)), 'near ***')
})

test('a quote loses the lines of a file, and keeps names and paths', () => {
  const mariadb = { path: '/etc/my.cnf', content: 'pool_sise = 32M' }
  assert.is(removeFileLines("unknown 'pool_sise=32M'", [mariadb]), "unknown 'pool_sise=[left out]'")
  assert.is(removeFileLines(`>>> 'maxmemroy "100mb"' is bad`, [redis]), `>>> '[left out]"' is bad`)
  assert.not.match(removeFileLines(">>> 'user anna on >*** ~*'", [redis]), 'anna')
  for (const quote of [
    'unknown directive "maxmemroy"',
    'cannot open /var/lib/redis',
    'no dir /var/lib/other',
  ])
    assert.is(removeFileLines(quote, [redis]), quote)
})

test('without copies, a quote loses what may be a line', () => {
  assert.is(removeFileLines(`>>> 'user anna on >Plum7"Jam'`, []), ">>> '[left out]'")
  const quote = 'open() "/etc/shop" failed for "anna"'
  assert.is(removeFileLines(quote, []), quote)
})

test('long repetitions are read to their end', () => {
  for (const piece of ["''", 'x pass="a" ', 'a:', '<key>', ' ', '${'])
    assert.is(maskLines('', `password: "${piece.repeat(20_000)}x\nport: 80`)[1], 'port: 80')
})

test('a name that only looks like a password stays in a log', () => {
  const content = 'owner icecast2\nupstream shop-web-app\nunlock Summer2024!\npassword hunter22'
  assert.is(
    maskPasswords(
      '/etc/icecast2 shop-web-app Summer2024! hunter22',
      listPasswords({ path: '', content }),
    ),
    '/etc/icecast2 shop-web-app *** ***',
  )
})

test('the words of a comment are not masked in logs', () => {
  assert.equal(listPasswords({ path: '', content: '# requirepass configuration' }), [])
})

test('a password in the notes of a guest is hidden, although Proxmox encodes its colon', () => {
  const notes = '#password%3A sunflower\n#postgres%3A//wiki%3Asunflower@db/wiki\narch: amd64'
  assert.not.match(maskOutput(notes, '/etc/pve/lxc/101.conf'), 'sunflower')
  assert.not.match(maskOutput('description: password%3A sunflower%0A'), 'sunflower')
})

test.run()
