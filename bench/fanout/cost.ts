/** Lines 1 and 2: server CPU per update and viewer, compared with the lower limit and Socket.IO. */
import { atMost, median, type Options, type Result, ratio } from '../frame.ts'
import { compare, type ServerKind, type Size } from './fanout.ts'

export const fanoutCost = async (
  id: number,
  size: Size,
  { toPeer }: { toPeer: number },
  { quick, rounds }: Options,
): Promise<Result[]> => {
  const ticks = size.guests > 100 ? 3 : 12
  const kinds: ServerKind[] = ['hub', 'gzip', 'limit', 'socket.io']
  const ran = await compare(kinds, size, { ticks: quick ? 1 : ticks, churn: 'all' }, rounds)
  const cpu = (kind: ServerKind) => ran[kind].map((round) => round.cpu)
  const what = `CPU per update and client, ${size.guests} guests, ${size.clients} clients`
  return [
    atMost(1.25, {
      id: `${id}`,
      what: `${what}, to writing the finished bytes`,
      value: ratio(cpu('hub'), cpu('limit')),
      note: kinds.map((kind) => `${kind} ${median(cpu(kind)).toFixed(1)} us`).join(', '),
    }),
    atMost(toPeer, {
      id: `${id}b`,
      what: `${what}, to Socket.IO`,
      value: ratio(cpu('hub'), cpu('socket.io')),
    }),
    atMost(toPeer, {
      id: `${id}c`,
      what: 'the same with the shared gzip that every browser asks for, to Socket.IO',
      value: ratio(cpu('gzip'), cpu('socket.io')),
      note: `${median(cpu('gzip')).toFixed(1)} us`,
    }),
  ]
}
