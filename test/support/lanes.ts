/** Keeps the processors busy: some test files compute all the time, others mostly wait. */
import { availableParallelism, cpus } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'

const ALWAYS = Math.min(3, availableParallelism() + 1)
const AT_MOST = 6
/** Short, because the end of any file cuts a sample off. */
const SAMPLE_MS = 200
/** Cores. */
const ROOM_FOR_ANOTHER = 0.35

const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0)

const idleCores = async (): Promise<number> => {
  const before = idleMs()
  await pause(SAMPLE_MS)
  return (idleMs() - before) / SAMPLE_MS
}

/** Works through `items` in their order, three at a time, and more while a processor is idle. */
export const inLanes = async <T>(items: T[], work: (item: T) => Promise<void>): Promise<void> => {
  const running = new Set<Promise<void>>()
  const hasRoom = async () => {
    if (running.size < ALWAYS) return true
    const idle = await Promise.race([idleCores(), ...running])
    return running.size < AT_MOST && (idle ?? 0) > ROOM_FOR_ANOTHER
  }
  for (const item of items) {
    while (!(await hasRoom()));
    const started: Promise<void> = work(item).finally(() => running.delete(started))
    running.add(started)
  }
  await Promise.all(running)
}
