/** Judges the body of a response by the keyword and the JSON query of a check. */

import { pipeline, type Readable } from 'node:stream'
import { constants, createBrotliDecompress, createUnzip } from 'node:zlib'
import { tryParseJson } from '../../../base/input/json.ts'
import type { Check, CheckResult } from '../types.ts'
import type { Response } from './exchange.ts'
import { compileQuery } from './query.ts'

const MOST_BYTES = 2 ** 20

const unpacked = ({ headers, body }: Response): Readable => {
  const encoding = headers['content-encoding'] ?? ''
  if (/\bbr\b/i.test(encoding)) return pipeline(body, createBrotliDecompress(), () => undefined)
  if (!/gzip|deflate/i.test(encoding)) return body
  // Browsers accept a stream without its end.
  return pipeline(body, createUnzip({ finishFlush: constants.Z_SYNC_FLUSH }), () => undefined)
}

const decoderFor = ({ headers }: Response): TextDecoder => {
  try {
    return new TextDecoder(/charset="?([\w-]+)/i.exec(headers['content-type'] ?? '')?.[1])
  } catch {
    return new TextDecoder()
  }
}

type Page = { bytes: Buffer; isCut: boolean }

/** Stops early at `wanted`, so that a stream without an end can pass. */
const read = async (body: Readable, wanted: string | undefined): Promise<Page> => {
  let bytes: Buffer = Buffer.alloc(0)
  for await (const chunk of body as AsyncIterable<Buffer>) {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk])
    if (wanted !== undefined && bytes.includes(wanted)) break
    if (bytes.length >= MOST_BYTES) return { bytes, isCut: true }
  }
  return { bytes, isCut: false }
}

/** Uptime Kuma searches JSON in its compact form, and imported keywords rely on that. */
const contains = (response: Response, { bytes }: Page, keyword: string): boolean => {
  if (bytes.includes(keyword)) return true
  const text = decoderFor(response).decode(bytes)
  return text.includes(keyword) || (JSON.stringify(tryParseJson(text)) ?? '').includes(keyword)
}

const fails = (text: string): CheckResult => ({ code: 'keyword', text })

export const mistakeInQuery = (query: string): Promise<string | undefined> =>
  compileQuery(query).then(
    () => undefined,
    ({ position = 0 }: { position?: number }) =>
      `has a syntax error near character ${position}; a good one is status = "ok"`,
  )

const askQuery = async (query: string, text: string): Promise<CheckResult | undefined> => {
  const evaluate = await compileQuery(query).catch(() => undefined)
  if (!evaluate) {
    const advice = `Correct its query, which ${await mistakeInQuery(query)}.`
    return { code: 'cannot-run', text: 'the JSON query has a syntax error', advice }
  }
  const value = await evaluate(tryParseJson(text) ?? text).catch(() => undefined)
  if (value === true) return undefined
  if (value === false || value === undefined || value === null)
    return fails('JSON query is not true')
  return fails('JSON query gives neither true nor false')
}

/** Undefined if the body is as it should be. */
export const faultIn = async (
  response: Response,
  check: Check,
): Promise<CheckResult | undefined> => {
  const { keyword, invertKeyword = false, json } = check
  if (keyword === undefined && json === undefined) return undefined
  const page = await read(unpacked(response), json === undefined ? keyword : undefined)
  if (keyword !== undefined && contains(response, page, keyword) === invertKeyword) {
    if (invertKeyword) return fails('unwanted keyword found')
    return fails(page.isCut ? 'keyword not found in the first MiB' : 'keyword not found')
  }
  if (json === undefined) return undefined
  if (page.isCut) return fails('the JSON is larger than 1 MiB')
  return askQuery(json, decoderFor(response).decode(page.bytes))
}
