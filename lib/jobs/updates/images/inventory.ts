/** Reads what the script `LIST` prints. Pure. */
import { posix } from 'node:path'
import * as z from 'zod'
import { hours } from '../../../base/clock.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { type ContainerLabels, PREFIX } from '../../../cluster/inside/compose.ts'
import { mountOf } from './data.ts'
import { linesAfter } from './projects.ts'
import { isDigest, isPinned, isSameTag, partsOf } from './registry.ts'
import { LABELS, SKIP_LABELS, VERSION_LABEL } from './scripts.ts'
import type { DockerContainer, DockerInventory, Mount } from './types.ts'

const text = z.string()
const time = text.transform(Date.parse)
const containerRow = z.object({
  id: text.regex(/^\w+$/),
  name: text,
  image: text,
  imageId: text,
  state: text,
  exitCode: z.number(),
  health: text.optional(),
  created: time,
  started: time,
  ended: time,
  policy: text,
  network: text,
  networks: text,
  mounts: z
    .array(
      z.object({
        Type: text,
        Name: text.optional(),
        Source: text,
        Destination: text,
        RW: z.boolean(),
      }),
    )
    .nullable(),
  ports: z.record(text, z.array(z.object({ HostPort: text })).nullable()).nullish(),
  labels: z.array(text.nullable()),
})
type Row = z.infer<typeof containerRow>
const imageRow = z.tuple([text, z.array(text).nullable(), text, z.array(text).nullable()])

/** An image that is built on Ubuntu and states none inherits that of Ubuntu. */
const STATED_VERSION = /^(?!\d\d\.(?:04|10)$)v?\d[\w.+-]{0,50}$/

/** What ran longer is rather a service that has ended with its guest. */
const ONE_SHOT_MS = hours(1)

const hasRunBriefly = ({ policy, started, ended }: Row): boolean =>
  ['', 'no', 'on-failure'].includes(policy) && ended - started < ONE_SHOT_MS

const volumesOf = ({ mounts }: Row): DockerContainer['volumes'] =>
  Object.fromEntries(
    (mounts ?? [])
      .filter(({ Type }) => Type === 'bind' || Type === 'volume')
      .map((one) => [
        posix.resolve('/', one.Destination),
        one.Name || posix.resolve('/', one.Source),
      ]),
  )

/** The labels of a stack of Portainer get the paths that its files have in the guest. */
const locateStack = (labels: ContainerLabels, output: string): void => {
  const names = ['working_dir', 'config_files', 'environment_file'].map(
    (name) => `${PREFIX}project.${name}`,
  )
  const [folder, files] = names.map((name) => labels[name])
  const paths = linesAfter(output, `stack ${folder}|${files}`)[0]?.split('|')
  if (paths) for (const [i, name] of names.entries()) labels[name] = paths[i] ?? ''
}

const inventoryIn = (output: string): DockerInventory => {
  const after = (start: string): string[] => linesAfter(output, start)
  const hasContainerdStore = after('store')[0] === 'containerd'
  const unstopped = after('unstopped')
  const mountsOf = (owner: string): Mount[] =>
    after(`mount ${owner}`).map((line) => {
      const [device = '', root = '', point = '', type = ''] = line
        .split(' ')
        .map((field) => field.replaceAll('\\040', ' '))
      return { device, root, point, type }
    })
  const guest = mountsOf('guest')
  const images = after('image').map((line) => imageRow.parse(JSON.parse(line)))
  const containers = after('container').map((line): DockerContainer => {
    const row = containerRow.parse(JSON.parse(line))
    const { id, name, image, imageId, state, network } = row
    const exitCode = state === 'exited' ? row.exitCode : undefined
    const hasFinished = exitCode === 0 && unstopped.includes(id) && hasRunBriefly(row)
    const written = (row.mounts ?? []).filter((one) => one.RW && one.Source)
    const labels = Object.fromEntries(LABELS.map((label, i) => [label, row.labels[i] ?? '']))
    locateStack(labels, output)
    const [, names, architecture = '', tags] = images.find(([one]) => one === imageId) ?? []
    const digests = (names ?? []).flatMap((one) => {
      const [repository = '', digest = ''] = one.split('@')
      return partsOf(repository).repository === partsOf(image).repository ? [digest] : []
    })
    return {
      id,
      name: nameOf(name.slice(1), 128),
      image,
      imageId,
      version: STATED_VERSION.exec(labels[VERSION_LABEL]!)?.[0],
      ports: Object.values(row.ports ?? {}).flatMap((all) =>
        (all ?? []).map(({ HostPort }) => Number(HostPort)),
      ),
      // In the containerd store the id is the digest, and an image loses its name when its tag moves on.
      digests: (names?.length || !hasContainerdStore ? digests : [imageId]).filter(isDigest).sort(),
      architecture: /^\w+$/.test(architecture) ? architecture : '',
      runs: state === 'running' || state === 'restarting',
      hasTagMoved: !isPinned(image) && !tags?.some((tag) => isSameTag(tag, image)),
      createdAt: row.created,
      isUnhealthy: row.health === 'unhealthy',
      exitCode,
      hasFinished,
      volumes: volumesOf(row),
      networks: row.networks.split(',').filter(Boolean).sort(),
      skipLabel: Object.entries(SKIP_LABELS)
        .find(([label, value]) => labels[label]?.toLowerCase() === value)
        ?.join('='),
      networkOf: /^container:(.+)/.exec(network)?.[1],
      project: labels[`${PREFIX}project`]!,
      service: labels[`${PREFIX}service`]!,
      labels,
      mounts: hasFinished
        ? written.flatMap((one) => mountOf(guest, one.Source, one.Destination))
        : mountsOf(id),
    }
  })
  return {
    containers: containers.filter(({ labels }) => labels[`${PREFIX}oneoff`] !== 'True'),
    mounts: guest,
    hasContainerdStore,
  }
}

/** Undefined if a line is malformed. */
export const parseInventory = (output: string): DockerInventory | undefined => {
  try {
    return inventoryIn(output)
  } catch {
    return undefined
  }
}
