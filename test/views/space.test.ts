import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Incident } from '../../lib/incidents/store.ts'
import type { ShownItem } from '../../lib/jobs/space/types.ts'
import { spacePage } from '../../views/incidents/space.ts'

const test = suite('the items of a full disk')

test('the names stand beside their tick as text, and only a long list is folded', () => {
  const names = Array.from({ length: 14 }, (_, i) => `<i>app:${i}`)
  const items: ShownItem[] = [{ id: 'images', kind: 'images', title: 'Images', size: 1, names }]
  const use = { used: 9, total: 10 }
  const { body } = spacePage({
    incident: { id: 1, name: 'wiki', says: 'is full' } as Incident,
    now: 0,
    look: { label: 'it', use, parts: [], items, hasBackups: false, notes: [] },
    keepLast: undefined,
    growing: undefined,
  })
  const parts = String(body).split('<summary>Show 2 more</summary>')
  assert.equal(
    parts.map((part) => part.match(/&lt;i&gt;app:/g)?.length),
    [12, 2],
  )
})

test.run()
