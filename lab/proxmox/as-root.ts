/** Calls the API as root@pam without HTTP, as `pvesh` and an owner in the web interface do. */
import type { World } from '../world/world.ts'
import type { Values } from './parameters.ts'
import type { Kit, Router, Verb } from './routing.ts'

/** The API of each world. */
export const routers = new WeakMap<World, Router & Pick<Kit, 'tasks' | 'wait'>>()

const ROOT = { authid: 'root@pam', user: 'root@pam' }

/** Resolves with the answer once its task has ended. Throws the refusal, or the error of the task. */
export const callAsRoot = async (
  world: World,
  verb: Verb,
  path: string,
  given: Values = {},
): Promise<unknown> => {
  const api = routers.get(world)
  const found = api?.find(verb, path)
  if (!api || !found) throw new Error(`No '${verb}' handler defined for '${path}'`)
  const node = world.node(found.uri.node ?? '') ?? world.nodes[0]!
  const values = { ...given, ...found.uri }
  const answer = await found.route.run({ caller: ROOT, entry: node, node, values })
  const task = api.tasks.find(String(answer))
  await task?.ended
  if (task && !/^(OK|WARNINGS)/.test(task.status!)) throw new Error(task.status)
  return answer
}
