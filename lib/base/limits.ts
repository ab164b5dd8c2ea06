/** How much people may send and write. docs/reference/limits.md lists each of these, and a test compares the two. */
const KiB = 1024
const MiB = 1024 * KiB

export type InputLimit = { most: number; unit: 'bytes' | 'characters' | 'levels' | ''; of: string }

export const limits = {
  form: { most: 64 * KiB, unit: 'bytes', of: 'a form' },
  json: { most: MiB, unit: 'bytes', of: 'a JSON request' },
  requestValues: { most: 100_000, unit: '', of: 'values in a form or JSON request' },
  jsonValues: { most: 1_000_000, unit: '', of: 'values in other JSON' },
  jsonDepth: { most: 128, unit: 'levels', of: 'nesting in JSON' },
  question: { most: 18 * MiB, unit: 'bytes', of: 'a question in the chat' },
  prompt: { most: 1_000_000, unit: 'characters', of: 'a prompt for an agent' },
  recording: { most: MiB, unit: 'bytes', of: 'a voice recording' },
  upload: { most: 64 * MiB, unit: 'bytes', of: 'a backup on the set-up page' },
  monitors: { most: 64 * MiB, unit: 'bytes', of: 'a file of Uptime Kuma' },
  secret: { most: 16_384, unit: 'characters', of: 'a secret' },
  file: { most: 200_000, unit: 'characters', of: 'an environment file or runbook' },
  content: { most: 1_000_000, unit: 'bytes', of: 'a file included with from' },
  depth: { most: 64, unit: 'levels', of: 'nesting in YAML' },
  aliases: { most: 1000, unit: '', of: 'aliases in a YAML file' },
  repeated: { most: 500_000, unit: 'characters', of: 'what aliases repeat in a YAML file' },
  mistakes: { most: 50, unit: '', of: 'mistakes shown for a file' },
  scriptOutput: { most: 3_000_000, unit: 'bytes', of: 'live output of a build script' },
  jobLog: { most: 4_000_000, unit: 'characters', of: 'the log of a job' },
} as const satisfies Record<string, InputLimit>

/** `64 KiB`, `200,000 characters`. */
export const amountOf = ({ most, unit }: Omit<InputLimit, 'of'>): string => {
  if (unit === 'bytes' && most % KiB === 0)
    return most % MiB === 0 ? `${most / MiB} MiB` : `${most / KiB} KiB`
  return `${String(most).replace(/\B(?=(\d{3})+$)/g, ',')} ${unit}`.trim()
}

/** `the limit for a form is 64 KiB`. */
export const limitText = (limit: InputLimit): string =>
  `the limit for ${limit.of} is ${amountOf(limit)}`

/** After this time, the person who was asked a question has probably walked away, and it counts as a pending approval. */
export const QUESTION_MS = 15 * 60_000
/** With the setting `fixesWhenAway`, the owner has this long to answer an alert. */
export const ANSWER_MINUTES = 15
