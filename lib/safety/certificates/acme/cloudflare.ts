/** DNS records at Cloudflare. The token needs the permission "Zone, DNS, Edit". */

import { seconds } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { withoutSecrets } from '../../../base/mask/mask.ts'
import type { DnsProvider } from './dns.ts'

type Answer<T> = { success?: boolean; result?: T; errors?: { message?: string }[] }
type Options = { token: () => string; base?: string }

const TIMEOUT_MS = seconds(30)

export const createCloudflare = ({
  token,
  base = 'https://api.cloudflare.com/client/v4',
}: Options): DnsProvider => {
  const call = async <T>(method: string, path: string, body?: object): Promise<T> => {
    const response = await fetch(base + path, {
      method,
      headers: { authorization: `Bearer ${token()}`, 'content-type': 'application/json' },
      signal: AbortSignal.timeout(TIMEOUT_MS),
      ...(body && { body: JSON.stringify(body) }),
    }).catch(() => undefined)
    const answer = (await response?.json().catch(() => undefined)) as Answer<T> | undefined
    if (answer?.success && answer.result !== undefined) return answer.result
    const reason = answer?.errors?.map((error) => error.message).join(' ') || 'no answer'
    throw new AppError(
      'failed',
      `Cloudflare refused: ${clean(withoutSecrets(reason)).slice(0, 300)}`,
    )
  }
  /** The zone is the longest end of the name that the account has. */
  const zoneOf = async (name: string): Promise<string> => {
    const labels = name.split('.')
    for (let i = 1; i < labels.length - 1; i++) {
      const zone = encodeURIComponent(labels.slice(i).join('.'))
      const [found] = await call<{ id: string }[]>('GET', `/zones?name=${zone}`)
      if (found) return found.id
    }
    throw new AppError('failed', `The Cloudflare token has no access to a zone for ${clean(name)}.`)
  }

  return {
    settleMs: seconds(20),
    async set(name, value) {
      const record = { type: 'TXT', name, content: `"${value}"`, ttl: 60 }
      await call('POST', `/zones/${await zoneOf(name)}/dns_records`, record)
    },
    async remove(name, value) {
      const records = `/zones/${await zoneOf(name)}/dns_records`
      const query = `?type=TXT&name=${encodeURIComponent(name)}`
      const found = await call<{ id: string; content: string }[]>('GET', records + query)
      for (const { id, content } of found)
        if (content.replaceAll('"', '') === value) await call('DELETE', `${records}/${id}`)
    },
  }
}
