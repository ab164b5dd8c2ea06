/** What is shown for values that stay unchanged in the database, in JSON and in metrics. */
import type { Tier } from './tools/types.ts'

/** What the card of an approval shows in place of its tier. */
export type Risk = 'LOW' | 'MEDIUM' | 'RED'

/** What people read; JSON and the configuration use the keys. */
export const tierLabels: Record<Tier | Risk | 'ASKS', string> = {
  GREEN: 'Read-only',
  YELLOW: 'Low risk',
  LOW: 'Low risk',
  MEDIUM: 'Medium risk',
  RED: 'High risk',
  ASKS: 'Needs approval',
  BLACK: 'Forbidden',
}

/** Only a plan tells how much a RED action risks, so a tier without its plan says no more than that it asks. */
export const withoutPlan = (tier: Tier): Tier | 'ASKS' => (tier === 'RED' ? 'ASKS' : tier)

export const stepTitle = (step: { name: string; title?: string | undefined }): string =>
  step.title ?? step.name

const REASONS = new Map([
  ['node lost', 'node offline'],
  ['node just back', 'node just came online'],
  ['no answer', 'no response'],
  ['no report yet', 'no data yet'],
  ['asleep', 'its server is asleep'],
  ['not active', 'inactive'],
])

/** For the `why` of a guest or storage. */
export const reasonWords = (why: string): string => REASONS.get(why) ?? why

/** The beginning of a name, as the hwmon drivers of Linux give it: chip, then label. */
const SENSORS: [RegExp, string][] = [
  [/^(?:coretemp Package id 0|(?:k10temp|zenpower) Tctl|x86_pkg_temp|cpu[-_]thermal)\b/, 'CPU'],
  [/^coretemp Package id\b/, 'CPU socket'],
  [/^coretemp Core\b/, 'CPU core'],
  [/^(?:k10temp|zenpower)\b/, 'CPU'],
  [/^nvme(?: Composite)?\b/, 'NVMe'],
  [/^(?:amdgpu|nouveau|radeon)\b/, 'GPU'],
  [/^(?:spd5118|jc42)\b/, 'RAM'],
  [/^pch_[a-z]+\b/, 'Chipset'],
  [/^acpitz\b/, 'ACPI zone'],
  [/^iwlwifi(?:_\d+)?\b/, 'Wi-Fi'],
]

/** `coretemp Package id 0` as `CPU`. `clean` gets the part of the name that the node chose. */
export const sensorLabel = (name: string, clean: (text: string) => string): string => {
  const [pattern, label] = SENSORS.find(([known]) => known.test(name)) ?? []
  if (!pattern || !label) return clean(name)
  const [, part = '', model, number] = /^(.*?)(?: \((.*)\))?(?: (#\d+))?$/s.exec(
    name.replace(pattern, ''),
  )!
  return [label, part && clean(part.trim()), model && `(${clean(model)})`, number]
    .filter(Boolean)
    .join(' ')
}

/** The image `koenkk/zigbee2mqtt:2` as `zigbee2mqtt`. */
export const nameApplicationOf = (image: string): string => image.replace(/^.*\/|:[^:/]+$/g, '')
