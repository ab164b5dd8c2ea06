/**
 * Builds paths and parameters for pveproxy: path segments are escaped, flags are 0 or 1 (`true` is
 * refused with 400), and lists repeat their key.
 */
import { AppError } from '../../base/errors.ts'

export type ParamValue = string | number | boolean | string[] | null | undefined
export type ProxmoxParams = Record<string, ParamValue>

/**
 * `` path`/nodes/${node}/lxc/${vmid}/config` `` escapes the inserted values. Throws `invalid` for
 * empty segments and dots.
 */
export const path = (fixed: TemplateStringsArray, ...pieces: (string | number)[]): string =>
  fixed.reduce((done, part, i) => {
    const piece = String(pieces[i - 1])
    if (/^\.*$/.test(piece)) throw new AppError('invalid', `"${piece}" cannot be part of a path.`)
    return done + encodeURIComponent(piece) + part
  })

/** Validates a path from outside: no query, no parent folders, no unprintable characters. */
export const checkedPath = (given: string): string => {
  const pieces = given.split('/').slice(1)
  const fine =
    /^\/[\w.~!$&'()*+,;=:@%/-]+$/.test(given) &&
    pieces.every((p) => p !== '' && !/^(\.|%2e)*$/i.test(p))
  if (!fine)
    throw new AppError('invalid', `${JSON.stringify(given)} is not a path of the Proxmox API.`, {
      next: 'Write it as /nodes/pve1/status, with parameters apart.',
    })
  return given
}

/** The node in a path, as written; undefined for paths of the whole cluster. */
export const nodeInPath = (checked: string): string | undefined => {
  const found = /^\/nodes\/([^/]+)/.exec(checked)?.[1]
  if (found === undefined) return undefined
  try {
    return decodeURIComponent(found)
  } catch {
    throw new AppError('invalid', `${JSON.stringify(found)} is not the name of a node.`)
  }
}

/**
 * Whether any node can answer this path without forwarding it (no `proxyto` in the schema of PVE
 * 9.2): the history of a dead node, and waking it.
 */
export const isAnsweredByAnyNode = (checked: string): boolean =>
  /^\/nodes\/[^/]+(\/wakeonlan|(\/(lxc|qemu)\/\d+)?\/rrddata)?$/.test(checked)

/** `a=1&b=x`, for a query or a form. */
export const encode = (params: ProxmoxParams): string => {
  const form = new URLSearchParams()
  for (const [name, value] of Object.entries(params)) {
    if (value === undefined || value === null) continue
    for (const one of Array.isArray(value) ? value : [value])
      form.append(name, one === true ? '1' : one === false ? '0' : String(one))
  }
  return form.toString()
}
