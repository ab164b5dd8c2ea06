/** From which value on something is a problem. People change it for all objects or for one. */

export type Threshold = {
  /** A percentage is kept as a fraction from 0 to 1. */
  unit: 'percent' | 'days'
  usual: number
  /** Its field on the page of each kind of object, without the unit. */
  labels: { guest?: string; node?: string; storage?: string }
}

/** Those that several subjects read. Any other is defined with its subject. */
export const sharedThresholds = {
  storageWarn: { unit: 'percent', usual: 0.85, labels: { storage: 'Used' } },
  storageCrit: { unit: 'percent', usual: 0.95, labels: { storage: 'Nearly full' } },
  diskWarn: { unit: 'percent', usual: 0.85, labels: { guest: 'Disk', node: 'Root disk' } },
  // ext4 keeps 5 % for root, so that a full disk is at 93 to 94 % (measured on PVE 9.2.11).
  diskCrit: { unit: 'percent', usual: 0.92, labels: {} },
  memory: { unit: 'percent', usual: 0.95, labels: { guest: 'Memory', node: 'Memory' } },
} satisfies Record<string, Threshold>

/** The values for one object. `Own`: names that the subject of the rule defines. */
export type ThresholdValues<Own extends string = never> = Record<
  keyof typeof sharedThresholds | Own,
  number
>
