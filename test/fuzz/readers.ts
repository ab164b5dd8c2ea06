/** The readers that a request, a guest or another server can reach, with good texts to start from. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { Hono } from 'hono'
import { createCommands } from '../../lib/assistant/chat/commands.ts'
import { excerptOf } from '../../lib/assistant/chat/excerpt.ts'
import { createIntents } from '../../lib/assistant/chat/intents.ts'
import { parseArguments } from '../../lib/assistant/llm/arguments.ts'
import { readJsonCalls, readMarkedCalls } from '../../lib/assistant/llm/completions/notations.ts'
import { readOwnRunbook } from '../../lib/assistant/runbooks/own-runbooks.ts'
import { parseFingerprint, parseMac, parseNetwork, parsePlace } from '../../lib/base/address.ts'
import { parseCalendarEvent } from '../../lib/base/calendar-event.ts'
import { explain } from '../../lib/base/failures/decisive-lines.ts'
import { backupResultsIn, reasonIn } from '../../lib/base/failures/reasons.ts'
import { tidyPem } from '../../lib/base/input/text.ts'
import * as values from '../../lib/base/input/values.ts'
import { limits } from '../../lib/base/limits.ts'
import { lineDiff } from '../../lib/base/line-diff.ts'
import { valueWithoutSecrets, withoutSecrets } from '../../lib/base/mask/mask.ts'
import { disarmed, harmless } from '../../lib/base/sanitize.ts'
import { parseDpkg } from '../../lib/cluster/changes/dpkg-log.ts'
import { checksOf } from '../../lib/cluster/checks/kuma/import.ts'
import { readMonitors } from '../../lib/cluster/checks/kuma/read.ts'
import { faultIn } from '../../lib/cluster/checks/run/content.ts'
import type { Response } from '../../lib/cluster/checks/run/exchange.ts'
import type { Check } from '../../lib/cluster/checks/types.ts'
import { hintIn } from '../../lib/cluster/hints/journal-lines.ts'
import { parseReply } from '../../lib/cluster/inside/agent.ts'
import { parseAgentLook } from '../../lib/cluster/inside/agent-look.ts'
import { parseLook } from '../../lib/cluster/inside/parse.ts'
import { END } from '../../lib/cluster/probes/command.ts'
import { parseSensors } from '../../lib/cluster/probes/parse-sensors.ts'
import { sharedCommands } from '../../lib/cluster/probes/topics.ts'
import { agentRunIn } from '../../lib/cluster/proxmox/enter-guest.ts'
import { ownProbes } from '../../lib/incidents/problems/registry.ts'
import { parseRestarts } from '../../lib/jobs/judge/unit-restarts.ts'
import { parseDockerUse } from '../../lib/jobs/space/offer-images.ts'
import { parseParts } from '../../lib/jobs/space/parts.ts'
import { causeIn } from '../../lib/jobs/steps/detached.ts'
import { parseAdvisories } from '../../lib/jobs/updates/application/advisories.ts'
import { parseUpdater } from '../../lib/jobs/updates/application/updater.ts'
import { parseInventory } from '../../lib/jobs/updates/images/inventory.ts'
import { type Members, parseProject } from '../../lib/jobs/updates/images/projects.ts'
import { partsOf } from '../../lib/jobs/updates/images/registry.ts'
import { parseSurvey } from '../../lib/jobs/updates/leftovers.ts'
import { parseLifetime } from '../../lib/safety/accounts/parse-expiry.ts'
import { rules } from '../../lib/safety/commands/allow-list.ts'
import { createCommandPolicy } from '../../lib/safety/commands/command-policy.ts'
import { parseContainer } from '../../lib/tools/containers/engine.ts'
import { readDiff } from '../../lib/workspaces/agents/diff.ts'
import { readEvents } from '../../lib/workspaces/agents/protocol.ts'
import { readSource } from '../../lib/workspaces/environments/files/resolve.ts'
import { parseScan } from '../../lib/workspaces/projects/scan/parse.ts'
import type { ScanTarget } from '../../lib/workspaces/projects/scan/targets.ts'
import { parseFrame } from '../../lib/workspaces/terminals/protocol.ts'
import type { Ctx } from '../../routes/http/respond.ts'
import { readBody } from '../../routes/http/validate.ts'
import { inertMarkdown, markdown } from '../../views/components/markdown.ts'
import { household } from '../lib/assistant/chat/scenes.ts'

export type Reader = {
  read(text: string): unknown
  samples: string[]
  /** The most characters that the product gives it. */
  length: number
  /** Texts that have ended or blocked the process. Each run begins with them. */
  known?: string[]
}

/** The limits of lib/cluster/ssh/ssh.ts and lib/jobs/steps/detached.ts. */
const OUTPUT = 256 * 1024
const LONG_OUTPUT = 1024 * 1024

const fileAt = (path: string): string =>
  readFileSync(join(import.meta.dirname, '../..', path), 'utf8')
const filesIn = (folder: string): string[] =>
  readdirSync(join(import.meta.dirname, '../..', folder))
    .filter((name) => !name.endsWith('.md'))
    .map((name) => fileAt(`${folder}/${name}`))
const recorded = (...folders: string[]): string[] =>
  folders.flatMap((folder) => filesIn(`test/recordings/${folder}`))

/** One reader's refusal must not spare the others. */
const each =
  (...reads: Reader['read'][]): Reader['read'] =>
  (text) => {
    for (const read of reads)
      try {
        read(text)
      } catch (error) {
        if (error instanceof RangeError) throw error
      }
  }

const bodies = new Hono()
  .post('/', async (c) => {
    const body = await readBody(c as Ctx)
    // The audit log walks the arguments of a request like this.
    valueWithoutSecrets(body, (text) => text)
    return c.body(null)
  })
  .onError((error) => {
    throw error
  })
const postAs =
  (type: string): Reader['read'] =>
  (body) =>
    bodies.request('/', { method: 'POST', body, headers: { 'content-type': type } })
const PART = '--b\r\nContent-Disposition: form-data; name="a"\r\n\r\nx\r\n'

const query = (json: string, page: string): unknown => {
  const response = { headers: {}, body: Readable.from([Buffer.from(page)]) }
  return faultIn(response as Response, { json } as Check)
}
const PAGE = `{"status":"ok","disks":[{"free":1}],"name":"${'a'.repeat(60)}!"}`

const policy = createCommandPolicy()
const intents = createIntents()
const commands = createCommands({ panelText: () => '' })
const world = household()
const scanned = { host: { id: 'node/pve' }, backupOf: () => undefined } as unknown as ScanTarget
const members = [{ project: 'a', name: 'a', labels: {} }] as unknown as Members
const DEEP_YAML = ['- ', '? ', '[', '{a: ', '- ? ', '[a: '].map((level) => `${level.repeat(3000)}x`)

export const readers: Record<string, Reader> = {
  environment: {
    read: readSource,
    samples: filesIn('lib/workspaces/environments/files/shipped'),
    length: limits.file.most,
    known: [...DEEP_YAML, ...DEEP_YAML],
  },
  runbook: {
    read: (text) => readOwnRunbook('own', text),
    samples: [
      'title: A\nproblem: service.failed\nsteps:\n  - &a {tool: service_start, args: {a: 1}}\n  - *a\n',
    ],
    length: limits.file.most,
  },
  body: {
    read: postAs('application/json'),
    samples: ['{"text":"a","args":{"list":[1,{},[],"b"]}}', 'text=a+b&list=1&list=%32'],
    length: limits.question.most,
    known: [`{"a":${'['.repeat(1e5)}${']'.repeat(1e5)}}`, `{"a":[${'{},'.repeat(6e6)}1]}`],
  },
  multipart: {
    read: postAs('multipart/form-data; boundary=b'),
    samples: [`${PART}--b--\r\n`],
    length: limits.question.most,
  },
  kuma: {
    read: async (text) => checksOf(await readMonitors(Buffer.from(text)), []),
    samples: recorded('uptime-kuma'),
    length: limits.question.most,
  },
  command: {
    read: policy.judge,
    samples: rules.flatMap(({ match }) => match.slice(0, 1)),
    length: 4096,
  },
  script: {
    read: policy.judge,
    samples: [
      `a=x; a=$a$a; echo {a,b} "\${a:-b}" $(echo $a) | sudo env sh -c "eval $a $a"`,
      "pkill '(.*)*x'; xargs timeout 1 nice rm -r /tmp/*; if a; then f() { ((1+1)); }; fi",
      "awk '{ if (($1) > 1) print -$2 }' /etc/hosts | sed -E 's/(a|b)+/c/' | jq '.a[] | {b}'",
    ],
    length: 4096,
    known: [
      `echo ${'{a,b}'.repeat(40)}`,
      'find -exec '.repeat(360),
      `a="${'rm '.repeat(600)}"; sudo ${'$a '.repeat(33)}`,
      `a=xx; ${'a=$a$a; '.repeat(40)}$a`,
      `pkill '${'(.*)*'.repeat(11)}%'`,
    ],
  },
  query: {
    read: (text) => query(text, PAGE),
    samples: ['status = "ok" and $sum(disks[free > 0].free) > -1', '$contains(name, /^(a+)b/)'],
    length: 1000,
    known: [
      '$contains(name, /^(a+)+$/)',
      `($a := name; ${'$a := $a & $a; '.repeat(22)}$length($a))`,
    ],
  },
  page: {
    read: (text) => query('$contains($string($), /"\\w+":"ok"/) and **.free > 0', text),
    samples: [PAGE],
    length: LONG_OUTPUT - 1,
  },
  markdown: {
    read: each(markdown, inertMarkdown),
    samples: ['# A\n> - *b* **c** [d](https://e.example) `f`\n\n| a | b |\n|---|---|\n| 1 | 2 |\n'],
    length: OUTPUT,
  },
  message: {
    read: each(
      (text) => commands.run(text),
      (text) => intents.order(text, world),
      (text) => intents.answer(text, world),
      (text) => intents.suggest(text, world),
      (text) => intents.asksForNoChange(text, world),
      excerptOf,
    ),
    samples: [
      'please roll back 302 to snapshot before in 5 minutes.',
      'is it safe to restart pve? what happened 2 hours ago',
      'create an environment called web from base',
      'remember that the nas is slow',
      'mail me a summary',
      '/guests running',
    ],
    length: LONG_OUTPUT,
    known: [`${'?'.repeat(3e5)}x`, `send a summary${' '.repeat(3e5)}x`],
  },
  value: {
    read: each(
      values.parseBoolean,
      values.parseNumber,
      values.parseDuration,
      values.parseSize,
      values.parseTimeRange,
      values.parseMailAddress,
      values.whyUnclear,
      parseLifetime,
      parsePlace,
      parseNetwork,
      parseMac,
      parseFingerprint,
      tidyPem,
    ),
    samples: ['1 h 30 min', '1,5 GiB', '22:00 - 7 am', 'A <a@b.example>', 'https://[::1]:8006/a'],
    length: limits.file.most,
  },
  calendar: {
    read: (text) => parseCalendarEvent(text)?.(0, 'Europe/Berlin'),
    samples: ['mon..fri,sun *-1..12/2-30,31 2,22:0/15:00', '2199-2-29 1:00 UTC'],
    length: 4096,
  },
  log: {
    read: each(withoutSecrets, disarmed, harmless, causeIn, (text) => {
      const lines = text.split('\n')
      return [explain(lines), reasonIn(lines), backupResultsIn(lines), lines.map(hintIn)]
    }),
    samples: [
      ...recorded('tasks', 'journalctl'),
      'mysql -u a --password=b; curl -u a:b -H "Authorization: Basic YQ==" https://a:b@c/?token=d\n',
      '{"api_key": "a"} <secret>b</secret> \u001b[1m\n-----BEGIN PRIVATE KEY-----\nYQ==\n',
    ],
    length: OUTPUT,
  },
  look: { read: (text) => parseLook(text, 0), samples: recorded('inside'), length: OUTPUT },
  agent: {
    read: each(agentRunIn, (stdout) => parseAgentLook(parseReply({ code: 0, stdout }).value, 0)),
    samples: [
      '{"exited":1,"out-data":"a"}',
      '{"return":[{"mountpoint":"/a","type":"xfs","used-bytes":1,"total-bytes":2}]}',
    ],
    length: OUTPUT,
  },
  packages: {
    read: each(parseSurvey, causeIn, parseRestarts, (text) => parseDpkg(text, 0)),
    samples: [
      ...recorded('apt', 'units'),
      'architecture amd64\nInst a [1] (2 Debian:13/stable [amd64])\na/stable 2 amd64 [upgradable from: 1]\nbroken https://a b 404\n',
      '2026-01-01 10:00:00 upgrade a:amd64 1 2\n2026-01-01 10:00:00 = 1767261600\n',
    ],
    length: LONG_OUTPUT,
  },
  advisories: {
    read: (text) => parseAdvisories(text, '1.0', []),
    samples: ['answer [{"pr_number":1,"summary":"a","pre_update_steps":["b"]}]\nseen 2\n'],
    length: OUTPUT,
  },
  updater: {
    read: (text) => parseUpdater('https://example.org/a.sh', text),
    samples: [`APP="A"\nvar_cpu="\${var_cpu:-1}"\nif check_for_gh_release "a" "b/c"; then\n`],
    length: OUTPUT,
  },
  docker: {
    read: each(parseInventory, parseContainer, partsOf),
    samples: [...recorded('docker'), 'registry.example:5000/a/b:1.2'],
    length: OUTPUT,
    known: ['.'.repeat(OUTPUT)],
  },
  space: {
    read: each(parseDockerUse, (text) => parseParts(text, '/', 1024)),
    samples: ['{"Images":[],"BuildCache":[]}', '9\t1767261600\t./a/b\n12\t./a\n20\t.\n'],
    length: 2 * LONG_OUTPUT,
    known: ['9\t./a\n'.repeat(150_000)],
  },
  compose: {
    read: (text) => parseProject(members, '', `${text}\nend read\n`),
    samples: [
      'config {"services": {"a": {\nconfig "image": "a:1",\nconfig }}}\nedited 1\nhash a b',
    ],
    length: LONG_OUTPUT,
    known: [`config {"services":{}}\n${'edited 1\n'.repeat(115_000)}`],
  },
  probes: {
    read: each(
      parseSensors,
      ...[...sharedCommands, ...ownProbes].map(
        (one) => (text: string) => one.parse(`${text}\n${END}`),
      ),
    ),
    samples: recorded(
      'mdstat',
      'samba',
      'smartctl',
      'sensors',
      'ethtool',
      'proc',
      'nfs',
      'chronyc',
      'du',
    ).map((text) => text.replace(END, '')),
    length: OUTPUT,
  },
  scan: {
    read: (text) => parseScan(text, scanned),
    samples: ['project path=/srv/a&git=1&remote=https://a.example/b.git\nend files=1\n'],
    length: LONG_OUTPUT,
  },
  model: {
    read: each(readJsonCalls, readMarkedCalls, readEvents, (text) => parseArguments(text, {})),
    samples: [
      '```json\n{"name":"a","arguments":{"b":1}}\n```',
      '<tool_call>\n<function=a>\n<parameter=b>\n1\n</parameter>\n</function>\n</tool_call>',
      '{"type":"assistant","message":{"content":[{"type":"tool_use","name":"Bash","input":{"a":[]}}]}}',
    ],
    length: OUTPUT,
    known: [`\`\`\`${' '.repeat(20_000)}x`],
  },
  diff: {
    read: each(readDiff, (text) => lineDiff(text, text.replaceAll('a', 'b'))),
    samples: ['diff --git a/a b/a\n--- a/a\n+++ b/a\n@@ -1,2 +1,2 @@ a\n-a\n+b\n'],
    length: limits.file.most,
  },
  terminal: {
    read: (text) => parseFrame(Buffer.from(text)),
    samples: [...'\x00\x01\x02\x03\x04'].map((type) => `${type}{"do":"find","name":"a"}`),
    length: 1999,
  },
}
