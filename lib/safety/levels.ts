/**
 * The levels: what machines may do without asking. Used by the policy and shown in the settings.
 */

/** 1 observe, 2 advise, 3 assist, 4 operate, 5 autonomous. */
export type Level = 1 | 2 | 3 | 4 | 5

export type LevelRules = {
  name: string
  /** As shown in the settings. */
  title: string
  /** One line for the settings. */
  meaning: string
  YELLOW: 'run' | 'ask' | 'refuse'
  RED: 'ask' | 'refuse'
}

/** Actions that may lose data (RED) never run without a person, at any level. */
export const levels: Readonly<Record<Level, LevelRules>> = {
  1: {
    name: 'observe',
    title: 'Only looks',
    meaning: 'Answers questions and changes nothing.',
    YELLOW: 'refuse',
    RED: 'refuse',
  },
  2: {
    name: 'advise',
    title: 'Suggests',
    meaning: 'Asks before changes that can be undone. Makes no others.',
    YELLOW: 'ask',
    RED: 'refuse',
  },
  3: {
    name: 'assist',
    title: 'Asks first',
    meaning: 'Asks before every change. Only runbooks start and restart what fell over.',
    YELLOW: 'ask',
    RED: 'ask',
  },
  4: {
    name: 'operate',
    title: 'Repairs',
    meaning:
      'Makes changes that can be undone, within the limits. Asks at night and before all others.',
    YELLOW: 'run',
    RED: 'ask',
  },
  5: {
    name: 'autonomous',
    title: 'Repairs at night too',
    meaning:
      'Makes changes that can be undone, within the limits, also at night. Asks before all others.',
    YELLOW: 'run',
    RED: 'ask',
  },
}

export const isLevel = (n: number): n is Level => Object.hasOwn(levels, n)
