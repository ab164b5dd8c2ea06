/** Runs the examples of README.md and docs/ as they are written, against a server in demo mode. */
import { spawn } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commands } from '../cli/commands.ts'
import { type Child, follow, launch, root, run, type Told } from './cli/driver.ts'
import { untilPolled } from './cli/servers.ts'
import { alice } from './support/cast.ts'
import { examplesIn } from './support/examples.ts'

const LIMIT_MS = 120_000

/** Examples that cannot run here, with the reason. Each pattern must match an example. */
const elsewhere: [RegExp, string][] = [
  [/^npm ci/, 'installs the packages that this test uses'],
  [/^npm start$/, 'is `./jarvis serve`, which this test runs'],
  [/^npm run bench/, 'measures for minutes'],
  [/^(podman|sudo|ssh-keygen) /, 'needs a container engine or root'],
  [
    /jarvis (service|update) |^npm (pack|install -g) /,
    'changes this machine; test/package.test.ts runs it',
  ],
  [/^npm run test:real -- live/, 'needs a real Proxmox node; drill-live.test.ts prints the list'],
  [/^iptables /, 'changes the firewall of this machine; bridges-real.test.ts runs the fix'],
  [/^llama-server /, 'needs a language model'],
  [/^journalctl /, 'needs the installed service'],
  [/^claude mcp /, 'needs Claude Code; test/lib/assistant/mcp connects other clients'],
  [/^(\.\/)?jarvis setup$/, 'asks questions; test/cli/setup-terminal.test.ts answers them'],
  [/^jarvis setup --(remove-)?site /, 'needs two clusters; test/cli/setup-sites.test.ts has them'],
  [/user lost-factor/, 'needs a second factor; test/cli/lost-factor.test.ts has one'],
  [/--accept-host-key/, 'needs a real SSH host; test/cli/doctor-ssh.test.ts has one'],
]

/** They ask for a password on a terminal. Their further answers follow it. */
const typed: [RegExp, string[]][] = [
  [/^(\.\/)?jarvis approvals approve /, ['yes']],
  [/^(\.\/)?jarvis approvals deny /, []],
  [/^(\.\/)?jarvis resume$/, []],
  [/^(\.\/)?jarvis secret set /, []],
]

/** They run until somebody ends them; the first output shows that they work. */
const endless = /^curl -N |^(\.\/)?jarvis (lab|serve)\b/
/** They need a data folder of their own. */
const isServer = /^(\.\/)?jarvis (lab|serve)\b/

/** Exit code 1 is an answer here: something is wrong in the cluster, or waits for a person. */
const reports = /^(\.\/)?jarvis (status|doctor|approvals|wake status|tool .* --dry-run)$/

/** Runs after the server has stopped. */
const offline = /^(\.\/)?jarvis restore /

const pages = [
  'README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`)
    .sort(),
]
const textOf = (page: string) => readFileSync(join(root, page), 'utf8')

type Started = {
  folder: string
  env: Record<string, string>
  server: Child
  url: string
  /** The ID of the conversation that an example has started last. */
  conversation?: string | undefined
}
const docs = suite<Started>('examples of the documentation')

docs.before(async (t) => {
  t.folder = mkdtempSync(join(tmpdir(), 'jarvis-docs-'))
  t.env = {
    PATH: `${root}:${process.env.PATH}`,
    HOME: t.folder,
    JARVIS_DATA: join(t.folder, 'data'),
    JARVIS_LAB: '1',
    JARVIS_HOST: '127.0.0.1',
    JARVIS_PORT: '0',
  }
  // curl reports an answer from 400 on by its exit code.
  writeFileSync(join(t.folder, '.curlrc'), 'fail\nsilent\nshow-error\n')
  await run(['user', 'add', alice.name], { env: t.env, piped: alice.password })
  t.server = launch(['serve'], t.env)
  t.url = await t.server.said(/ready[^:]*: (http:\S+)/)
  await untilPolled(t.env)
  const { out } = await run(['token', 'create', '--name', 'mcp', '--scope', 'operate'], {
    env: t.env,
  })
  t.env.JARVIS_TOKEN = out
})
docs.after(async (t) => {
  t.server.process.kill('SIGTERM')
  await t.server.ended
  rmSync(t.folder, { recursive: true, force: true })
})

/** Requests an action that needs an approval; returns the ID of the request. */
const requestApproval = async (env: Started['env'], vmid: number): Promise<string> => {
  const { out } = await run(['tool', 'guest_stop', `--vmid=${vmid}`], { env })
  const id = /\/approvals\/(\d+)/.exec(out)?.[1]
  assert.ok(id, `no approval for guest ${vmid}: ${out}`)
  return id
}

/** Replaces the words in capitals by values that exist in demo mode. */
const filled = async (command: string, t: Started): Promise<string> => {
  const id = async () => {
    if (!command.includes('approvals ')) return t.conversation ?? 'none'
    return requestApproval(t.env, command.includes(' deny ') ? 300 : 302)
  }
  return command
    .replace('http://localhost:4000', t.url)
    .replace(/\bNODE\b/, 'agent1')
    .replace(/\bFILE\b/, 'copy.db')
    .replace(/\bNAME\b/, 'example')
    .replace(/\bID\b/, /\bID\b/.test(command) ? await id() : '')
}

const inShell = async (command: string, cwd: string, env: Started['env']): Promise<Told> => {
  const shell = spawn('sh', ['-c', command], {
    cwd,
    env,
    detached: true,
    timeout: LIMIT_MS,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const child = follow(shell)
  if (endless.test(command)) {
    const told = await child.said(/\S/)
    process.kill(-shell.pid!, 'SIGTERM')
    await child.ended
    return { code: 0, out: told, err: '' }
  }
  const { code } = await child.ended
  return { code: code ?? -1, out: child.out(), err: child.err() }
}

const runExample = async (example: string, cwd: string, t: Started): Promise<Told> => {
  const command = await filled(example, t)
  const answers = typed.find(([pattern]) => pattern.test(example))?.[1]
  return answers
    ? run(command.split(' ').slice(1), { env: t.env, answers: [alice.password, ...answers] })
    : inShell(command, cwd, isServer.test(example) ? { ...t.env, JARVIS_DATA: cwd } : t.env)
}

const check = (example: string, { code, out, err }: Told) => {
  const isReport = code === 1 && reports.test(example) && out !== '' && err === ''
  assert.ok(code === 0 || isReport, `${example}\nexit code ${code}\n${out}\n${err}`)
}

const folderOf = (page: string, { folder }: Started) => join(folder, page.replaceAll('/', '-'))
const isElsewhere = (example: string) => elsewhere.some(([pattern]) => pattern.test(example))
/** Several pages show the same command. Only one that makes or needs a file of its page runs again. */
const seen = new Set<string>()
const isNew = (example: string): boolean => {
  const isKnown = seen.has(example) && !/token|FILE/.test(example)
  seen.add(example)
  return !isKnown
}
const later: { page: string; example: string }[] = []

for (const page of pages) {
  const examples = examplesIn(textOf(page)).filter(
    (example) => !isElsewhere(example) && isNew(example),
  )
  for (const example of examples) if (offline.test(example)) later.push({ page, example })
  const now = examples.filter((example) => !offline.test(example))
  if (now.length === 0) continue
  docs(page, async (t) => {
    // The folder looks like the checkout, so that `./jarvis` works too, and keeps the files that the page creates.
    const cwd = folderOf(page, t)
    mkdirSync(cwd)
    symlinkSync(join(root, 'jarvis'), join(cwd, 'jarvis'))
    for (const example of now) {
      const told = await runExample(example, cwd, t)
      check(example, told)
      t.conversation = /^\/chat\/(\d+)$/m.exec(told.out)?.[1] ?? t.conversation
    }
  })
}

docs('backups made by the examples can be restored', async (t) => {
  t.server.process.kill('SIGTERM')
  await t.server.ended
  assert.ok(later.length > 0)
  for (const { page, example } of later)
    check(example, await runExample(example, folderOf(page, t), t))
})

docs.run()

const pagesTest = suite('pages of the documentation')

pagesTest('every reason for an example that does not run is still needed', () => {
  const all = pages.flatMap((page) => examplesIn(textOf(page)))
  for (const [pattern] of [...elsewhere, ...typed])
    assert.ok(
      all.some((example) => pattern.test(example)),
      `${pattern} matches no example`,
    )
})

const anchorsIn = (page: string): string[] =>
  [...textOf(page).matchAll(/^#+ (.+)/gm)].map(([, title]) =>
    title
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )

pagesTest('commands, links and paths exist', () => {
  for (const page of [...pages, 'CHANGELOG.md']) {
    const text = textOf(page)
    for (const [, command] of text.matchAll(/`(?:\.\/)?jarvis ([a-z]+)/g))
      assert.ok(command! in commands, `${page}: there is no command ${command}`)
    for (const [, link, anchor] of text.matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g)) {
      const target = link ? join(dirname(page), link) : page
      assert.ok(existsSync(join(root, target)), `${page}: ${link} is missing`)
      if (anchor)
        assert.ok(anchorsIn(target).includes(anchor), `${page}: ${link}#${anchor} is missing`)
    }
    for (const [, path] of text.matchAll(
      /`((?:lib|routes|views|static|cli|lab|test|bench|docs)\/[\w./-]*)`/g,
    ))
      assert.ok(existsSync(join(root, path!)), `${page}: ${path} is missing`)
  }
})

pagesTest('the pages of the package link only to files that it ships', () => {
  const { files }: { files: string[] } = JSON.parse(textOf('package.json'))
  // npm packs these three whatever `files` says.
  const shipped = [...files, 'README.md', 'LICENSE', 'package.json']
  const isShipped = (path: string): boolean =>
    shipped.some((one) => path === one || path.startsWith(`${one}/`))
  const dead = [...pages, ...files.filter((file) => file.endsWith('.md'))].flatMap((page) =>
    [...textOf(page).matchAll(/(?:\]\(|src=")(?!https?:)([^)#"]+)/g)]
      .filter(([, link]) => !isShipped(join(dirname(page), link!)))
      .map(([, link]) => `${page}: ${link}`),
  )
  assert.equal(dead, [])
})

const wordsIn = (page: string): number =>
  textOf(page)
    .split(/\s+/)
    .filter((word) => /\w/.test(word)).length

pagesTest('the README has at most 700 words', () => {
  assert.ok(wordsIn('README.md') <= 700)
})

pagesTest.run()
