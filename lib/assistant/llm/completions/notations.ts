/** How model families write tool calls, for servers that leave them in the text. */
import { tryParseJson } from '../../../base/input/json.ts'

/** `raw`: the arguments as JSON. */
export type TextCall = { name: string; raw: string }

type Notation = {
  /** Starts each call, at the start of a line. */
  opener: string
  /** Reads the text between two openers. Undefined if it is anything but calls. */
  read(body: string): TextCall[] | undefined
}

const allOrNone = <T>(items: (T | undefined)[]): T[] | undefined =>
  items.length > 0 && items.every((item) => item !== undefined) ? items : undefined

/** `{"name": …, "arguments": …}`, or a list of them. Llama says `parameters`. */
export const readJsonCalls = (text: string): TextCall[] | undefined =>
  allOrNone(
    [tryParseJson(text)].flat().map((call) => {
      const { name, parameters = {}, arguments: args = parameters } = Object(call)
      if (typeof name !== 'string' || !name) return undefined
      return { name, raw: typeof args === 'string' ? args : JSON.stringify(args ?? {}) }
    }),
  )

/** `pattern` captures the name and the arguments as JSON. */
const readNamed = (pattern: RegExp, text: string): TextCall[] | undefined => {
  const [, name, raw] = pattern.exec(text) ?? []
  return name && raw && tryParseJson(raw) ? [{ name, raw }] : undefined
}

/** `NAME><parameter=vmid>303</parameter></function>`; the schema gives values their type later. */
const readParameters = (text: string): TextCall[] | undefined => {
  const [, name, body = ''] = /^([\w-]+)>(.*)<\/function>$/s.exec(text) ?? []
  const [before, ...parameters] = body.trim().split('<parameter=')
  const pairs = parameters.map((one) => /^(\w+)>(.*)<\/parameter>$/s.exec(one.trim()))
  if (!name || before || !pairs.every((pair) => pair !== null)) return undefined
  const args = Object.fromEntries(pairs.map(([, key, value = '']) => [key, value.trim()]))
  return [{ name, raw: JSON.stringify(args) }]
}

const unwrap = (body: string) => body.replace(/<\/tool_call>$/, '').trim()

const notations: Notation[] = [
  // Hermes, Qwen; Qwen3-Coder
  {
    opener: '<tool_call>',
    read: (body) =>
      readJsonCalls(unwrap(body)) ?? readParameters(unwrap(body).replace(/^<function=/, '')),
  },
  // Llama 3; Qwen3-Coder when it omits the outer tag
  {
    opener: '<function=',
    read: (body) =>
      readNamed(/^([\w-]+)>(\{.*\})<\/function>$/s, body) ?? readParameters(unwrap(body)),
  },
  { opener: '<|python_tag|>', read: readJsonCalls },
  // Mistral
  {
    opener: '[TOOL_CALLS]',
    read: (body) => readJsonCalls(body) ?? readNamed(/^([\w-]+)(?:\[ARGS\])?(\{.*\})$/s, body),
  },
  // gpt-oss
  {
    opener: '<|channel|>commentary',
    read: (body) =>
      readNamed(
        /^to=functions\.([\w-]{1,64})[^{]{0,40}<\|message\|>(\{.*\})(?:<\|call\|>)?$/s,
        body,
      ),
  },
]

export const openers = notations.map(({ opener }) => opener)

/** The calls of a text that starts with an opener. Undefined if it holds anything else. */
export const readMarkedCalls = (text: string): TextCall[] | undefined => {
  const notation = notations.find(({ opener }) => text.startsWith(opener))
  if (!notation) return undefined
  const bodies = text.split(notation.opener).slice(1)
  return allOrNone(bodies.map((body) => notation.read(body.trim())))?.flat()
}
