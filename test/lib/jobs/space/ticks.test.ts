/** What is ticked on a file system. The images have the shapes that Docker 20.10 and 26.1 list. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type FreeInput, freeJob } from '../../../../lib/jobs/space/free-job.ts'
import { offerFiles } from '../../../../lib/jobs/space/offer-files.ts'
import type { Disk, SpaceItem } from '../../../../lib/jobs/space/types.ts'
import type { JobSite, Step } from '../../../../lib/jobs/steps/types.ts'
import type { UpdateServices } from '../../../../lib/jobs/updates/services.ts'

const test = suite('the ticks of a full disk')
const DISK: Disk = { key: 'node/pve', label: 'it', node: 'pve', mount: '/', storages: [] }

const hashOf = (digit: number | string): string => `sha256:${String(digit).repeat(64)}`

/** An image that was pulled from the repository `app`. A higher digit is a newer image. */
const image = (digit: number, more: object = {}): object => ({
  Id: hashOf(digit),
  ParentId: '',
  Created: digit,
  RepoTags: null,
  RepoDigests: [`app@${hashOf('abcdef'[digit % 6]!)}`],
  Size: 100,
  SharedSize: 0,
  Containers: 0,
  ...more,
})
const RUNNING = image(5, { RepoTags: ['app:latest'], Containers: 1 })

const END = '== end\n'

/** The node adds to `removed` what it is told to remove. */
const siteWith = (offer: string, pins: string, removed: string[] = []): JobSite => {
  const exec = async (_: string, [, , script = '', ...args]: string[]) => {
    if (script.includes('space-offer')) return { stdout: `${offer}\n${END}`, stderr: '' }
    if (script.includes('space-pins')) return { stdout: pins, stderr: '' }
    removed.push(...args.filter((word) => word.startsWith('sha256:')))
    return { stdout: END, stderr: '' }
  }
  return { ssh: { exec } } as unknown as JobSite
}

const readItems = async (offer: string, pins: string): Promise<SpaceItem[]> => {
  const { items } = await offerFiles(siteWith(offer, pins), DISK)
  return items.filter(({ size }) => size)
}

/** Returns the names of the offered images, by whether they are ticked. */
const offer = async (Images: object[], { store = 'classic store', pins = END } = {}) => {
  const items = await readItems(`${store}\ndocker ${JSON.stringify({ Images })}`, pins)
  return {
    ticked: items.filter(({ caution }) => !caution).flatMap(({ names }) => names),
    unticked: items.filter(({ caution }) => caution).flatMap(({ names }) => names),
  }
}

test('an image that has lost its tag to a newer one in use is ticked', async () => {
  assert.equal(await offer([image(1), RUNNING]), { ticked: ['app 111111111111'], unticked: [] })
})

test('the old image of an update on probation is not ticked', async () => {
  const old = image(1)
  const site = siteWith(`classic store\ndocker ${JSON.stringify({ Images: [old, RUNNING] })}`, END)
  const { items } = await offerFiles(site, DISK, [old.RepoDigests[0].replace(/.*@/, '')])
  assert.equal(
    items.filter(({ size }) => size).map(({ caution }) => caution !== undefined),
    [true],
  )
})

test('an image with a tag is not ticked, although its repository is in use', async () => {
  assert.equal(await offer([image(1, { RepoTags: ['app:known-good'] }), RUNNING]), {
    ticked: [],
    unticked: ['app:known-good'],
  })
})

test('an image without a tag is not ticked unless it is known to be replaced', async () => {
  const cases: Record<string, Parameters<typeof offer>> = {
    'built here': [[image(1, { RepoDigests: null }), RUNNING]],
    'built here, as 20.10 lists it': [
      [image(1, { RepoTags: ['<none>:<none>'], RepoDigests: ['<none>@<none>'] }), RUNNING],
    ],
    'pulled for an update': [[image(6), RUNNING]],
    'of a project that is down': [[image(1)]],
    'beside an image that runs by its digest': [[image(1), image(5, { Containers: 1 })]],
    'also of another repository': [
      [image(1, { RepoDigests: [`app@${hashOf('b')}`, `other@${hashOf('b')}`] }), RUNNING],
    ],
    'pinned by its digest': [[image(1), RUNNING], { pins: `${hashOf('b')}\n${END}` }],
    'pinned by its id': [[image(1), RUNNING], { pins: `${hashOf(1)}\n${END}` }],
    'after a search for pins that was cut off': [[image(1), RUNNING], { pins: '' }],
    'in the containerd store': [[image(1), RUNNING], { store: '' }],
  }
  for (const [name, given] of Object.entries(cases)) {
    const { ticked, unticked } = await offer(...given)
    assert.equal([ticked, unticked.length], [[], 1], name)
  }
})

test('an image is not offered if another is built on it, or its containers were not counted', async () => {
  const child = image(4, { ParentId: hashOf(1), RepoTags: ['mine:latest'], Containers: 1 })
  const nothing = { ticked: [], unticked: [] }
  assert.equal(await offer([image(1), child, RUNNING]), nothing)
  assert.equal(await offer([image(1, { Containers: -1 }), RUNNING]), nothing)
})

/** Runs the step of an approved item while Docker lists these images, and returns what it removes. */
const free = async (id: string, ids: string[], Images: object[], saved = {}): Promise<string[]> => {
  const removed: string[] = []
  const site = siteWith(`classic store\ndocker ${JSON.stringify({ Images })}`, END, removed)
  const item: SpaceItem = { kind: 'images', id, ids, title: '', size: 100, names: ids }
  const input: FreeInput = { disk: DISK, items: [item], before: { used: 1, total: 1 } }
  const [step] = freeJob({ siteOf: () => site } as unknown as UpdateServices).steps(input)
  const save = (value) => Object.assign(saved, value)
  await step!.run({ whyLapsed: () => undefined, save } as Step & { input: FreeInput })
  return removed
}

test('the job removes no image that its card has not named, or that has got a tag since', async () => {
  const now = [image(1), image(2, { RepoTags: ['app:known-good'] }), image(3), RUNNING]
  const saved = {}
  assert.equal(await free('images', [hashOf(1), hashOf(2)], now, saved), [hashOf(1)])
  assert.equal(saved, { spared: [hashOf(2)] })
})

test('an image that was approved with a caution goes also if it needs none by now', async () => {
  assert.equal(await free('untagged-images', [hashOf(1)], [image(1), RUNNING]), [hashOf(1)])
})

test('a cache is ticked, and a log is not', async () => {
  const lines = ['packages 8', 'journals 8', `logs 8 ${'a'.repeat(64)} web`]
  const items = await readItems(lines.join('\n'), '')
  assert.equal(Object.fromEntries(items.map(({ kind, caution }) => [kind, !caution])), {
    journals: false,
    packages: true,
    logs: false,
  })
})

test.run()
