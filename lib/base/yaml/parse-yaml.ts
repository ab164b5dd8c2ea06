/** Parses YAML and finds the place of each setting, so that mistakes can be shown there. */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  type YAMLError,
  type YAMLMap,
} from 'yaml'
import { messageOf } from '../errors.ts'
import { limits, limitText } from '../limits.ts'
import { documentOf } from './document.ts'
import { inspect, type YamlInspection } from './inspect.ts'

export type Path = readonly PropertyKey[]

/** Where something stands in the text, in characters from its beginning. */
export type Range = { from: number; to: number }

/** A mistake in a file or the environment. */
export type Mistake = {
  line?: number | undefined
  path: string
  text: string
  /** An example of a good value. */
  good?: string | undefined
  /** What it is about. */
  range?: Range | undefined
  /** The text for `range` that mends it. */
  mend?: string | undefined
  /** Files extend each other. */
  isCircle?: true
}

export type YamlText = {
  /** Undefined if the text is not YAML. */
  raw: unknown
  /** Only of the YAML itself. */
  mistakes: Mistake[]
  /** The line of the setting; of the deepest one above it that exists if it is missing. */
  where(path: Path): number | undefined
  /** The name of the setting at `path`, or its value. */
  rangeOf(path: Path, part: 'key' | 'value'): Range | undefined
  /** A single value as written in the text: `01`, not 1. */
  written(path: Path): string | undefined
}

export const parseYaml = (text: string): YamlText => {
  try {
    if (!text.includes('\0')) return parsed(text)
    return unreadable('is not text; save it as UTF-8')
  } catch (error) {
    return unreadable(messageOf(error))
  }
}

const unreadable = (text: string): YamlText => ({
  raw: undefined,
  mistakes: [{ path: 'yaml', text }],
  where: () => undefined,
  rangeOf: () => undefined,
  written: () => undefined,
})

const parsed = (text: string): YamlText => {
  const lines = new LineCounter()
  const doc = documentOf(text, lines)
  const { targets, flaws } = inspect(doc.contents)
  const find = (path: Path) => placeIn(doc.contents, path, targets)
  const yaml = {
    where(path: Path) {
      const place = find(path)
      const start = (place.key ?? place.value)?.range?.[0]
      return start === undefined ? undefined : lines.linePos(start).line
    },
    rangeOf(path: Path, part: 'key' | 'value') {
      const place = find(path)
      const range = place.isWhole ? place[part]?.range : undefined
      return range ? { from: range[0], to: range[1] } : undefined
    },
    written(path: Path) {
      const { value, isWhole } = find(path)
      const node = targetOf(value, targets)
      return isWhole && isScalar(node) ? (node.source ?? '') : undefined
    },
  }
  // A tab causes further errors, whose advice would mislead.
  const tabs = doc.errors.filter(({ code }) => code === 'TAB_AS_INDENT')
  const errors = tabs.length > 0 ? tabs : doc.errors
  const found: { range: readonly number[]; text: string }[] =
    errors.length > 0
      ? errors.map((error) => ({ range: error.pos, text: causeOf(error) }))
      : flaws.map(({ node, text }) => ({ range: node.range ?? [], text }))
  const mistakes = firstMistakes(found, ({ range: [from = 0, to = 0], text }) => ({
    line: lines.linePos(from).line,
    path: 'yaml',
    text,
    range: { from, to },
  }))
  const raw: unknown = mistakes.length > 0 ? undefined : (doc.toJS({ maxAliasCount: -1 }) ?? {})
  return { ...yaml, raw, mistakes }
}

const causeOf = ({ code, message }: YAMLError): string =>
  code === 'BLOCK_AS_IMPLICIT_KEY'
    ? 'a value with ": " in it or ":" at its end needs quotes; or the next line is indented too far'
    : message

/** Describes only as many as are shown, because finding the place of each takes time. */
export const firstMistakes = <T>(found: readonly T[], describe: (one: T) => Mistake): Mistake[] => {
  const shown = found.slice(0, limits.mistakes.most).map(describe)
  const more = found.length - shown.length
  const text = `has ${more} more mistakes: ${limitText(limits.mistakes)}`
  return more > 0 ? [...shown, { line: shown.at(-1)?.line, path: 'the file', text }] : shown
}

/** `isWhole`: the path exists to its end. */
type YamlPosition = { key?: Node | undefined; value: Node | null; isWhole: boolean }

type Targets = YamlInspection['targets']

const targetOf = (node: unknown, targets: Targets): unknown =>
  isAlias(node) ? targets.get(node) : node

const placeIn = (root: unknown, path: Path, targets: Targets): YamlPosition => {
  let place: YamlPosition = { value: root as Node | null, isWhole: true }
  for (const step of path) {
    const next = childOf(place.value, step, targets)
    if (!next) return { ...place, isWhole: false }
    place = next
  }
  return place
}

const indexes = new WeakMap<YAMLMap, Map<string, Pair>>()

/** Searching a long map for each of its values would take quadratic time. */
const pairsOf = (map: YAMLMap): Map<string, Pair> => {
  if (!indexes.has(map))
    indexes.set(
      map,
      new Map(
        map.items.flatMap((pair) =>
          isScalar(pair.key) ? [[String(pair.key.value), pair] as const] : [],
        ),
      ),
    )
  return indexes.get(map)!
}

/** What comes from an anchor has its place there. */
const childOf = (
  parent: unknown,
  step: PropertyKey,
  targets: Targets,
): YamlPosition | undefined => {
  const node = targetOf(parent, targets)
  if (isSeq(node)) {
    const value = node.items[Number(step)] as Node | undefined
    return value && { value, isWhole: true }
  }
  if (!isMap(node)) return undefined
  const pair = pairsOf(node).get(String(step))
  if (pair) return { key: pair.key as Node, value: pair.value as Node | null, isWhole: true }
  return node.items
    .filter(({ key }) => isScalar(key) && key.source === '<<')
    .map(({ value }) => targetOf(value, targets))
    .flatMap((merged) => (isSeq(merged) ? merged.items : [merged]))
    .map((merged) => childOf(merged, step, targets))
    .find(Boolean)
}
