/** Defines commands, reads their arguments and prints their help. */

import { type ParseArgsConfig, parseArgs } from 'node:util'
import { AppError } from '../lib/base/errors.ts'
import { parseNumber, whyUnclear } from '../lib/base/input/values.ts'
import { nearest } from '../lib/base/suggest.ts'
import type { Io } from './io.ts'

export type Option = {
  type: 'string' | 'boolean'
  help: string
  /** Placeholder for the value in the help: `--name NAME`. */
  value?: string
  multiple?: true
}

/** Parsed arguments. `values` holds only declared options. */
export type Args = {
  words: string[]
  values: Record<string, string | boolean | (string | boolean)[] | undefined>
  /** Undeclared options of a command with `free`; `true` if there is no value. */
  extra?: Record<string, string | true>
}

export type Command = {
  /** Lines after the command's name: `create --name NAME --scope view|operate|admin`. */
  usage: string[]
  options: Record<string, Option>
  /** Maximum number of positional arguments. */
  words: number
  /** Text at the end of the help. */
  notes?: string
  /** Accepts undeclared options such as `--vmid=303` and passes them as `extra`. */
  free?: true
  /** Help for these arguments; undefined = the standard help. */
  help?(args: Args): string | undefined
  run(args: Args, io: Io): Promise<number>
}

const common: Record<string, Option> = {
  json: { type: 'boolean', help: 'print JSON' },
  help: { type: 'boolean', help: 'show this help' },
}

/** Parses the arguments of a command. Throws `invalid` and suggests the nearest option. */
export const readArgs = (command: Command, argv: string[]): Args => {
  const options = { ...command.options, ...common }
  const config: ParseArgsConfig = {
    args: argv,
    allowPositionals: true,
    strict: !command.free,
    tokens: true,
    options: Object.fromEntries(
      Object.entries(options).map(([name, { type, multiple }]) => [
        name,
        multiple ? { type, multiple } : { type },
      ]),
    ),
  }
  try {
    const { values, positionals, tokens = [] } = parseArgs(config)
    if (positionals.length > command.words && !values.help)
      throw new AppError('invalid', `"${positionals[command.words]}" is one argument too many.`, {
        ...(command.free && { next: 'Join an option and its value with "=": --vmid=303.' }),
      })
    const extra: Record<string, string | true> = {}
    for (const token of tokens)
      if (token.kind === 'option' && !(token.name in options))
        extra[token.name] = token.value ?? true
    return { words: positionals, values: values as Args['values'], extra }
  } catch (error) {
    if (error instanceof AppError) throw error
    throw wrongOption(error as Error, Object.keys(options))
  }
}

/** Shortens Node's message to its first sentence and suggests the nearest option. */
const wrongOption = (error: Error, names: string[]): AppError => {
  const unknown = /^Unknown option '-{1,2}([^']+)'/.exec(error.message)?.[1]
  if (!unknown) return new AppError('invalid', `${error.message.split('\n')[0]!.split('. ')[0]}.`)
  const suggestion = nearest(unknown, names)
  return new AppError('invalid', `There is no option --${unknown}.`, {
    next: suggestion ? `Did you mean --${suggestion}?` : undefined,
  } as { next?: string })
}

/** The value of a text option; undefined if absent or empty. */
export const textOf = (args: Args, name: string): string | undefined => {
  const value = args.values[name]
  return typeof value === 'string' && value !== '' ? value : undefined
}

/** The value of a required text option. Throws `invalid` with `example` if it is missing. */
export const requiredText = (args: Args, name: string, example: string): string => {
  const value = textOf(args, name)
  if (value === undefined)
    throw new AppError('invalid', `--${name} is missing.`, {
      next: `For example: --${name} ${example}`,
    })
  return value
}

/** The value of an integer option from `least` to `most`; undefined if absent. */
export const numberOf = (args: Args, name: string, least: number, most: number) => {
  const value = textOf(args, name)
  if (value === undefined) return undefined
  const n = parseNumber(value) ?? Number(value)
  if (!Number.isInteger(n) || n < least || n > most)
    throw new AppError('invalid', `--${name} must be a whole number from ${least} to ${most}.`, {
      ...(whyUnclear(value) && { next: `${whyUnclear(value)}.` }),
    })
  return n
}

/** The help text of a command. */
export const helpOf = (name: string, summary: string, command: Command): string => {
  const rows = Object.entries({ ...command.options, ...common }).map(([option, o]) => [
    `--${option}${o.type === 'string' ? ` ${o.value ?? 'TEXT'}` : ''}`,
    o.help,
  ])
  const width = Math.max(...rows.map(([left]) => left!.length))
  return [
    `jarvis ${name}: ${summary}`,
    '',
    ...command.usage.map((line, i) =>
      `${i ? '      ' : 'Usage:'} jarvis ${name} ${line}`.trimEnd(),
    ),
    '',
    ...rows.map(([left, right]) => `  ${left!.padEnd(width)}  ${right}`),
    ...(command.notes ? ['', command.notes] : []),
  ].join('\n')
}
