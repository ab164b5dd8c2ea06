/** The test files, and which of them `npm test` leaves to `npm run test:system`. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** As paths from the root. */
export const testFiles = (): string[] =>
  readdirSync(join(import.meta.dirname, '..'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules'))
    .map((name) => join('test', name))
    .sort()

/** `npm test` takes one story each of a repair, an update and a restore, however long it is. */
const STORIES = ['test/browser/first-repair.test.ts', 'test/stories.test.ts']

/** A file that durations.json does not list yet counts as quick. */
const SECONDS = JSON.parse(readFileSync(join(import.meta.dirname, '../durations.json'), 'utf8'))
const QUICK_S = 2

/** Test files that may start Chromium. */
export const BROWSES = /^test\/(browser\/|views\/(hud|page-|wall-browser))/

const SYSTEM_TESTS = [
  BROWSES,
  // Real daemons, containers and other programs.
  /^test\/sshd\//,
  /^test\/lib\/(cluster\/ssh|workspaces\/(agents|projects))\//,
  /^test\/lib\/\w+\/(terminals\/cut|checks\/(run|beside-curl|real-clients)|certificates\/acme|environments\/real)\./,
  /-real\.test\./,
  /^test\/scripts\//,
  /^test\/lib\/\w+\/(space|diagnosis|changes|trials|wake-on-lan)\/real\./,
  /^test\/lib\/cluster\/real-agent\./,
  /^test\/routes\/terminals\/(terminals|server-pty|install-tmux)\./,
  /^test\/lab\/(foreign-|container-network)/,
  // The package, the manual and most commands, which start the program again and again.
  /^test\/(package|container|docs|launcher)\./,
  /^test\/cli\/(?!(run|control|tool-args|judge|status|stop|chat)\.)/,
  // Long sweeps of what shorter tests cover too.
  /^test\/simulate\//,
  /^test\/releases\/between\./,
  /^test\/lib\/(assistant\/runbooks\/flood|incidents\/alerts\/week)\./,
  /^test\/routes\/incidents\/dead-ends\./,
  // Comparisons with recordings that are not in the repository.
  /^test\/lab\/(series|schema|recordings|second-recordings)\./,
  /^test\/lib\/(cluster\/proxmox\/(replay|schema)|safety\/recorded)\./,
]

/** CI takes one of these in turn, and `npm test -- --all` takes all. See sweeps.ts. */
const LONG_TESTS = [
  // The looks of pages, but for those of the demo; `npm run test:real -- looks` checks them too.
  /^test\/browser\/(pages|pages-of-assistant|pages-of-environments|terminal-screens)\./,
  /^test\/browser\/(many-guests|unusual-clusters)\./,
  /^test\/views\/(hud-accessibility|page-layout)\./,
  // The first is `npm run test:real -- conformance`; the second tests the benchmarks, not the product.
  /^test\/(conformance|bench)\//,
]

export const isLongTest = (file: string): boolean =>
  LONG_TESTS.some((pattern) => pattern.test(file))

export const isSystemTest = (file: string): boolean =>
  !STORIES.includes(file) &&
  (SECONDS[file] >= QUICK_S || SYSTEM_TESTS.some((pattern) => pattern.test(file)))
