/** Which test files `npm test` leaves to `npm run test:all`. */

/** The one browser test of `npm test`. */
const FIRST_REPAIR = 'test/browser/first-repair.test.ts'

/** Test files that may start Chromium. */
export const BROWSES = /^test\/(browser\/|views\/(hud|page-|wall-browser))/

const SYSTEM_TESTS = [
  BROWSES,
  // Real daemons, containers and other programs.
  /^test\/sshd\//,
  /^test\/lib\/(ssh|claude|projects)\//,
  /^test\/lib\/(terminals\/cut|checks\/(run|beside-curl)|certificates\/acme|environments\/real)\./,
  /^test\/lib\/updates\/images-real\./,
  /^test\/routes\/terminals\/(terminals|server-pty|install-tmux)\./,
  /^test\/lab\/(foreign-|container-network)/,
  /^test\/(conformance|bench)\//,
  // The package, the manual and most commands, which start the program again and again.
  /^test\/(package|container|docs|launcher)\./,
  /^test\/cli\/(?!(run|control|tool-args|judge|status|stop|chat)\.)/,
  // Long sweeps of what shorter tests cover too.
  /^test\/simulate\//,
  /^test\/lib\/(runbooks\/flood|alerts\/week)\./,
  /^test\/routes\/incidents\/dead-ends\./,
  // Comparisons with recordings that are not in the repository.
  /^test\/lab\/(series|schema|recordings|second-recordings)\./,
  /^test\/lib\/(proxmox\/(replay|schema)|safety\/recorded)\./,
]

export const isSystemTest = (file: string): boolean =>
  file !== FIRST_REPAIR && SYSTEM_TESTS.some((pattern) => pattern.test(file))
