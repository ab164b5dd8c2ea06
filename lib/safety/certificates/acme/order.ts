/** Obtains a certificate by DNS records (RFC 8555, dns-01), which needs no port open to the internet. */
import { type Clock, sleep } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { createRequest, type PemPair } from '../authority.ts'
import type { AcmeAnswer, AcmeClient } from './client.ts'
import type { DnsProvider } from './dns.ts'

type Order = { status: string; authorizations: string[]; finalize: string; certificate?: string }
type Challenge = { type: string; url: string; token: string; error?: { detail?: string } }
type Authorization = { status: string; identifier: { value: string }; challenges: Challenge[] }
type Proof = { name: string; value: string; authorization: string; challenge: string }

const MAX_POLLS = 60

/** Takes a minute or more for each name. Removes its records in any case. Throws `failed` with the reason. */
export const orderCertificate = async (
  acme: AcmeClient,
  names: readonly string[],
  { dns, clock }: { dns: DnsProvider; clock: Clock },
): Promise<PemPair> => {
  const identifiers = names.map((value) => ({ type: 'dns', value }))
  const order = await acme.post<Order>(acme.newOrder, { identifiers })
  // One after the other, because DuckDNS holds one value for all names of a domain.
  for (const proof of await proofsOf(acme, order.body))
    try {
      await dns.set(proof.name, proof.value)
      await sleep(clock, dns.settleMs)
      await acme.post(proof.challenge, {})
      await validated(acme, clock, proof)
    } finally {
      // A record that stays does no harm, and its error must not hide the one above.
      await dns.remove(proof.name, proof.value).catch(() => {})
    }
  return finalized(acme, clock, order, names)
}

/** The records that are still needed; names proven lately need none. */
const proofsOf = async (acme: AcmeClient, { authorizations }: Order): Promise<Proof[]> => {
  const proofs: Proof[] = []
  for (const authorization of authorizations) {
    const { body } = await acme.post<Authorization>(authorization)
    const challenge = body.challenges.find(({ type }) => type === 'dns-01')
    if (body.status === 'valid') continue
    const { value } = body.identifier
    if (!challenge) throw new AppError('failed', `${clean(value)} cannot be proven by DNS.`)
    proofs.push({
      name: `_acme-challenge.${value}`,
      value: acme.proofOf(challenge.token),
      authorization,
      challenge: challenge.url,
    })
  }
  return proofs
}

const validated = async (acme: AcmeClient, clock: Clock, { name, authorization }: Proof) => {
  const { body } = await polled<Authorization>(acme, clock, authorization, 'pending')
  if (body.status === 'valid') return
  const reason = body.challenges.map(({ error }) => error?.detail).find(Boolean) ?? body.status
  throw new AppError('failed', `The record ${clean(name)} was not accepted: ${clean(reason)}`)
}

const finalized = async (
  acme: AcmeClient,
  clock: Clock,
  { location, body }: AcmeAnswer<Order>,
  names: readonly string[],
): Promise<PemPair> => {
  const { der, key } = await createRequest(names)
  await acme.post(body.finalize, { csr: der.toString('base64url') })
  const { body: done } = await polled<Order>(acme, clock, location, 'processing')
  if (!done.certificate) throw new AppError('failed', `The order ended as ${clean(done.status)}.`)
  return { cert: (await acme.post(done.certificate)).text, key }
}

const polled = async <T extends { status: string }>(
  acme: AcmeClient,
  clock: Clock,
  url: string,
  busy: string,
): Promise<AcmeAnswer<T>> => {
  for (let polls = 1; ; polls++) {
    const answer = await acme.post<T>(url)
    if (answer.body.status !== busy || polls >= MAX_POLLS) return answer
    await sleep(clock, answer.retryAfterMs)
  }
}
