/** Plays each fault of the demo, and prints what Jarvis says beside what is true. Arguments: names of faults. */
import { minutes, seconds } from '../../lib/base/clock.ts'
import { readFeed } from '../../routes/cluster/history.ts'
import { historyOf } from '../../views/panels/history.ts'
import { openCheckedDemo } from '../support/checked-demo.ts'

const play = async (name: string, title: string) => {
  const demo = await openCheckedDemo({ level: 4 })
  const { clock, world } = demo
  const began = clock.now()
  const note = (text: string) =>
    console.log(`${Math.round((clock.now() - began) / 1000)} s ${text}`)
  const lines = (): [key: string, text: string][] => [
    ...world.guests.map((g) => [`guest ${g.vmid}`, `TRUE: ${g.vmid} is ${g.states.at(-1).status}`]),
    ...demo.tools
      .since(began - 1)
      .map((a) => [`call ${a.id}`, `TRUE: ${a.tool} ${a.target} ${a.state}`]),
    ...historyOf(readFeed(demo, false))
      .map(({ key, text }) => [key, `  activity: ${text}`])
      .reverse(),
  ]
  const known = new Map(lines())
  const watch = async (ms: number) => {
    for (const end = clock.now() + ms; clock.now() < end; ) {
      await demo.pass(seconds(5))
      for (const [key, text] of lines()) {
        if (known.get(key) !== text) note(text)
        known.set(key, text)
      }
      for (const { subject, text } of demo.received.splice(0))
        note(`  alert: ${subject} | ${text.replaceAll('\n', ' | ')}`)
    }
  }
  demo.scenarios.on(name)
  console.log(
    `\nFAULT ${name} (${demo.scenarios.list().find((s) => s.name === name).target}): ${title}`,
  )
  await watch(minutes(4))
  demo.scenarios.off(name)
  note('TRUE: the fault is switched off, if it was still there')
  await watch(minutes(1.5))
  await demo.close()
}

const first = await openCheckedDemo()
const faults = first.scenarios.list()
await first.close()
const wanted = process.argv.slice(2)
for (const { name, title } of faults)
  if (wanted.length === 0 || wanted.includes(name)) await play(name, title)
