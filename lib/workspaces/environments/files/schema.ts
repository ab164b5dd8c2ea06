/**
 * The settings of an environment file, with defaults and examples for error messages. Everything here
 * ends as an argument of Proxmox, a path or a program's argument, so the patterns are narrow.
 */

import { isIP } from 'node:net'
import * as z from 'zod'
import { isUserName } from '../../../base/address.ts'
import { AGENT_IDS } from '../../../base/agents.ts'
import { anyCase, inUnit } from '../../../base/input/fit.ts'
import { parseDuration } from '../../../base/input/values.ts'

const text = z.string({ error: 'expected text' }).min(1, 'must not be empty')
const flag = z.boolean({ error: 'expected true or false' })
const whole = (least: number, most: number, unit = '') =>
  z
    .number({ error: 'expected a number' })
    .int(`expected a whole number${unit && ` of ${unit}`}`)
    .min(least, `must be at least ${least} ${unit}`.trim())
    .max(most, `must be at most ${most} ${unit}`.trim())
const section = <T extends z.core.$ZodLooseShape>(settings: T) =>
  z.strictObject(settings, { error: 'expected settings below it, one a line' })
const listOf = <T extends z.ZodType>(item: T, what: string) =>
  z.array(item, { error: `expected a list of ${what}` })
const oneOf = <const T extends readonly string[]>(values: T) =>
  z.enum(values, { error: `expected ${values.join(', ').replace(/, ([^,]*)$/, ' or $1')}` })

const duration = text
  .refine((typed) => parseDuration(typed) !== undefined, 'not a duration with its unit')
  .meta({ example: '20m, 4h or 30d' })
const user = text.refine(isUserName, 'not a user name').meta({ example: 'dev' })
/** Names that become steps, tabs and host names. */
const LABEL = /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/
const label = anyCase(text.regex(LABEL, 'expected lowercase letters, digits and hyphens')).meta({
  example: 'web',
})
const variables = z
  .record(z.string().regex(/^[A-Za-z_][A-Za-z0-9_]*$/, 'not a name of a variable'), text, {
    error: 'expected variables, one a line',
  })
  .meta({ example: '{ REPO_URL: https://git.example/app.git }' })

const platform = section({
  type: oneOf(['lxc']).default('lxc'),
  /** `auto`: the node with the most free memory that has the template and the storage. */
  node: text.regex(/^[a-zA-Z0-9][a-zA-Z0-9-]{0,62}$/, 'not a node name').default('auto'),
  vmid: whole(100, 999_999_999).optional().meta({ example: '402' }),
  /** The beginning of its file name; the newest that matches is used. */
  template: text
    .regex(/^[a-zA-Z0-9][\w.+-]{0,100}$/, 'not the beginning of a template')
    .default('debian-13-standard'),
  /** `auto`: the storage for containers with the most free space. */
  storage: text.regex(/^[a-zA-Z][\w.-]{0,99}$/, 'not a storage name').default('auto'),
  /** GiB. */
  disk: inUnit('GiB', whole(1, 65_536, 'GiB')).default(8),
  cores: whole(1, 512).default(2),
  /** MiB. */
  memory: inUnit('MiB', whole(64, 16_777_216, 'MiB')).default(2048),
  /** MiB. */
  swap: inUnit('MiB', whole(0, 16_777_216, 'MiB')).default(512),
  unprivileged: flag.default(true),
  features: listOf(oneOf(['nesting', 'keyctl', 'fuse', 'mknod']), 'features')
    .default(['nesting'])
    .meta({ example: '[nesting]' }),
  tags: listOf(anyCase(text.regex(/^[a-z0-9_][a-z0-9_.+-]{0,100}$/, 'not a tag')), 'tags')
    .default([])
    .meta({ example: '[web]' }),
  onboot: flag.default(false),
})

const network = section({
  bridge: text.regex(/^[a-zA-Z][\w.-]{0,14}$/, 'not a bridge').default('vmbr0'),
  vlan: whole(1, 4094).optional().meta({ example: '30' }),
  ipv4: anyCase(
    text.refine(
      (typed) => ['dhcp', 'none'].includes(typed) || z.cidrv4().safeParse(typed).success,
      'expected dhcp, none, or an address with its network',
    ),
  )
    .default('dhcp')
    .meta({ example: '192.168.1.60/24' }),
  gateway: z
    .ipv4({ error: 'expected an IPv4 address' })
    .optional()
    .meta({ example: '192.168.1.1' }),
  ipv6: anyCase(
    text.refine(
      (typed) => ['none', 'auto', 'dhcp'].includes(typed) || z.cidrv6().safeParse(typed).success,
      'expected none, auto, dhcp, or an address with its network',
    ),
  )
    .default('none')
    .meta({ example: 'auto' }),
  dns: listOf(
    text.refine((typed) => isIP(typed) > 0, 'not an address'),
    'addresses',
  )
    .default([])
    .meta({ example: '[192.168.1.1]' }),
})

const access = section({
  user: user.default('dev'),
  /** Besides the key of Jarvis. */
  ssh_keys: listOf(
    text.regex(/^(ssh-|ecdsa-|sk-)[\w@.-]+ [A-Za-z0-9+/=]+( [^\n]*)?$/, 'not a public key'),
    'public keys',
  )
    .default([])
    .meta({ example: '["ssh-ed25519 AAAA… me@laptop"]' }),
  sudo: flag.default(true),
})

const commit = text.regex(/^[0-9a-f]{40}$/, 'expected a commit: 40 digits and letters a to f')

const helperScript = section({
  name: label.meta({ example: 'docker' }),
  ref: commit.meta({ example: '8386465a927ac72f518d1c54ce21fe3c2df03407' }),
  /** A commit of their library. Without it, the older library in `misc/` of `ref` is used. */
  core_ref: commit.optional().meta({ example: 'a495a118a08ffb9969114d0adf6ad8d4e022eac4' }),
  env: variables.default({}),
  /** Lines for its questions, in their order. */
  answers: listOf(
    z.string({ error: 'expected text' }).regex(/^(?!===).*$/, 'expected one line'),
    'answers',
  )
    .default([])
    .meta({ example: '["n", "n"]' }),
  timeout: duration.default('20m'),
})

const PACKAGE = /^[a-z0-9][a-z0-9+.-]*(:[a-z0-9]+)?([=/][\w.+~:-]+)?$/
const path = text
  .regex(/^\/[^\0\n\r]{1,1000}$/, 'expected a path that begins with /')
  .refine((typed) => !typed.split('/').includes('..'), 'must not contain ..')
  .meta({ example: '/etc/motd' })

const file = section({
  path,
  /** In files it may be `from` instead, a file in the folder `files`; resolving reads it. */
  content: z
    .string({ error: 'needs content, or from: with the name of a file' })
    .meta({ example: 'content: "Hello"' }),
  mode: text
    .regex(/^0?[0-7]{3}$/, 'not a mode')
    .default('0644')
    .meta({ example: '"0644"' }),
  owner: text.regex(/^[a-z_][a-z0-9_-]*(:[a-z_][a-z0-9_-]*)?$/, 'not an owner').default('root'),
  /** Replaces `${NAME}` in the content by the secret of that name. */
  secrets: flag.default(false),
})

const script = section({
  name: label.meta({ example: 'checkout' }),
  /** Run by `sh`. `${NAME}` is a variable of the shell here; secrets come in by `env`. */
  run: text.meta({ example: 'git clone "$REPO_URL" ~/app' }),
  user: user.default('root'),
  /** Skips the script if this path exists. */
  creates: text
    .regex(/^(~\/|\/)[^\0\n\r]*$/, 'expected a path that begins with / or ~/')
    .optional()
    .meta({ example: '~/app/.git' }),
  timeout: duration.default('10m'),
  env: variables.default({}),
})
const scripts = listOf(script, 'scripts')
  .default([])
  .meta({ example: 'a list like "- { name: hello, run: echo hello }"' })

const provision = section({
  packages: listOf(anyCase(text.regex(PACKAGE, 'not a package name')), 'packages')
    .default([])
    .meta({ example: '[git, curl]' }),
  files: listOf(file, 'files')
    .default([])
    .meta({ example: 'a list like "- { path: /etc/motd, content: Hello }"' }),
  scripts,
})

const service = section({
  name: label,
  port: whole(1, 65_535).meta({ example: '3000' }),
  /** Answers with a status below 400 when the service works. */
  health: text
    .regex(/^\/[^\s\\]*$/, 'expected a path that begins with /')
    .optional()
    .meta({ example: '/healthz' }),
  /** Who reaches it: nobody, the local network, people with a login, everybody. */
  expose: oneOf(['none', 'lan', 'login', 'public']).default('login'),
  websocket: flag.default(true),
})

const dollars = inUnit(
  'dollars',
  z
    .number({ error: 'expected US dollars' })
    .min(0.01, 'must be at least 0.01')
    .max(1000, 'must be at most 1000'),
)

const claude = section({
  /** By default Claude Code. */
  agent: oneOf(AGENT_IDS).optional().meta({ example: 'opencode' }),
  version: text
    .regex(/^\d+\.\d+\.\d+$/, 'not a version')
    .optional()
    .meta({ example: '"2.1.358"' }),
  auth: oneOf(['none', 'relay', 'env', 'login']).default('none'),
  /** The scope of the token with which runs use Jarvis' own MCP. */
  jarvis: oneOf(['none', 'view', 'operate']).default('none'),
  workdir: text.regex(/^(~|\/)[^\0\n\r]*$/, 'expected a path').default('~'),
  /** Without `bypassPermissions`: a container in the home network is no sandbox. */
  permission_mode: oneOf(['manual', 'plan', 'acceptEdits', 'dontAsk']).default('manual'),
  allowed_tools: listOf(text, 'tools').default([]).meta({ example: '[Read, "Bash(npm *)"]' }),
  /** US dollars for one run. */
  budget_usd: dollars.default(2),
  /** For all runs of a day; by default five budgets. */
  daily_usd: dollars.optional().meta({ example: '10' }),
  max_turns: whole(1, 1000).default(40),
  model: text
    .regex(/^[\w.:-]{1,100}$/, 'not a model')
    .optional()
    .meta({ example: 'sonnet' }),
  prompts: z
    .record(label, text, { error: 'expected prompts, one a line' })
    .default({})
    .meta({ example: '{ fix-tests: Run the tests and fix what fails. }' }),
  mcp: z
    .record(label, z.record(z.string(), z.unknown()), { error: 'expected servers, one a line' })
    .default({})
    .meta({ example: '{ docs: { type: http, url: https://docs.example/mcp } }' }),
  /** Added to the system prompt of each run. */
  instructions: text.optional().meta({ example: 'Commit on a branch.' }),
})

/** What is left after `extends`: all that a build needs. */
export const resolvedShape = z.strictObject(
  {
    description: z.string({ error: 'expected text' }).max(300, 'is too long').default(''),
    /** After this time it is stopped, or deleted if `at_end` says so. */
    lifetime: duration.optional(),
    /** Stops it after this time without a terminal, a run or traffic. */
    idle_stop: duration.optional(),
    at_end: oneOf(['stop', 'delete']).default('stop'),
    platform: platform.prefault({}),
    network: network.prefault({}),
    access: access.prefault({}),
    helper_script: helperScript
      .optional()
      .meta({ example: '{ name: docker, ref: 8386465a927ac72f518d1c54ce21fe3c2df03407 }' }),
    provision: provision.prefault({}),
    /** Run after every start. */
    on_start: scripts,
    services: listOf(service, 'services')
      .default([])
      .meta({ example: 'a list like "- { name: web, port: 3000 }"' }),
    claude: claude.optional().meta({ example: '{ auth: env }' }),
  },
  { error: 'expected settings, one a line' },
)

/** It becomes the name of the environment and of its container. */
export const isFileName = (name: string): boolean => LABEL.test(name)

const fileName = label.meta({ example: 'base' })

/** All that a file can say. */
export const documentShape = resolvedShape.extend({
  /** The version of this format, for later changes. */
  schema: z.literal(1, { error: 'expected 1' }).optional().meta({ example: '1' }),
  /** Only others extend it; no environment is made of it. */
  abstract: flag.optional().meta({ example: 'true' }),
  /** Merged from left to right, this file last. */
  extends: z
    .union([fileName, z.array(fileName).max(8)], {
      error: 'expected the name of a file, or a list of up to 8',
    })
    .optional()
    .meta({ example: 'base' }),
  provision: provision.extend({
    files: listOf(
      file.extend({
        content: file.shape.content.optional(),
        from: text
          .regex(/^[\w-][\w.-]{0,100}$/, 'expected the name of a file in the folder files')
          .optional()
          .meta({ example: 'motd.txt' }),
      }),
      'files',
    ),
  }),
})

/** The settings with the names that they have in the file; absent ones have their defaults. */
export type EnvironmentSettings = z.infer<typeof resolvedShape>

/** An environment as it would be built: its file merged with everything that it extends. */
export type ResolvedEnvironment = EnvironmentSettings & {
  /** The name of its file, of the environment and of the container. */
  name: string
  /** The file that it was built from, which may have another name. */
  file?: string
  /** The files that it is made of, nearest first, without itself. */
  parents: readonly string[]
  /**
   * No file says this: it follows from the services. In stored settings it is what the container really has, so those of
   * earlier releases lack it. If it is empty, the container has had rules, and they are removed.
   */
  closed_ports?: ClosedPorts | undefined
}

/** Who may still connect, by port. */
export type ClosedPorts = Readonly<Record<string, 'login' | 'lan'>>

export type EnvironmentScript = EnvironmentSettings['on_start'][number]
export type ProvisionedFile = EnvironmentSettings['provision']['files'][number]
export type HelperScript = z.infer<typeof helperScript>
export type EnvironmentService = EnvironmentSettings['services'][number]
