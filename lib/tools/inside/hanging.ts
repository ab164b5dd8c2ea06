import type { ServiceOwner } from '../../cluster/inside/types.ts'
import { toMachineKey } from '../../cluster/machine.ts'
import { type Diagnosis, listDiagnoses } from '../../incidents/diagnosis/record.ts'
import { decideStep } from '../../incidents/repairs/decide.ts'
import type { ToolContext } from '../define-tool.ts'

const listDiagnosesOf = (
  { problems }: Pick<ToolContext, 'problems'>,
  machine: number | string,
  { kind, name }: ServiceOwner,
): Diagnosis[] =>
  problems()
    .filter(({ object }) => object === toMachineKey(machine))
    .flatMap(listDiagnoses)
    .filter(({ service }) => service?.kind === kind && service.name === name)

/** True if a unit that is not enabled ran until the last boot, so its start only brings back what ran. */
export const ranBeforeBoot = (
  context: Pick<ToolContext, 'problems'>,
  machine: string,
  name: string,
): boolean =>
  listDiagnosesOf(context, machine, { kind: 'unit', name }).some(
    ({ reason }) => reason === 'not-enabled',
  )

/** True if a unit or container runs, but its restart is due, and so interrupts nothing that works. */
export const isProvedToHang = (
  context: Pick<ToolContext, 'problems' | 'clock'>,
  machine: number | string,
  service: ServiceOwner,
): boolean =>
  listDiagnosesOf(context, machine, service).some((diagnosis) => {
    const outage = { checks: [], diagnoses: [diagnosis] }
    return (
      diagnosis.cause === 'crashed' ||
      decideStep('service', { now: context.clock.now(), outage }).when === 'now'
    )
  })
