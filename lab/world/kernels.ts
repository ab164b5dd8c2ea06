/** The kernels of a node. */
import type { Node } from './types.ts'

const SHIPPED = '6.17.4-1-pve'

export const kernelOf = (node: Node): NonNullable<Node['kernel']> => {
  node.kernel ??= { running: SHIPPED, installed: SHIPPED }
  return node.kernel
}

export const bootKernel = (node: Node): string => {
  const kernel = kernelOf(node)
  const next = kernel.once ?? kernel.pinned ?? kernel.installed
  if (next !== kernel.running) kernel.former = kernel.running
  kernel.running = next
  kernel.once = undefined
  return kernel.running
}
