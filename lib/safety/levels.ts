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
    title: 'Read-only',
    meaning: 'Answers questions and changes nothing.',
    YELLOW: 'refuse',
    RED: 'refuse',
  },
  2: {
    name: 'advise',
    title: 'Suggests',
    meaning: 'Reversible changes need approval. High-risk changes are not allowed.',
    YELLOW: 'ask',
    RED: 'refuse',
  },
  3: {
    name: 'assist',
    title: 'Asks first',
    meaning: 'Every change needs approval, except that repairs start and restart what has failed.',
    YELLOW: 'ask',
    RED: 'ask',
  },
  4: {
    name: 'operate',
    title: 'Repairs',
    meaning:
      'Makes reversible changes within the limits. At night it acts as level 3. Needs approval for high-risk changes.',
    YELLOW: 'run',
    RED: 'ask',
  },
  5: {
    name: 'autonomous',
    title: 'Repairs at night too',
    meaning:
      'Makes reversible changes within the limits, also at night. Needs approval for high-risk changes.',
    YELLOW: 'run',
    RED: 'ask',
  },
}
