import * as claudeChanges from '../claude/changes.ts'
import * as claude from '../claude/claude.ts'
import * as claudeLogin from '../claude/login.ts'
import { claudeRelay } from '../claude/relay.ts'
import * as claudeRun from '../claude/run.ts'
import type { Route } from '../http/route.ts'

/** Claude Code. */
export const routes = (): Route[] => [
  claude.list,
  claude.dispatch,
  claudeLogin.show,
  claudeLogin.change,
  ...claudeRelay,
  claudeRun.show,
  claudeRun.takeOver,
  claude.answer,
  claude.resume,
  claude.stop,
  claude.remove,
  claudeChanges.show,
  claudeChanges.patch,
  claudeChanges.commit,
  claudeChanges.push,
  claudeChanges.discard,
  claudeChanges.undoDiscard,
]
