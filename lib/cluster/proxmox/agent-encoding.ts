/** Encodes commands for the QEMU guest agent, and decodes their output. Pure. */

const NOT_ASCII = /\P{ASCII}/u
const NOT_LATIN_1 = /[\u0100-\uffff]/

/**
 * The script needs only built-ins of dash, bash and BusyBox, and leaves the standard input to the
 * command. The dot keeps the newlines at the end of a word, which `$(…)` would drop.
 */
const DECODE_AND_RUN = `# jarvis decode
for word; do word=$(printf '%b.' "$word"); shift; set -- "$@" "\${word%.}"; done
exec "$@"`

const escapeBytes = (text: string): string =>
  Array.from(Buffer.from(text), (byte) => `\\0${byte.toString(8)}`).join('')

/**
 * Returns the same command in ASCII. Proxmox sends UTF-8 but counts characters (qemu-server,
 * PVE/QMPClient.pm), so any other request loses its end, and the agent waits for the rest until it is
 * restarted. A command in ASCII is not changed, because Windows has no `sh`.
 */
export const encodeForAgent = (command: readonly string[]): string[] => {
  if (!command.some((word) => NOT_ASCII.test(word))) return [...command]
  const escaped = command.map((word) => word.replace(/[\\\P{ASCII}]+/gu, escapeBytes))
  return ['sh', '-c', DECODE_AND_RUN, 'sh', ...escaped]
}

/**
 * Proxmox passes on each byte of the output as one character (PVE/QemuServer/Agent.pm). Bytes that are
 * not UTF-8 become U+FFFD, as in the output of a container. Text beyond Latin-1 is decoded already.
 */
export const decodeFromAgent = (output: string): string =>
  NOT_LATIN_1.test(output) ? output : Buffer.from(output, 'latin1').toString()
