import { keyOf } from '../../base/keys.ts'
import type { Owner } from '../../cluster/inside/types.ts'
import type { ToolContext } from '../define-tool.ts'

/** Whether a unit or container runs, but is proved not to work, so that a restart interrupts nothing. */
export const isProvedToHang = (
  { problems }: Pick<ToolContext, 'problems'>,
  vmid: number,
  { kind, name }: Owner,
): boolean =>
  problems()
    .filter(({ object }) => object === keyOf('guest', vmid))
    .flatMap(({ diagnoses = [] }) => diagnoses)
    .some(
      ({ cause, service }) =>
        (cause === 'hangs' || cause === 'crashed') &&
        service?.kind === kind &&
        service.name === name,
    )
