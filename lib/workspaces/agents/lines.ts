/** Splits output that arrives in pieces into lines. */

export type OutputLine = {
  /** Bytes before the line. */
  start: number
  /** The line without its line feed; undefined if it was too long. */
  text: string | undefined
  /** Bytes up to the next line. */
  end: number
}

/** A longer line, such as a file that was read, is not kept. Bytes. */
export const LONGEST_LINE = 1_000_000

/** `offset`: bytes before the first piece. */
export const createLineReader = (offset: number) => {
  let start = offset
  let end = offset
  let held: Buffer[] = []
  let heldBytes = 0

  const take = (part: Buffer) => {
    end += part.length
    if (heldBytes > LONGEST_LINE) return
    held.push(part)
    heldBytes += part.length
  }

  return {
    /** Bytes that were read so far, with the beginning of the next line. */
    position: () => end,
    /** The rest of the present line need not be read. */
    isTooLong: () => heldBytes > LONGEST_LINE,
    /** Leaves out bytes of the present line. */
    skip(bytes: number) {
      end += bytes
    },
    /** The lines that the piece completes. */
    read(piece: Buffer): OutputLine[] {
      const lines: OutputLine[] = []
      for (let from = 0; from < piece.length; ) {
        const feed = piece.indexOf(10, from)
        if (feed < 0) {
          take(piece.subarray(from))
          break
        }
        take(piece.subarray(from, feed + 1))
        const isTooLong = heldBytes > LONGEST_LINE
        const text = isTooLong ? undefined : Buffer.concat(held).toString('utf8', 0, heldBytes - 1)
        lines.push({ start, text, end })
        start = end
        held = []
        heldBytes = 0
        from = feed + 1
      }
      return lines
    },
  }
}
