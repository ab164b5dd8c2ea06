/** Runs the JSONata query of a check within limits, because it shares the one thread of Jarvis. */
import { createContext, Script } from 'node:vm'
import { lazy } from '../../../base/lazy.ts'

/** The time is in ms. JSONata checks these limits between the steps of a query. */
const LIMITS = { timeout: 500, stack: 200, sequence: 100_000 }
/** In characters: one text, and all texts that the steps of a query give. A page has 1 MiB. */
const LONGEST_TEXT = 4 * 2 ** 20
const ALL_TEXTS = 64 * 2 ** 20

const matcher = lazy(() => ({ script: new Script('match()'), context: createContext() }))

/** Only the time limit of a script can interrupt a regular expression that backtracks. */
class InterruptibleRegExp extends RegExp {
  override exec(text: string): RegExpExecArray | null {
    const { script, context } = matcher()
    context.match = () => super.exec(text)
    return script.runInContext(context, { timeout: LIMITS.timeout })
  }
}

/** Rejects if the query has a syntax error. */
export const compileQuery = async (
  query: string,
): Promise<(input: unknown) => Promise<unknown>> => {
  const { default: jsonata } = await import('jsonata')
  const RegexEngine = InterruptibleRegExp as RegExpConstructor
  const expression = jsonata(query, { ...LIMITS, RegexEngine })
  return (input) => {
    let characters = 0
    const countText = (_step: unknown, _input: unknown, _scope: unknown, result: unknown): void => {
      if (typeof result !== 'string') return
      characters += result.length
      if (result.length > LONGEST_TEXT || characters > ALL_TEXTS)
        throw new Error('The query builds too much text.')
    }
    // The types of JSONata lack this hook, which it calls after each step.
    expression.assign(Symbol.for('jsonata.__evaluate_exit') as unknown as string, countText)
    return expression.evaluate(input)
  }
}
