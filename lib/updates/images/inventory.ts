/** Reads what the script `LIST` prints. Pure. */
import * as z from 'zod'
import { nameOf } from '../../base/sanitize.ts'
import { PREFIX } from '../../cluster/inside/compose.ts'
import { isDigest, partsOf } from './registry.ts'
import { LABELS } from './scripts.ts'
import type { Container, Inventory, Mount } from './types.ts'

const text = z.string()
const containerRow = z.tuple([text, text, text, text, text, text, z.array(text.nullable())])
const imageRow = z.tuple([text, z.array(text).nullable(), text])

const inventoryIn = (output: string): Inventory => {
  const lines = output.split('\n')
  const after = (start: string): string[] =>
    lines.filter((line) => line.startsWith(`${start} `)).map((line) => line.slice(start.length + 1))
  const mountsOf = (owner: string): Mount[] =>
    after(`mount ${owner}`).map((line) => {
      const [device = '', root = '', point = '', type = ''] = line
        .split(' ')
        .map((field) => field.replaceAll('\\040', ' '))
      return { device, root, point, type }
    })
  const images = after('image').map((line) => imageRow.parse(JSON.parse(line)))
  const containers = after('container').map((line): Container => {
    const [id, name, image, imageId, state, network, values] = containerRow.parse(JSON.parse(line))
    const labels = Object.fromEntries(LABELS.map((label, i) => [label, values[i] ?? '']))
    const [, names, architecture = ''] = images.find(([one]) => one === imageId) ?? []
    const digests = (names ?? []).flatMap((one) => {
      const [repository = '', digest = ''] = one.split('@')
      return partsOf(repository).repository === partsOf(image).repository ? [digest] : []
    })
    return {
      id,
      name: nameOf(name.slice(1), 128),
      image,
      // In the containerd store the id is the digest, and an image loses its name when its tag moves on.
      digests: (names?.length || after('store')[0] !== 'containerd' ? digests : [imageId])
        .filter(isDigest)
        .sort(),
      architecture: /^\w+$/.test(architecture) ? architecture : '',
      runs: state === 'running' || state === 'restarting',
      networkOf: /^container:(.+)/.exec(network)?.[1],
      project: labels[`${PREFIX}project`]!,
      service: labels[`${PREFIX}service`]!,
      labels,
      mounts: mountsOf(id),
    }
  })
  return {
    containers: containers.filter(({ labels }) => labels[`${PREFIX}oneoff`] !== 'True'),
    mounts: mountsOf('guest'),
  }
}

/** Undefined if a line is malformed. */
export const parseInventory = (output: string): Inventory | undefined => {
  try {
    return inventoryIn(output)
  } catch {
    return undefined
  }
}
