/** Docker images in the simulated guests, as the scripts of lib/jobs/updates/images/ show them. */
import { digestOf, NEWER_TAGS, type RegistryFault, registryOf } from '../world/images.ts'
import { DOCKER_IN, insideOf } from '../world/insides.ts'
import { type Answer, failure, lines, type Place } from '../world/place.ts'
import type { Guest } from '../world/types.ts'
import type { World } from '../world/world.ts'
import type { Container } from './docker.ts'

type Service = Pick<Container, 'id' | 'name' | 'image' | 'project' | 'service'> & { runs: boolean }

const serviceOf = (image: string): string => image.replace(/^.*\/|:.*$/g, '')

const listImages = (world: World, vmid: number, tagged: string | undefined): string[] => {
  const published = [...registryOf(world, vmid).published.keys()]
  if (!tagged) return published
  return [...published.filter((image) => serviceOf(image) !== serviceOf(tagged)), tagged]
}

const findFiled = ({ data }: Guest, image: string): string =>
  data?.compose?.running === image ? data.compose.filed : image

const servicesIn = (world: World, { vmid, data }: Guest): Service[] =>
  vmid === DOCKER_IN
    ? world.docker.containers.map((c) => ({ ...c, runs: world.docker.stateOf(c).running }))
    : listImages(world, vmid, data?.compose?.running).map((image) => ({
        id: digestOf(image).slice(7),
        name: `app-${serviceOf(image)}-1`,
        image,
        project: 'app',
        service: serviceOf(image),
        runs: !data?.images?.[image]?.isBad,
      }))

/** A guest other than the management VM has containers only for its images. */
export const listOwnContainers = (world: World, guest: Guest) =>
  (guest.vmid === DOCKER_IN ? [] : servicesIn(world, guest)).map((one) => ({
    ...one,
    isStopped: insideOf(guest).stoppedContainers?.has(one.name) === true,
  }))

export const ownContainerRows = (world: World, guest: Guest): string[] =>
  listOwnContainers(world, guest).map(({ id, name, runs, isStopped }) => {
    const status = runs ? 'Up 2 hours' : 'Exited (1) 2 seconds ago'
    return `${id}|${name}|${isStopped ? 'Exited (0) 2 seconds ago' : status}|`
  })

const ERRORS: Record<RegistryFault, string> = {
  down: 'dial tcp 192.0.2.1:443: connect: connection refused',
  'rate-limit': 'toomanyrequests: You have reached your pull rate limit.',
  login: 'unauthorized: authentication required',
  'no-room': 'failed to register layer: write /usr/bin/app: no space left on device',
}
const sumOf = (text: string): string => digestOf(text).slice(-32)
const HASH = 'c0ffee'
const row = (kind: string, ...fields: unknown[]): string => `${kind} ${JSON.stringify(fields)}`

const rowsOf = (guest: Guest, { id, name, image, project, service, runs }: Service): string[] => {
  const digest = guest.data?.images?.[image]?.digest ?? digestOf(image)
  const folder = `/opt/stacks/${project}`
  const labels = project ? [project, service, HASH, 'False', folder, `${folder}/compose.yaml`] : []
  const at = '2026-01-01T00:00:00Z'
  const container = {
    id,
    name: `/${name}`,
    image,
    imageId: digest,
    state: runs ? 'running' : 'exited',
    exitCode: 0,
    created: at,
    started: at,
    ended: at,
    policy: 'unless-stopped',
    network: 'bridge',
    networks: 'bridge,',
    mounts: [{ Type: 'volume', Name: name, Source: '', Destination: '/data', RW: true }],
    labels,
  }
  return [
    `container ${JSON.stringify(container)}`,
    row('image', digest, [`${image.replace(/:[^/]*$/, '')}@${digest}`], 'amd64', [image]),
    `mount ${id} 8:1 /var/lib/docker/volumes/${name}/_data /data ext4`,
  ]
}

/** Reads lines of `REPOSITORY@DIGEST IMAGE`. */
const parseTags = (tags = ''): { digest: string; image: string }[] =>
  [...tags.matchAll(/@(\S+) (\S+)/g)].map(([, digest = '', image = '']) => ({ digest, image }))

const whyNotBack = ({ data }: Guest, tags?: string): string | undefined => {
  const gone = parseTags(tags).find(({ digest }) => data?.removedImages?.includes(digest))
  if (gone) return `E: The old image of ${gone.image} has been deleted.\n`
  if (data?.isComposeEdited)
    return 'E: /opt/stacks/app/compose.yaml has been edited since the update.\n'
  return undefined
}

const hasBadImage = ({ data }: Guest): boolean =>
  Object.values(data?.images ?? {}).some(({ isBad }) => isBad)

const moveTags = (guest: Guest, world: World, tags?: string): void => {
  const { published } = registryOf(world, guest.vmid)
  const wasBad = hasBadImage(guest)
  const data = { ...guest.data, isComposeEdited: false, images: { ...guest.data?.images } }
  for (const { digest, image } of parseTags(tags)) {
    const version = published.get(image)?.find((one) => one.digest === digest)
    data.images[image] = { digest, isBad: version?.isBad ?? false }
    data.removedImages = (data.removedImages ?? []).filter((one) => one !== digest)
    if (version?.damagesData) data.isDataDamaged = true
  }
  if (data.compose) data.compose = { ...data.compose, running: data.compose.filed }
  guest.data = data
  // The check of such a guest asks its main service.
  const isBroken = hasBadImage(guest) || data.isDataDamaged === true
  if (guest.vmid === DOCKER_IN || (!isBroken && !wasBad)) return
  data.isServiceBroken = isBroken
  Object.assign(insideOf(guest).units[0]!, { state: isBroken ? 'failed' : 'active', isBroken })
}

/** Returns the log and the exit code. `words`: the arguments of the run. */
const work = ([verb, ...words]: string[], guest: Guest, world: World): [string, number] => {
  const { fault } = registryOf(world, guest.vmid)
  if (verb === 'pull')
    return fault ? [`E: ${words[0]?.split(' ')[0]}: ${ERRORS[fault]}\n`, 1] : ['Pulled.\n', 0]
  const refusal = verb === 'back' && whyNotBack(guest, words[1])
  if (refusal) return [refusal, 75]
  moveTags(guest, world, words[verb === 'back' ? 1 : 0])
  return ['Recreated.\n', 0]
}

const runs = new WeakMap<World, Map<string, [string, number]>>()

type Script = (args: string[], guest: Guest, place: Place, world: World) => Answer

export const imageScripts: Record<string, Script> = {
  'images-list'(_, guest, __, world) {
    const rows = servicesIn(world, guest).flatMap((one) => rowsOf(guest, one))
    const hasDockerd = guest.vmid !== DOCKER_IN || insideOf(guest).units[0]?.state === 'active'
    return rows.length > 0 && hasDockerd
      ? lines(...rows, 'mount guest 8:1 / / ext4', 'end')
      : { code: 69 }
  },
  'images-project'([, ids = ''], guest, _, world) {
    const members = servicesIn(world, guest).filter(({ id }) => ids.includes(id))
    const services = Object.fromEntries(
      members.map(({ service, image }) => [
        service,
        { image: findFiled(guest, image), network_mode: 'bridge' },
      ]),
    )
    return lines(
      `sum ${HASH}`,
      `config ${JSON.stringify({ services })}`,
      'plan complete',
      ...members.filter(({ runs }) => runs).map(({ name }) => `plan Container ${name} Running`),
      'end read',
    )
  },
  'images-ask'(args, guest, _, world) {
    const { published, fault } = registryOf(world, guest.vmid)
    const answer = (image: string): string =>
      fault && fault !== 'no-room'
        ? `error ${ERRORS[fault]}`
        : (published.get(image)?.at(-1)?.digest ?? digestOf(image))
    return lines(...args.map((arg) => arg.split(' ')[0]!).map((one) => `${one} ${answer(one)}`))
  },
  'images-run'([name = '', known, ...words], guest, _, world) {
    const all = runs.get(world) ?? new Map<string, [string, number]>()
    const [log, code] = all.get(name) ?? work(words, guest, world)
    runs.set(world, all.set(name, [log, code]))
    return lines(`exit ${code}`, Buffer.from(log).subarray(Number(known)).toString('base64'))
  },
  'images-filed': (_, { data }) =>
    data?.compose
      ? lines(`filed 1 ${serviceOf(data.compose.filed)} ${data.compose.filed}`)
      : lines(),
  // Other guests have no files, so theirs count as kept in git.
  'images-tag-line'([path, from = '', file], { data }) {
    const keeper = data?.compose ? 'none' : 'git'
    return lines(`line 14 0 ${sumOf(from)} ${keeper} ${file}:    image: ${path}:`, 'end')
  },
  'images-tag-sum': ([, , , to = '']) => lines(sumOf(to)),
  'images-tag-write'([file, , from, to], guest) {
    const compose = guest.data?.compose
    const [, name, tag] = /^(.*):(.*)$/.exec(compose?.filed ?? '') ?? []
    if (!compose || (tag !== from && tag !== to))
      return failure(`E: ${file} has been edited since the approval.`, 1)
    guest.data = { ...guest.data, compose: { ...compose, filed: `${name}:${to}` } }
    return lines()
  },
  'images-tags'([, path = '', tag = '', file]) {
    const tags = NEWER_TAGS[path]?.map((one) => `t ${one}`)
    return tags
      ? lines(`line ${file}:14:    image: ${path}:${tag}`, ...tags, 'status 200')
      : lines('status 200')
  },
  'images-can-go-back'([, tags], guest) {
    const refusal = whyNotBack(guest, tags)
    return refusal ? { out: refusal, code: 1 } : lines()
  },
  'images-remove'(sources, guest) {
    const { images = {}, removedImages = [] } = guest.data ?? {}
    const unused = sources
      .map((source) => source.replace(/.*@/, ''))
      .filter((digest) => !Object.values(images).some((one) => one.digest === digest))
    guest.data = { ...guest.data, removedImages: [...removedImages, ...unused] }
    return lines()
  },
}
