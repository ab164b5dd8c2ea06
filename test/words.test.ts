/** The terms of the product: former private words must not come back in names, comments, URLs or on screens. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const root = join(import.meta.dirname ?? '.', '..')
const words = suite('words')

/** Former word → the term that everybody uses. Plurals are formed by the test. */
const former: Record<string, string> = {
  deed: 'action',
  door: 'tool executor; for the log-in page: login',
  wish: 'request',
  hands: 'context; SSH access',
  asker: 'requester',
  brakes: 'safety',
  judgement: 'decision',
  weighing: 'decision',
  'decision card': 'approval',
  provenance: 'taint',
  shield: 'dependency graph',
  trail: 'audit log',
  picture: 'snapshot',
  rhythm: 'poll interval',
  talk: 'conversation; for the set-up: wizard',
  mind: 'model',
  bill: 'costs',
  ledger: 'costs',
  diary: 'event log',
  trouble: 'problem, failure',
  notice: 'alert',
  house: 'server, Jarvis',
  whoever: 'name the one who is meant',
  'what is none': 'say what is missing',
  'as it is': 'leave it out',
}

type Use = { word: string; file: RegExp; text?: RegExp; reason: string }
/** Places where a former word is right. */
const allowed: Use[] = [
  { word: '', file: /^test\/words\.test\.ts$/, reason: 'this list' },
  { word: '', file: /^migrations\/00(0\d|1[0-5])_/, reason: 'migrations are never changed' },
  { word: '', file: /^test\/migrations\//, reason: 'names the tables of the first version' },
  {
    word: '',
    file: /^test\/lib\/safety\/corpus\/|\/questions\.ts$|\/played-models\.ts$|^lib\/assistant\/chat\/intents\/languages\//,
    reason: 'words of attackers and of users',
  },
  {
    word: 'notice',
    file: /^lib\/(workspaces\/terminals|assistant\/mcp)\/|^static\/terminal\.js$/,
    reason: 'a log level of MCP, a message of the terminal protocol',
  },
  { word: 'diary', file: /^test\/apps\//, reason: 'the title of a blog on the test bed' },
  { word: 'notice', file: /^cli\/bundled\.ts$/, reason: 'a file of the Apache licence' },
  {
    word: 'notice',
    file: /^lib\/cluster\/applications\/logs\/entries\.ts$/,
    reason: 'a level of syslog',
  },
  {
    word: '',
    file: /^lib\/(base\/db\/migration-steps\/|\w+\/(audit\/former|runbooks\/removed)-names\.ts$)|^CHANGELOG\.md$|^test\/(releases\/|lib\/safety\/audit\/former-names)|^docs\/(upgrading|reference\/older-upgrades)\.md$/,
    reason: 'names of earlier releases',
  },
  { word: 'wish', file: /^test\/.*\.test\.ts$/, text: /As you wish/, reason: 'what a model says' },
  {
    word: '',
    file: /^lib\/base\/db\/mask-copy\.ts$/,
    text: /deeds|talk_words/,
    reason: 'tables of the first release',
  },
]

const SOURCES = /\.(ts|js|css|md|yaml|sql|html)$/
const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], {
  cwd: root,
  encoding: 'utf8',
})
  .split('\n')
  .filter((file) => SOURCES.test(file) && existsSync(join(root, file)))

/** `pollTimer_x` as `poll Timer x`, so that parts of names are found as words. */
const spaced = (text: string) => text.replace(/([a-z0-9])([A-Z])/g, '$1 $2').replace(/_/g, ' ')

const plural = (word: string) =>
  /s$|it is$|none$|whoever/.test(word)
    ? word
    : /sh$/.test(word)
      ? `${word}(?:es)?`
      : /y$/.test(word)
        ? `(?:${word}|${word.slice(0, -1)}ies)`
        : `${word}s?`
const pattern = new RegExp(`\\b(${Object.keys(former).map(plural).join('|')})\\b`, 'gi')

const hitsIn = (file: string, line: string, at: string): string[] =>
  [...spaced(line).matchAll(pattern)].flatMap(([hit]) => {
    const isAllowed = allowed.some(
      (use) =>
        use.file.test(file) &&
        (use.word === '' || hit.toLowerCase().startsWith(use.word)) &&
        (!use.text || use.text.test(line)),
    )
    return isAllowed ? [] : [`${at}: "${hit}"`]
  })

words('no former word in names, comments, URLs, tables or texts', () => {
  const hits = files.flatMap((file) => [
    ...hitsIn(file, file, file),
    ...readFileSync(join(root, file), 'utf8')
      .split('\n')
      .flatMap((line, i) => hitsIn(file, line, `${file}:${i + 1}`)),
  ])
  assert.equal(hits, [])
})

words.run()
