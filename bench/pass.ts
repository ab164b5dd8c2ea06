/** The process of one pass: runs the lines that `passes.ts` names, and reports each to it. */
import { type Line, moment, type Options } from './frame.ts'
import type { Outcome } from './passes.ts'

const [options, ...files] = process.argv.slice(2)

const resultsOf = async (file: string) => {
  try {
    const { line } = (await import(file)) as { line: Line }
    const results = await line.run(JSON.parse(options!) as Options)
    const empty = results.find(({ value }) => Number.isNaN(value))
    if (empty) throw new Error(`${empty.id} has no value.`)
    return results
  } catch (error) {
    console.error(error)
    return undefined
  }
}

for (const file of files) {
  const began = moment()
  const outcome: Outcome = { file, results: await resultsOf(file), ms: moment() - began }
  await new Promise((sent) => process.send!(outcome, sent))
  if (!process.connected) break
}
process.exit(0)
