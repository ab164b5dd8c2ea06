/**
 * Builds all tmux command lines and parses their output. We use a tmux server of our own (`-L
 * jarvis`, no configuration file) with one session per terminal. Each viewer gets a session in the
 * same group, because clients of one session share the current window (tmux 3.3a). To attach by
 * hand: `tmux -L jarvis attach`.
 */
import { quote, WIDER_PATH } from '../../cluster/ssh/command.ts'

/** `-u`: SSH passes no locale, and in the C locale tmux replaces every non-ASCII byte by `_`. */
const TMUX = ['tmux', '-u', '-L', 'jarvis', '-f', '/dev/null']

/** Keys that the page sends when the user scrolls with a wheel or finger. */
export const SCROLL = { up: '\x1b[9001~', down: '\x1b[9002~' } as const

export type TmuxWindow = {
  /** `@3` */
  id: string
  name: string
  /** The program that runs in it now. */
  command: string
  /** The current window of this viewer. */
  active: boolean
}

export const sessionOf = (terminal: string): string => `jarvis-${terminal}`
export const viewerOf = (terminal: string, viewer: string): string =>
  `${sessionOf(terminal)}-${viewer}`

const line = (...words: string[]): string => words.map(quote).join(' ')
/** Escapes a trailing `;`, which tmux would take for the end of the command (3.3a). */
const literal = (word: string): string => word.replace(/;$/, '\\;')
const tmux = (...words: string[]): string => line(...TMUX, ...words)
/** Without `=` tmux also accepts a prefix: `-t main` finds `main2`. */
const exact = (session: string): string => `=${session}`

// In full-screen programs such as less and vim the scroll keys send arrow keys.
const ARROWS_UP = 'send-keys -N 3 Up'
const ARROWS_DOWN = 'if -F "#{alternate_on}" "send-keys -N 3 Down"'
const SCROLL_UP = 'copy-mode -e ; send-keys -X -N 3 scroll-up'
const SCROLL_DOWN = 'send-keys -X -N 3 scroll-down'

/** Set with each new terminal, because the tmux server ends with its last session. */
const SETTINGS: string[][] = [
  ['set', '-g', 'history-limit', '10000'],
  ['set', '-g', 'status', 'off'],
  ['set', '-s', 'escape-time', '20'],
  // Programs must not write to the clipboard of viewers (OSC 52).
  ['set', '-s', 'set-clipboard', 'off'],
  // Part of every terminfo database, even in small containers.
  ['set', '-g', 'default-terminal', 'screen-256color'],
  ['set', '-s', 'terminal-features[9]', 'xterm-256color:RGB'],
  // The title changes when a window is created, closed or renamed; the page then requests the list.
  ['set', '-g', 'set-titles', 'on'],
  ['set', '-g', 'set-titles-string', '#{W:#{window_id}#{window_name}#{window_flags} }'],
  ['set', '-s', 'user-keys[0]', SCROLL.up],
  ['set', '-s', 'user-keys[1]', SCROLL.down],
  ['bind', '-n', 'User0', 'if', '-F', '#{alternate_on}', ARROWS_UP, SCROLL_UP],
  ['bind', '-n', 'User1', 'if', '-F', '#{pane_in_mode}', SCROLL_DOWN, ARROWS_DOWN],
]

export type Prepared = 'none' | 'had' | 'made'

/** A script that creates the session if needed and prints `made`, `had` or `none` (no tmux). */
export const prepare = (
  terminal: string,
  { cols, rows, command }: { cols: number; rows: number; command?: string | undefined },
): string => {
  const session = sessionOf(terminal)
  const made = [
    ['start-server'],
    ...SETTINGS,
    ['new-session', '-d', '-s', session, '-x', `${cols}`, '-y', `${rows}`, ...execArgs(command)],
    ...defaultCommand(`${exact(session)}:`, command),
  ]
  return [
    'command -v tmux >/dev/null 2>&1 || { echo none; exit 0; }',
    `${tmux('has-session', '-t', exact(session))} 2>/dev/null && { echo had; exit 0; }`,
    // Two viewers may connect at once; then tmux lets only one of them create the session.
    `${tmux(...chain(made))} && { echo made; exit 0; }`,
    `${tmux('has-session', '-t', exact(session))} 2>/dev/null && echo had`,
  ].join('\n')
}

const chain = (commands: string[][]): string[] =>
  commands.flatMap((words, i) => (i === 0 ? words : [';', ...words]))

const execArgs = (command: string | undefined): string[] => (command ? [`exec ${command}`] : [])
/** Windows created by hand (Ctrl-b c) run the same command. */
const defaultCommand = (session: string, command: string | undefined): string[][] =>
  command ? [['set-option', '-t', session, 'default-command', `exec ${command}`]] : []

export const preparedFrom = (stdout: string): Prepared | undefined =>
  /^(none|had|made)$/m.exec(stdout)?.[1] as Prepared | undefined

/**
 * The command line for a viewer's PTY. tmux itself ignores the keys and size of read-only viewers.
 */
export const attach = (
  terminal: string,
  viewer: string,
  { watch, command }: { watch: boolean; command?: string | undefined },
): string => {
  const viewerSession = viewerOf(terminal, viewer)
  const flags = watch ? ['-f', 'read-only,ignore-size'] : []
  const commands = [
    ['new-session', ...flags, '-t', exact(sessionOf(terminal)), '-s', viewerSession],
    // Otherwise the sessions of viewers who left would pile up.
    ['set-option', 'destroy-unattached', 'on'],
    ...(command ? [['set-option', 'default-command', `exec ${command}`]] : []),
  ]
  return `exec sh -c ${quote(`${WIDER_PATH}exec ${tmux(...chain(commands))}`)}`
}

const WINDOW = '#{window_id}|#{window_active}|#{pane_current_command}|#{window_name}'

/** Free text comes last, so that a name cannot be mistaken for another field. */
export const listWindows = (session: string): string =>
  tmux('list-windows', '-t', exact(session), '-F', WINDOW)

export const windowsFrom = (stdout: string): TmuxWindow[] =>
  stdout.split('\n').flatMap((text) => {
    const [, id, active, command, name] = /^(@\d+)\|([01])\|([^|]*)\|(.*)$/.exec(text) ?? []
    return id ? [{ id, active: active === '1', command: command!, name: name! }] : []
  })

/** `-d`: does not change the current window of other viewers. */
export const newWindow = (terminal: string, viewer: string, command?: string): string => {
  const made = tmux(
    'new-window',
    '-d',
    '-P',
    '-F',
    '#{window_id}',
    '-t',
    `${exact(sessionOf(terminal))}:`,
    ...execArgs(command),
  )
  const select = line(...TMUX, 'select-window', '-t').concat(
    ` ${quote(`${exact(viewerOf(terminal, viewer))}:`)}"$made"`,
  )
  return `made=$(${made}) && ${select}`
}
export const selectWindow = (terminal: string, viewer: string, id: string): string =>
  tmux('select-window', '-t', `${exact(viewerOf(terminal, viewer))}:${id}`)
export const renameWindow = (terminal: string, id: string, name: string): string =>
  tmux('rename-window', '-t', `${exact(sessionOf(terminal))}:${id}`, '--', literal(name))
export const closeWindow = (terminal: string, id: string): string =>
  tmux('kill-window', '-t', `${exact(sessionOf(terminal))}:${id}`)

/** Searches the scrollback of this viewer's current window. */
export const findWords = (terminal: string, viewer: string, words: string): string => {
  const pane = `${exact(viewerOf(terminal, viewer))}:`
  return tmux('copy-mode', '-t', pane, ';', ...['send-keys', '-X', '-t', pane]).concat(
    ` search-backward ${quote(literal(words))}`,
  )
}

/** Closes all windows of the group; `kill-session` would leave them to the viewers' sessions. */
export const endSession = (terminal: string): string =>
  `for w in $(${tmux('list-windows', '-t', exact(sessionOf(terminal)), '-F', '#{window_id}')}); do ${tmux('kill-window', '-t')} "$w"; done`

export const hasSession = (terminal: string): string =>
  `${tmux('has-session', '-t', exact(sessionOf(terminal)))} 2>/dev/null && echo had || echo gone`

/** The text of the current window with at most `lines` lines of scrollback. */
export const capture = (terminal: string, lines: number): string =>
  tmux('capture-pane', '-p', '-J', '-S', `-${lines}`, '-t', `${exact(sessionOf(terminal))}:`)
