/**
 * Slash commands such as `/guests running`. They show the text of a panel and need no model. Paths
 * and sentences that begin with `/` are not commands.
 */
import { clean } from '../../base/log.ts'
import { nearest } from '../../base/suggest.ts'
import { asksForSummary } from './sessions.ts'

export type CommandName = keyof typeof commands

export type CommandsOptions = {
  /**
   * The text of a panel, page or search, as `curl` gets it. `asked` is the argument of the command.
   * Undefined if there is nothing to show, such as for an unknown guest.
   */
  panelText(
    name: Exclude<CommandName, 'summary' | 'help' | 'clear'>,
    argument: string,
  ): string | undefined
}

export type CommandAnswer = {
  command: CommandName | 'unknown'
  text: string
  /** `table`: aligned columns, to show without Markdown. */
  form: 'words' | 'table'
  /** Starts a new conversation on the page. */
  clears?: true
}

export type Commands = {
  /** Undefined if the line is not a command. */
  run(line: string): CommandAnswer | undefined
}

type Command = {
  summary: string
  /** The argument; `!` means that it is required. */
  takes?: string
}

export const commands = {
  status: { summary: 'state of the cluster' },
  nodes: { summary: 'nodes' },
  guests: { summary: 'guests', takes: '[filter]' },
  guest: { summary: 'one guest', takes: 'ID!' },
  storage: { summary: 'storages and their usage' },
  tasks: { summary: 'running and recent tasks' },
  backups: { summary: 'last backup of each guest' },
  temperatures: { summary: 'temperatures of the nodes' },
  quorum: { summary: 'quorum and votes' },
  power: { summary: 'nodes that can be woken' },
  costs: { summary: 'costs of the models' },
  memory: { summary: 'search the memory', takes: 'QUESTION!' },
  summary: { summary: 'a summary of this conversation by mail' },
  help: { summary: 'this list' },
  clear: { summary: 'start a new conversation' },
} as const satisfies Record<string, Command>

const names = Object.keys(commands) as CommandName[]
const isCommand = (name: string): name is CommandName => Object.hasOwn(commands, name)
const definitionOf = (name: CommandName): Command => commands[name]

/** Matches `/guests running`, but not `/etc/passwd` or `/ is full`. */
const LINE = /^\/([a-z]+)(?:\s+(.*))?$/is
const MAX_ARGUMENT_LENGTH = 200

export const createCommands = ({ panelText }: CommandsOptions): Commands => ({
  run(line) {
    if (asksForSummary(line)) return { command: 'summary', form: 'words', text: SUMMARY }
    const [, word, rest = ''] = LINE.exec(line.trim()) ?? []
    if (word === undefined) return undefined
    const name = word.toLowerCase()
    const argument = clean(rest).trim().slice(0, MAX_ARGUMENT_LENGTH)
    if (!isCommand(name)) return { command: 'unknown', form: 'words', text: unknownCommand(name) }
    if (name === 'summary') return { command: name, form: 'words', text: SUMMARY }
    if (name === 'help') return { command: name, form: 'words', text: help() }
    if (name === 'clear')
      return { command: name, form: 'words', text: 'New conversation.', clears: true }
    const { takes } = definitionOf(name)
    if (takes?.endsWith('!') && !argument)
      return { command: name, form: 'words', text: `Usage: ${usage(name)}` }
    const text = panelText(name, takes ? argument : '')
    return text === undefined
      ? { command: name, form: 'words', text: nothingFound(name, argument) }
      : { command: name, form: 'table', text }
  },
})

/** `sessions.ts` finds the request in the conversation. */
const SUMMARY =
  'A summary of this conversation goes to your mail channels within a minute. Settings, Alerts, shows whether it arrived.'

const usage = (name: CommandName): string => {
  const { takes } = definitionOf(name)
  return `/${name}${takes ? ` ${takes.replace('!', '')}` : ''}`
}

/** A list wraps on a phone; a table would be cut off. */
const help = (): string =>
  names.map((name) => `- \`${usage(name)}\`: ${definitionOf(name).summary}`).join('\n')

/** `name` contains only letters, so it is safe to show. */
const unknownCommand = (name: string): string => {
  const meant = nearest(name, names)
  const shown = name.slice(0, 40)
  return `Unknown command /${shown}.${meant ? ` Did you mean /${meant}?` : ''} /help lists all commands.`
}

const nothingFound = (name: CommandName, argument: string): string =>
  name === 'guest'
    ? `There is no guest ${argument.replace(/[^\w .@+-]/g, ' ').trim() || 'with that name'}.`
    : `Nothing to show for /${name}.`
