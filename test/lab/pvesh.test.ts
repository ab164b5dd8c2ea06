import * as assert from 'uvu/assert'
import { startLab } from '../../lab/lab.ts'
import { answerOnNode } from '../../lab/ssh/node-scripts.ts'
import { onNode } from '../../lab/world/place.ts'
import { isRunning } from '../../lab/world/types.ts'
import { suite } from '../support/uvu.ts'

const test = suite('pvesh on a simulated node')

test('ends with its task, and fails if that fails', async () => {
  const { world, scenarios, stop } = await startLab({ pace: 0.05 })
  const pvesh = async (verb: string) => {
    const path = `/nodes/pve/qemu/103/status/${verb}`
    const words = ['sh', '-c', '# jarvis pvesh\n', 'sh', 'create', path]
    return answerOnNode(words, onNode(world.node('pve')!), world)
  }
  try {
    await pvesh('stop')
    assert.not.ok(isRunning(world.guest('103')!))
    scenarios.on('task-fails')
    assert.is((await pvesh('start'))?.code, 255)
  } finally {
    await stop()
  }
})

test.run()
