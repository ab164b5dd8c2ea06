/** Limits what the requests of a run keep in the memory of the relay. */

const MOST_REQUESTS = 20
/** Of all requests of a run together. The API itself takes as much in one. */
const MOST_BYTES = 32 * 1024 ** 2

/** Agents repeat what is refused with 429. */
export class QuotaError extends Error {
  readonly status: 413 | 429
  constructor(status: 413 | 429, message: string) {
    super(message)
    this.status = status
  }
}

type Share = { run: number; bytes: number }

export const createRequestQuota = () => {
  const shares = new Set<Share>()
  const sharesOf = (run: number) => [...shares].filter((share) => share.run === run)

  /** Counts what arrives, because Content-Length may be missing. */
  const read = async (share: Share, { body }: Request): Promise<string> => {
    const decoder = new TextDecoder()
    let text = ''
    // Cancelling would close the connection before the refusal is sent.
    for await (const piece of body?.values({ preventCancel: true }) ?? []) {
      share.bytes += piece.length
      if (share.bytes > MOST_BYTES) throw new QuotaError(413, 'A request may have 32 MB at most.')
      if (sharesOf(share.run).reduce((sum, { bytes }) => sum + bytes, 0) > MOST_BYTES)
        throw new QuotaError(429, 'This run sends too much at once.')
      text += decoder.decode(piece, { stream: true })
    }
    return text + decoder.decode()
  }

  return {
    /** Counts one request of a run until `release`. It and `read` throw `QuotaError`. */
    reserve(run: number) {
      if (sharesOf(run).length >= MOST_REQUESTS)
        throw new QuotaError(429, 'This run sends too many requests at once.')
      const share = { run, bytes: 0 }
      shares.add(share)
      return {
        read: (request: Request) => read(share, request),
        release: () => void shares.delete(share),
      }
    },
  }
}
