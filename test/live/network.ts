/** `--network`: the card of the guests that run services. Pure. */
import { isIPv4 } from 'node:net'
import { AppError } from '../../lib/base/errors.ts'

/** Each guest with services has one of these many addresses. */
export const ADDRESSES = 3

const PARTS: Record<string, RegExp> = {
  bridge: /^[\w.-]+$/,
  ip: /^(?:dhcp|[\d.]+\/\d{1,2})$/,
  gw: /^[\d.]+$/,
  tag: /^\d{1,4}$/,
}

/** Returns the values of `net0`, one for each guest. Throws `invalid`. */
export const cardsOf = (typed: string): string[] => {
  const refuse = (why: string): never => {
    throw new AppError('invalid', `--network ${why}.`, {
      next: 'Examples: bridge=vmbr0, or bridge=vmbr0,ip=192.168.1.240/24,gw=192.168.1.1',
    })
  }
  const given: Record<string, string> = { ip: 'dhcp' }
  for (const part of typed.split(',').map((one) => one.trim())) {
    const [key = '', value = ''] = part.includes('=') ? part.split('=') : ['bridge', part]
    if (!Object.hasOwn(PARTS, key)) refuse(`takes only ${Object.keys(PARTS).join(', ')}`)
    if (!PARTS[key]!.test(value)) refuse(`has an invalid ${key}`)
    given[key] = value
  }
  if (!given.bridge) refuse('needs a bridge')
  const [, net, host, prefix] = /^(.*\.)(\d+)\/(\d+)$/.exec(given.ip!) ?? []
  if (given.ip !== 'dhcp' && !(isIPv4(`${net}${host}`) && Number(host) + ADDRESSES <= 255))
    refuse(`needs an IPv4 address that is followed by ${ADDRESSES - 1} more`)
  return Array.from({ length: ADDRESSES }, (_, i) =>
    Object.entries({
      name: 'eth0',
      ...given,
      ...(net && { ip: `${net}${Number(host) + i}/${prefix}` }),
    })
      .map((pair) => pair.join('='))
      .join(','),
  )
}
