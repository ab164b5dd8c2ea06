import { generateKeyPairSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseReading } from '../../../../../lib/cluster/applications/logs/parse.ts'
import { createTail } from '../../../../../lib/cluster/applications/logs/tail.ts'
import type { Gap } from '../../../../../lib/cluster/applications/logs/types.ts'

const recording = readFileSync(
  new URL('../../../../recordings/app-logs/odd-lines.txt', import.meta.url),
  'utf8',
)
const PARTS = [
  { kind: 'unit', name: 'garden.service' },
  { kind: 'container', name: 'shed' },
  { kind: 'container', name: 'gone' },
] as const

const openTail = (maskKnown = (line: string) => line) => {
  const tail = createTail(maskKnown)
  let until = 1000
  const add = (texts: string[], gap?: Gap) => {
    const lines = texts.map((text) => ({ at: until * 1000, priority: undefined, text }))
    tail.add([PARTS[1]], { until: ++until, parts: [{ lines, gap, isUnread: false }] })
  }
  const read = (filter = {}) => tail.select(filter).entries.map(({ text }) => text)
  return { tail, add, read }
}

test('the lines of the real journalctl and Docker become plain, masked text in their order', () => {
  const { tail, read } = openTail()
  tail.add(PARTS, parseReading(recording)!)
  const { entries, notes } = tail.select({})
  const own = entries.filter(({ part }) => part === 'garden.service')
  assert.equal(
    own.slice(1, -2).map(({ level, text }) => `${level} ${text}`),
    [
      'info plain',
      'info red',
      'error bad "q" ü',
      'warning careful',
      'info password=***',
      'info <script>alert(1)</script>',
      'info bell  and \ufffd broken',
      'info part',
      'info end',
      'info rest 5 all',
      'error ERROR it broke',
      'error   at frame',
    ],
  )
  assert.equal(entries.slice(0, own.length), own)
  assert.equal(read({ search: 'PASSWORD' }), ['password=***', 'password=***'])
  assert.equal(
    read({ search: '1 2 3' }).map(({ length }) => length),
    [1001, 1001],
  )
  assert.equal(read({ errorsOnly: true, search: 'shed' }), ['ERROR it broke', '  at frame'])
  assert.equal(notes, ['Docker has sent no log of gone.'])
})

test('output that was cut off is no reading', () => {
  for (const output of ['', recording.slice(0, -4), 'end\n'])
    assert.is(parseReading(output), undefined)
})

test('a search finds no part of a secret', () => {
  const { add, read } = openTail((line) => line.replace('from-a-file', '***'))
  add(['token=hunter2abc', 'cannot read from-a-file'])
  assert.equal([read({ search: 'hunter' }), read({ search: 'from-a' })], [[], []])
})

const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
const key = String(privateKey.export({ type: 'pkcs8', format: 'pem' }))
  .trim()
  .split('\n')
const findLeaks = (shown: string[]) => key.slice(1, -1).filter((line) => shown.includes(line))

test('a key stays masked when each of its lines comes with another reading', () => {
  const { add, read } = openTail()
  for (const line of [...key, 'ready']) add([line])
  assert.equal([findLeaks(read()), read().at(-1)], [[], 'ready'])
})

test('a key stays masked when its beginning was left out', () => {
  const { add, read } = openTail()
  add([...key.slice(5), 'ready'])
  add([...key.slice(9), 'again'], { lines: 9, isAtLeast: false })
  assert.equal([findLeaks(read()), read({ search: 'ready' }).length], [[], 2])
})

test('a follower gets each line once, and is told how many he has missed', () => {
  const { tail, add, read } = openTail()
  const count = (length: number) => Array.from({ length }, (_, index) => `line ${index}`)
  add(['old'])
  const after = tail.select({}).next
  assert.equal(read({ after }), [])
  add(['new'], { lines: 19_500, isAtLeast: false })
  assert.equal(read({ after }), ['19,500 lines were left out.', 'new'])
  add(count(1200))
  assert.equal([read({ after })[0], read({ after }).length], ['19,701 lines were left out.', 1001])
  add(count(3000))
  assert.is(read({ after })[0], 'At least 1,000 lines were left out.')
  for (const other of ['0-1', 'x', `${after}99999`])
    assert.not(tail.select({ after: other }).continues)
})

test('a key stays masked when its beginning was left out, and its end comes later', () => {
  for (const gap of [undefined, { lines: 9, isAtLeast: true }]) {
    const { add, read } = openTail()
    const id = 'c0ffee12'.repeat(8)
    add([id, ...key.slice(5, 9)], gap)
    for (const line of [...key.slice(9), 'ready']) add([line])
    assert.equal([findLeaks(read()), read().includes(id), read().at(-1)], [[], true, 'ready'])
  }
})

test('the lines of a key stay masked behind the prefix of a logger', () => {
  const { add, read } = openTail()
  add(key.slice(5, 9).map((line) => `INFO ${line}`))
  assert.equal(read(), Array(4).fill('INFO ***'))
})

test('colours between a name and its password do not hide it from the mask', () => {
  const { add, read } = openTail()
  add(['login \u001b[36mpassword\u001b[0m=hunter2abc'])
  assert.equal(read(), ['login password=***'])
})

test('the lines of a key without its beginning stay masked in the format of any logger', () => {
  for (const format of ['INFO @', '{"msg":"@"}', 'msg=@ module=tls', '[tls]@ ', '+@', "b'@\\n'"]) {
    const { add, read } = openTail()
    for (const line of key.slice(5, -1)) add([format.replace('@', line)])
    const shown = read().join('\n')
    assert.not(
      key.slice(5, -1).some((line) => shown.includes(line.slice(1))),
      shown,
    )
  }
})

test('a long path, a public key and the line after a key stay readable', () => {
  const { add, read } = openTail()
  const lines = [
    'Listening on port 80',
    `open ${'/media/Photos/Summer'.repeat(4).slice(0, 64)}`,
    'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl',
  ]
  add([key[5]!, ...lines])
  assert.equal(read(), ['***', ...lines])
})

test.run()
