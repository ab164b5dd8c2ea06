/** Asks a running Jarvis of any release for its public names. The recorder and the test share it. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import {
  declaredBy,
  fieldsOf,
  flat,
  merged,
  type Names,
  type Schema,
  type Survey,
} from './names.ts'

/** What the release gave out; worthless outside its recorded data. */
export type Access = { cookie: string; token: string; wallKey: string }

export type Product = Pick<Access, 'cookie' | 'token'> & {
  root: string
  url: string
  /** The schema of jarvis.yaml. */
  fileShape: z.ZodType
  /** Runs a command line on the data of this server, and returns its standard output. */
  command(argv: string[]): Promise<string>
}

/** `alice POST /chat {"text":"hello"}`, or with `token`. A body is sent as a form. */
export const request = (product: Product, line: string): Promise<Response> => {
  const [, who, method = '', path = '', json] = /^(\w+) (\w+) (\S+) ?(.+)?$/.exec(line) ?? []
  const { url, cookie, token } = product
  const isJson = /^\/(api|v1)\//.test(path)
  return fetch(url + path, {
    method,
    redirect: 'manual',
    headers: {
      accept: 'application/json',
      ...(isJson && { 'content-type': 'application/json' }),
      ...(who === 'alice' ? { cookie, origin: url } : { authorization: `Bearer ${token}` }),
    },
    ...(json && { body: isJson ? json : new URLSearchParams(JSON.parse(json)) }),
  })
}

/** The first JSON object of a stream of server-sent events that `is` accepts. */
const firstEvent = async (answer: Response, is: (event: object) => boolean): Promise<unknown> => {
  let text = ''
  for await (const part of answer.body!.pipeThrough(new TextDecoderStream())) {
    text += part
    const events = [...text.matchAll(/^data: (\{.*)\n/gm)].map(([, json]) => JSON.parse(json!))
    if (events.some(is)) return events.find(is)
  }
  return undefined
}

const mcp = async ({ url, token }: Product, method: string, params: object): Promise<unknown> => {
  const post = (message: object, session?: string) =>
    fetch(`${url}/mcp`, {
      method: 'POST',
      headers: {
        accept: 'application/json, text/event-stream',
        'content-type': 'application/json',
        authorization: `Bearer ${token}`,
        ...(session && { 'mcp-session-id': session }),
      },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, ...message }),
    })
  const clientInfo = { name: 'survey', version: '1' }
  const hello = { protocolVersion: '2025-06-18', capabilities: {}, clientInfo }
  const opened = await post({ method: 'initialize', params: hello })
  await opened.text()
  const answer = await post({ method, params }, opened.headers.get('mcp-session-id')!)
  const { result, error } = (await firstEvent(answer, (event) => 'id' in event)) as Json
  if (error) throw new Error(error.message)
  return result
}

// biome-ignore lint/suspicious/noExplicitAny: answers of several releases
type Json = any

/**
 * The names in the answer to a request, to `mcp METHOD PARAMS` or to `jarvis ARGUMENTS`. Throws if it
 * is refused.
 */
export const answerTo = async (product: Product, line: string): Promise<Names> => {
  const [who, first = '', ...rest] = line.split(' ')
  if (who === 'mcp') return fieldsOf(await mcp(product, first, JSON.parse(rest.join(' '))))
  if (who === 'jarvis') {
    const answer = JSON.parse(await product.command([first, ...rest]))
    if (answer.error) throw new Error(answer.error.message)
    return fieldsOf(answer)
  }
  const answer = await request(product, line)
  if (answer.status >= 400) throw new Error(`${answer.status} ${await answer.text()}`)
  const type = answer.headers.get('content-type') ?? ''
  if (type.includes('event-stream'))
    return fieldsOf(await firstEvent(answer, (event) => 'whole' in event || 'question' in event))
  const text = await answer.text()
  if (type.includes('/csv')) return flat(/^\W?(.*)/.exec(text)![1]!.split(','))
  if (type.includes('/jsonl')) return fieldsOf(JSON.parse(`[${text.trim().split('\n')}]`))
  return type.includes('/json') ? fieldsOf(JSON.parse(text)) : {}
}

/** Everything that a release says about itself. */
export const declarationsOf = async (product: Product): Promise<Survey> => ({
  ...(await routesOf(product)),
  ...(await toolsOf(product)),
  ...(await commandsOf(product)),
  ...(await mcpOf(product)),
  metrics: await metricsOf(product),
  settings: settingsOf(product),
  variables: variablesOf(product),
})

const read = async (product: Product, path: string): Promise<Json> =>
  (await request(product, `alice GET ${path}`)).json()

const routesOf = async (product: Product): Promise<Survey> => {
  const { paths } = await read(product, '/api/openapi.json')
  const survey: Survey = {}
  const schemaIn = (part: Json): Schema | undefined =>
    (part?.content?.['application/json'] ?? part?.content?.['application/x-www-form-urlencoded'])
      ?.schema
  for (const [path, methods] of Object.entries<Json>(paths))
    for (const [method, { parameters = [], requestBody, responses }] of Object.entries<Json>(
      methods,
    )) {
      const route = `${method.toUpperCase()} ${path}`
      const query = parameters.filter((one: Json) => one.in === 'query')
      survey[`${route} takes`] = merged([
        ...query.map((one: Json) => ({ [`?${one.name}`]: declaredBy(one.schema, 'input') })),
        declaredBy(schemaIn(requestBody), 'input'),
      ])
      const answers = merged(Object.values(responses).map((r) => declaredBy(schemaIn(r), 'output')))
      if (Object.keys(answers).length > 0) survey[`${route} answers`] = answers
    }
  return survey
}

const toolsOf = async (product: Product): Promise<Survey> => ({
  tools: merged(
    (await read(product, '/api/tools')).tools.map(({ name, input }: Json) => ({
      [name]: declaredBy(input, 'input'),
    })),
  ),
})

/** From the help pages: the verbs and flags of each command. */
const commandsOf = async ({ command }: Product): Promise<Survey> => {
  const commands: Names = {}
  for (const [, name = ''] of (await command(['--help'])).matchAll(/^ {2}([a-z]+) {2}/gm)) {
    const help = await command([name, '--help'])
    const verbs = help.matchAll(new RegExp(`^(?:Usage:)? +jarvis ${name} \\[?([a-z|-]+)`, 'gm'))
    const flags = help.matchAll(/^ {2}(--[\w-]+)/gm)
    commands[name] = flat([...verbs, ...flags].flatMap(([, words = '']) => words.split('|')))
  }
  return { commands }
}

const mcpOf = async (product: Product): Promise<Survey> => {
  const list = async (what: string): Promise<Json[]> =>
    Object.values((await mcp(product, `${what}/list`, {})) as object)[0]
  const prompts = (await list('prompts')).map(({ name, arguments: all = [] }) => ({
    [name]: flat(all.map((one: Json) => one.name)),
  }))
  const resources = [...(await list('resources')), ...(await list('resources/templates'))]
  return {
    'MCP prompts': merged(prompts),
    'MCP resources': flat(resources.map(({ uri, uriTemplate }) => uri ?? uriTemplate)),
  }
}

const metricsOf = async (product: Product): Promise<Names> => {
  const text = await (await request(product, 'token GET /metrics')).text()
  return flat([...text.matchAll(/^# TYPE (\w+)/gm)].map(([, name = '']) => name))
}

const sourcesIn = (root: string): string[] =>
  ['lib', 'cli', 'routes']
    .flatMap((top) =>
      readdirSync(join(root, top), { recursive: true }).map((file) => `${top}/${file}`),
    )
    .filter((file) => file.endsWith('.ts'))

const settingsOf = ({ fileShape }: Product): Names =>
  declaredBy(z.toJSONSchema(fileShape, { io: 'input', unrepresentable: 'any' }) as Schema, 'input')

/** No release lists its variables, so they are taken from its source. */
const variablesOf = ({ root }: Product): Names =>
  flat(
    sourcesIn(root)
      .flatMap((file) => [
        ...readFileSync(join(root, file), 'utf8').matchAll(/(?:env\.|['`])(JARVIS_[A-Z_]+)/g),
      ])
      .map(([, name = '']) => name)
      .sort(),
  )
