/** What problems said in earlier releases. `contains` in an owner's runbook may be written against it. */

/** Today's words → the former ones. */
const FORMER: Readonly<Record<string, string>> = {
  'is online, but': 'is on, but',
  'is not responding': 'does not answer',
  'is failing': 'fails, so its copy gets old',
  'has no OSDs': 'has no disk, so it stores nothing',
  'expires ': 'ends ',
  'rejects the API token': 'refuses the token',
  'has a degraded disk pool': 'has a disk pool that is not complete',
  'is in a crash loop: stopped': 'stops again and again:',
  ' for an unknown reason': ', cause unknown',
  'a QEMU error': 'an error of QEMU',
  'is in HA error state': 'was given up by HA',
  'is low on memory': 'has hardly any memory left',
  'has high CPU usage': 'has had no free processor time for a while',
  'has high swap usage': 'has used up its swap, so everything on it gets slow',
  'has high IO delay': 'waits for its disks most of the time',
  'has repeated NIC hangs': 'has a network card that hangs again and again',
  'its temporary copy of a guest': 'the copy of a restore test',
  'was cancelled': 'was cancelled halfway',
  'is offline': 'is lost',
  'has a failed service': 'has a service that failed',
  'has Samba errors': 'has errors of Samba',
  'is disabled, so': 'is switched off, so',
  'are available on': 'wait on',
  'lost its quorum when': 'has lost its quorum: nothing can be changed, since',
}

type Said = {
  says: string
  detail?: string | undefined
  evidence?: readonly { label: string; value: string }[]
  outage?:
    | {
        checks: readonly string[]
        diagnoses: readonly {
          cause: string
          reason: string
          service?: { kind: string } | undefined
        }[]
      }
    | undefined
}

/** Before failed checks had a cause, their sentence had their results, or the state of their service. */
const beforeCauses = ({ evidence = [], outage }: Said): string[] => {
  const first = outage?.diagnoses[0]
  if (!first || outage.checks.length === 0) return []
  const { cause, reason, service } = first
  const results = evidence.slice(
    0,
    Math.max(
      0,
      evidence.findIndex(({ label }) => label === 'Cause'),
    ),
  )
  const said = [`is down: ${results.map(({ value }) => value).join('; ')}`]
  if (reason === 'no-link')
    return [...said, 'is down: the network card of its guest is disconnected']
  if (!service) return said
  const its = `is down. Its ${service.kind === 'unit' ? 'service' : 'container'}`
  if (cause === 'crashed')
    return [...said, `${its} ${service.kind === 'unit' ? 'has failed' : 'has exited with code'}`]
  return [...said, `${its} is ${cause === 'stopped' ? 'stopped' : 'running but not responding'}`]
}

/** Whether the sentence of a problem has these words, today or in its former wording. */
export const saysOrSaid = (problem: Said, words: string): boolean =>
  [problem.says, ...beforeCauses(problem)].some((says) => hasWords({ ...problem, says }, words))

const hasWords = ({ says, detail = '', evidence = [] }: Said, words: string): boolean => {
  const sentence = `${says} ${detail}`
  // A sensor had the name of the kernel, which the evidence keeps.
  const withSensor = sentence.replace(
    /(?<=^is too hot: ).*(?= at )/,
    () => evidence[0]?.label ?? '',
  )
  // The sentence of a failed check named the guest and the unit or container.
  const [, owner, guest] =
    /^(\S+) in (.+)$/.exec(evidence.find(({ label }) => label === 'Runs as')?.value ?? '') ?? []
  const withOwner = sentence.replace(
    /(?: \(.*\))?\. (?:Its|Their|The) (service|container) (?:\S+ )??(?=has |is )/,
    (_, noun) => `: in ${guest}, ${noun === 'container' ? 'the container ' : ''}${owner} `,
  )
  return (
    sentence.includes(words) ||
    withOwner.includes(words) ||
    Object.entries(FORMER)
      .reduce((text, [today, former]) => text.replace(today, former), withSensor)
      .includes(words)
  )
}
