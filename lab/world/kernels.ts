/** The kernels of a node. */
import type { Node } from './types.ts'

const SHIPPED = '6.17.4-1-pve'

export const kernelOf = (node: Node): NonNullable<Node['kernel']> => {
  node.kernel ??= { running: SHIPPED, installed: SHIPPED }
  return node.kernel
}

export const bootKernel = (node: Node): string => {
  const kernel = kernelOf(node)
  kernel.running = kernel.pinned ?? kernel.installed
  return kernel.running
}
