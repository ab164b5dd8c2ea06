/**
 * The levels: what machines may do without asking. Used by the policy and shown in the settings.
 */

/** 1 observe, 2 advise, 3 assist, 4 operate, 5 autonomous. */
export type AutomationLevel = 1 | 2 | 3 | 4 | 5

export type LevelRules = {
  name: string
  /** As shown in the settings. */
  title: string
  /** One line for the settings. */
  meaning: string
  YELLOW: 'run' | 'ask' | 'refuse'
  RED: 'ask' | 'refuse'
}

/** No level by itself lets an action that may lose data (RED) run without a person. */
export const levels: Readonly<Record<AutomationLevel, LevelRules>> = {
  1: {
    name: 'observe',
    title: 'Watch',
    meaning: 'Jarvis tells you what is wrong, and changes nothing.',
    YELLOW: 'refuse',
    RED: 'refuse',
  },
  2: {
    name: 'advise',
    title: 'Ask',
    meaning: 'Jarvis asks before every repair. It proposes nothing that can lose data.',
    YELLOW: 'ask',
    RED: 'refuse',
  },
  3: {
    name: 'assist',
    title: 'Repair',
    meaning: 'Jarvis starts and restarts what has failed, and asks before any other change.',
    YELLOW: 'ask',
    RED: 'ask',
  },
  4: {
    name: 'operate',
    title: 'Manage',
    meaning:
      'Jarvis, models and scripts also make reversible changes without asking, except at night.',
    YELLOW: 'run',
    RED: 'ask',
  },
  5: {
    name: 'autonomous',
    title: 'Manage at night too',
    meaning: 'They make reversible changes without asking at any hour.',
    YELLOW: 'run',
    RED: 'ask',
  },
}
