/** Checks a parsed document before it becomes values: nested aliases would grow without limit there. */
import { type Alias, isAlias, isCollection, isNode, isPair, isScalar, type Node } from 'yaml'
import { limits, limitText } from '../limits.ts'

export const TOO_DEEP = `is nested too deeply: ${limitText(limits.depth)}`

export type YamlInspection = {
  /** What each alias stands for. */
  targets: Map<Alias, Node>
  flaws: { node: Node; text: string }[]
}

/** With all aliases written out: about its characters, and its levels. */
type Extent = { size: number; height: number }
const NOTHING: Extent = { size: 1, height: 0 }

export const inspect = (root: unknown): YamlInspection => {
  const { targets, flaws }: YamlInspection = { targets: new Map(), flaws: [] }
  const anchors = new Map<string, Node>()
  const extents = new Map<Node, Extent>()
  let repeated = 0
  let isOverLimit = false

  const flaw = (node: Node, text: string): Extent => {
    flaws.push({ node, text })
    return NOTHING
  }
  const overLimit = (node: Node, text: string): Extent => {
    isOverLimit = true
    return flaw(node, text)
  }

  const ofAlias = (alias: Alias, depth: number): Extent => {
    const name = alias.source
    const target = anchors.get(name)
    if (!target) return flaw(alias, `there is no &${name} above; a text with * needs quotes`)
    const extent = extents.get(target)
    if (!extent) return flaw(alias, `*${name} stands inside of &${name}, so it would never end`)
    targets.set(alias, target)
    repeated += extent.size
    if (depth + extent.height > limits.depth.most) return overLimit(alias, TOO_DEEP)
    if (targets.size > limits.aliases.most) return overLimit(alias, limitText(limits.aliases))
    return repeated > limits.repeated.most ? overLimit(alias, limitText(limits.repeated)) : extent
  }

  const ofItems = (items: readonly unknown[], depth: number): Extent => {
    const keys = new Set<string>()
    const sum = { ...NOTHING }
    for (const item of items) {
      if (isPair(item) && isScalar(item.key) && item.key.source !== '<<') {
        const key = String(item.key.value)
        if (keys.has(key)) flaw(item.key, `${key} stands here twice; keys must be unique`)
        keys.add(key)
      }
      for (const part of isPair(item) ? [item.key, item.value] : [item]) {
        const { size, height } = extentOf(part, depth + 1)
        sum.size += size
        sum.height = Math.max(sum.height, height + 1)
      }
    }
    return sum
  }

  const extentOf = (node: unknown, depth: number): Extent => {
    if (isOverLimit || !isNode(node)) return NOTHING
    if (isAlias(node)) return ofAlias(node, depth)
    if (depth > limits.depth.most) return overLimit(node, TOO_DEEP)
    if (node.anchor) anchors.set(node.anchor, node)
    const extent = isCollection(node)
      ? ofItems(node.items, depth)
      : { size: 2 + (node.source?.length ?? 0), height: 0 }
    if (node.anchor) extents.set(node, extent)
    return extent
  }

  extentOf(root, 0)
  return { targets, flaws }
}
