/** What a line of a log can prove about a service, with the words and the consequences of each flaw. Pure. */

type Meaning = {
  /** Most of these are the texts of the C library and of runtimes, which every application passes on. */
  pattern?: RegExp
  /** Whole sentences, with and without a `{subject}`. */
  says: readonly [named: string, unnamed: string]
  advice: string
  /** Whether a backup is the next step after a failed start, or only the second choice. */
  backup?: 'next' | 'second'
  /** A service that works logs this too, as for a request of a missing page. */
  isCommon?: true
  /** The fault lies in another service. */
  isOfNeed?: true
  /** No failure of another service can bring it about. */
  isOwn?: true
}

/** The first flaw that fits counts: a port may be taken while a configuration is loaded. */
const meanings = {
  'port-taken': {
    pattern:
      /address (?:already )?in use|EADDRINUSE|port(?: \d+)? (?:is )?(?:already )?(?:in use|allocated)/i,
    says: ['Its port {subject} is taken by {holder}.', 'Its port is taken by another program.'],
    advice: 'Stop the program that holds the port, or give one of the two another port.',
  },
  'no-slots': {
    pattern:
      /too many (?:connections|clients)|max(?:imum)? number of clients|connection slots|max_user_connections/i,
    says: ['', ''],
    advice: '',
    isOfNeed: true,
  },
  'no-connection': {
    pattern:
      /connection refused|ECONNREFUSED|no such host|no route to host|connect\(\) (?:to \S+ )?failed|(?:could not|can't|cannot|unable to|failed to) connect|upstream timed out|dial (?:tcp|unix)/i,
    says: ['', ''],
    advice: '',
    isOfNeed: true,
  },
  'login-refused': {
    pattern: /access denied for user|password authentication failed|WRONGPASS|NOAUTH/i,
    says: ['A database refuses its login.', 'A database refuses its login.'],
    advice: 'Compare the user and password in its configuration with those in the database.',
  },
  denied: {
    pattern:
      /permission denied|EACCES|(?:invalid|wrong) (?:permissions|owner)|not writ[e]?able|readonly database|access to the path .* is denied|(?:errno|errcode|error number):? 13\b/i,
    says: ['It has no permission to use {subject}.', 'It lacks a permission.'],
    advice: 'Correct the owner or the mode.',
    isCommon: true,
    backup: 'second',
  },
  'stale-lock': {
    pattern:
      /(?:lock|pid) ?-?file.* (?:exists|is empty|stale)|stale (?:lock|pid)|bogus data in lock|already running.*\.(?:pid|lock)|\.(?:pid|lock)\b.*(?:exists|already running)/i,
    says: [
      'The lock file {subject} keeps it from starting.',
      'A lock file keeps it from starting.',
    ],
    advice: 'If no other copy of the program runs, delete the lock file.',
  },
  'missing-program': {
    pattern:
      /locate executable|step EXEC.*no such file|no module named|cannot find (?:module|package)|command not found|: not found$|executable file not found|loading shared libraries|bad interpreter|must install or update|exec format error|can't locate \S+ in @INC/i,
    says: [
      'It needs {subject}, which is missing or cannot run.',
      'A program that it needs is missing.',
    ],
    advice: 'Install the missing part again.',
    isOwn: true,
    backup: 'second',
  },
  'damaged-data': {
    pattern:
      /corrupt|image is malformed|not a database|short read|checksum (?:mismatch|error|fail)|(?:bad|wrong|invalid|incorrect|unrecogni[sz]ed) (?:magic|signature|checksum|file format|database)|valid checkpoint|unexpected EOF reading/i,
    says: ['Its data in {subject} seems to be damaged.', 'Its data seems to be damaged.'],
    advice: 'Keep a copy of the damaged data before you repair or restore it.',
    backup: 'next',
    isOwn: true,
  },
  'missing-file': {
    pattern:
      /no such file|ENOENT|FileNotFound|bind source path does not exist|(?:unable to|cannot|can't|could not|failed to) open \S*(?: file)? ?["'`]?\//i,
    says: ['It cannot open {subject}.', 'A file or folder that it needs is missing.'],
    advice: 'Put back what is missing, or correct its path in the configuration.',
    isCommon: true,
    backup: 'second',
  },
  'bad-config': {
    pattern:
      /syntax ?error|pars(?:e|ing) ?error|(?:error|failed|unable|cannot|could not).{0,20}\b(?:pars|(?:load|read)\w* (?:the )?(?:config|setting))|(?:unknown|unrecogni[sz]ed|invalid|bad) (?:\w+ )?(?:variable|option|directive|keyword|flag|parameter|setting|config|entry|command)|config(?:uration)?(?: file)? error|option \S+ is required|yaml: line|PHP Fatal error|\. Refusing\.$| in \/etc\/\S+:\d+|\.(?:conf|cfg|ya?ml|toml|ini):\d+|line \d+ of \/etc/i,
    says: ['It reports an error in {subject}.', 'It reports an error in its configuration.'],
    advice: 'It will not work until the error is corrected.',
    backup: 'second',
  },
  // The service has ended with a new error of no known kind. Its line says all that is known.
  other: { says: ['', ''], advice: 'It will not work until that error is gone.', backup: 'second' },
} satisfies Record<string, Meaning>

export type FlawKind = keyof typeof meanings

/** `subject` is a file, a module, a port or an address, and `holder` the service that has taken a port. */
export type Flaw = { kind: FlawKind; subject?: string | undefined; holder?: string | undefined }

export const meaningOfFlaw = ({ kind }: Flaw): Meaning => meanings[kind]

export const classifyLine = (text: string): FlawKind | undefined =>
  (Object.keys(meanings) as FlawKind[]).find((kind) => meaningOfFlaw({ kind }).pattern?.test(text))

export const describeFlaw = ({ kind, subject, holder = 'another program' }: Flaw): string => {
  const [named, unnamed] = meanings[kind].says
  return subject ? named.replace('{subject}', subject).replace('{holder}', holder) : unnamed
}

/** A boot creates or mounts these folders anew. */
export const mayEndWithBoot = ({ kind, subject = '' }: Flaw): boolean =>
  kind === 'missing-file' && /^\/(?:run|var\/run|tmp|mnt|media|dev)\//.test(subject)
