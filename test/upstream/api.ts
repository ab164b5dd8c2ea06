/** Looks up what Jarvis uses of the API. The schema may be older than the sources, so both must have it. */
import { leafOf, type Use } from './api-uses.ts'
import { findHandlers, findParameters, hasKey, shapeOf } from './perl.ts'
import type { Result, Verdict } from './results.ts'

type Shape = {
  type?: string
  optional?: number | string
  enum?: string[]
  items?: Shape
  properties?: Record<string, Shape>
  format?: string | Record<string, Shape>
}
type Method = { parameters?: Shape; returns?: Shape }
type Branch = { path: string; info?: Record<string, Method>; children?: Branch[] }

export const parseSchema = (apidata: string): Map<string, Method> => {
  const flatten = ({ path, info = {}, children = [] }: Branch): [string, Method][] => [
    ...Object.keys(info).map((verb): [string, Method] => [shapeOf(`${verb} ${path}`), info[verb]!]),
    ...children.flatMap(flatten),
  ]
  return new Map(
    JSON.parse(apidata.slice(apidata.indexOf('['), apidata.lastIndexOf(']') + 1)).flatMap(flatten),
  )
}

const findShape = (shape: Shape | undefined, [key, ...rest]: string[]): Shape | undefined => {
  if (!shape || key === undefined) return shape
  const known = (shape.items ?? shape).properties ?? Object(shape.format)
  return findShape(Object.hasOwn(known, key) ? known[key] : undefined, rest)
}

export const compareApi = (
  uses: Use[],
  files: string[],
  schema?: Map<string, Method>,
): Result[] => {
  const [handlers, perl] = [findHandlers(files), files.join('\n')]
  return uses.flatMap(({ call, parameters, keys }) => {
    const [handler, method] = [handlers.get(shapeOf(call)), schema?.get(shapeOf(call))]
    const ofCall = { kind: 'calls', where: 'call', name: call }
    if (!handler || (schema && !method)) return [{ ...ofCall, verdict: 'gone' }]
    const declared = findParameters(handler)
    const judgeParameter = ({ name, type }: Use['parameters'][0]): Verdict => {
      const [path, value] = name.split('=') as [string, string?]
      const shape = findShape(method?.parameters, path.split('.'))
      if (!hasKey(perl, leafOf(name))) return 'gone'
      if (declared.isComplete && !hasKey(declared.text, leafOf(path.split('.')[0]!))) return 'gone'
      if (!method) return hasKey(declared.text, leafOf(name)) ? 'found' : 'not understood'
      if (!shape) return path.includes('.') ? 'not understood' : 'gone'
      if (value && shape.enum?.includes(value) === false) return 'gone'
      return type && ![type, 'string'].includes(shape.type) ? 'changed' : 'found'
    }
    const judgeKey = (name: string): Verdict => {
      if (!hasKey(perl, leafOf(name))) return 'gone'
      if (call.endsWith('/rrddata') && perl.includes(`DS:${name}:`)) return 'found'
      // The schema describes the keys of a configuration only once, and not for its snapshots.
      const returns = schema?.get(shapeOf(call).replace('/snapshot/{}/config', '/config'))?.returns
      const isKnown = findShape(returns, name.split('.')) || hasKey(handler, leafOf(name))
      return isKnown ? 'found' : 'not understood'
    }
    const demanded = Object.entries<Shape>(method?.parameters?.properties ?? {})
      .filter(([name, { optional }]) => !Number(optional) && !call.includes(`{${name}}`))
      .filter(([name]) => !parameters.some((one) => one.name === name && one.isRequired))
    const [takes, answers] = [
      { kind: 'parameters', where: `${call} takes` },
      { kind: 'keys', where: `${call} answers` },
    ]
    return [
      { ...ofCall, verdict: 'found' },
      ...parameters.map((one) => ({ ...takes, name: one.name, verdict: judgeParameter(one) })),
      ...demanded.map(([name]) => ({ ...takes, name: `${name} (required)`, verdict: 'changed' })),
      ...(keys?.map((name) => ({ ...answers, name, verdict: judgeKey(name) })) ?? [
        { ...answers, name: '(nothing in the lab)', verdict: 'not understood' },
      ]),
    ] as Result[]
  })
}
