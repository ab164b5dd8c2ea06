/** Finds out which model a local server offers, and the context window that it really serves. */

export type LocalModelOffer = {
  model?: string | undefined
  /** Context window in tokens. */
  window?: number | undefined
  /** The models that can chat, loaded ones first. Undefined if the server has no list. */
  models?: string[] | undefined
  /** The server is llama-server, so requests may use its own options. */
  isLlama: boolean
  isOllama?: boolean | undefined
}

/** The JSON at a path of the server. Undefined if there is none. */
type ReadPage = (path: string) => Promise<unknown>
type Fields = Record<string, unknown>

const NOT_FOR_CHAT = /embed|rerank|minilm|whisper|paraphrase|\b(bge|gte|e5|tts)\b/i

/** `wanted`: the configured model, if there is one. */
export const readOffer = async (
  page: ReadPage,
  wanted: string | undefined,
): Promise<LocalModelOffer> => {
  const props = object(await page('/props'))
  const isLlama = props.default_generation_settings !== undefined
  const window = tokensOr(object(props.default_generation_settings).n_ctx)
  const file = textOr(props.model_alias) ?? textOr(props.model_path)
  // With several models, llama-server reports a window of 0.
  if (file && window) return { isLlama, window, model: file.split(/[/\\]/).at(-1) }

  const listed = object(await page('/v1/models')).data
  const [ollama, lmStudio] = await Promise.all([page('/api/ps'), page('/api/v0/models')])
  const windows = findLoadedWindows(rows(listed), ollama, lmStudio)
  const models = rows(listed)
    .flatMap(({ id }) => textOr(id) ?? [])
    .filter((name) => !NOT_FOR_CHAT.test(name))
    .sort((a, b) => Number(windows.has(b)) - Number(windows.has(a)))
  const model = wanted ?? models[0]
  return {
    isLlama,
    isOllama: Array.isArray(object(ollama).models),
    model,
    models: listed === undefined ? undefined : models,
    window: window ?? windows.get(model) ?? windows.get(`${model}:latest`),
  }
}

/** By model. Never the window that a model was trained for: servers load it with less. */
const findLoadedWindows = (listed: Fields[], ollama: unknown, lmStudio: unknown) => {
  const reported = [
    ...listed.map((row) => [row.id, row.max_model_len ?? object(row.meta).n_ctx]),
    ...rows(object(ollama).models).map((row) => [row.name, row.context_length]),
    ...rows(object(lmStudio).data).map((row) => [row.id, row.loaded_context_length]),
  ]
  return new Map(reported.filter((pair): pair is [unknown, number] => Boolean(tokensOr(pair[1]))))
}

const object = (value: unknown): Fields => Object(value)
const rows = (value: unknown): Fields[] => (Array.isArray(value) ? value.map(object) : [])
const tokensOr = (value: unknown) => (typeof value === 'number' && value > 0 ? value : undefined)
const textOr = (value: unknown) =>
  typeof value === 'string' && value.trim() ? value.slice(0, 200) : undefined
