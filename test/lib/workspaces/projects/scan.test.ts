/** The scan script on real files and repositories. */
import { execSync } from 'node:child_process'
import { chmodSync, readdirSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { defaults } from '../../../../lib/base/config/schema.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import type { Ssh } from '../../../../lib/cluster/ssh/ssh.ts'
import { parseRemote } from '../../../../lib/workspaces/projects/scan/remote.ts'
import { scanHost } from '../../../../lib/workspaces/projects/scan/scan.ts'
import type { ScanSettings } from '../../../../lib/workspaces/projects/scan/script.ts'
import { createProjectStore } from '../../../../lib/workspaces/projects/store.ts'
import type { ProjectHost } from '../../../../lib/workspaces/projects/types.ts'
import { warningsOf } from '../../../../views/projects/labels.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { createLocalShell } from '../../../support/local-shell.ts'

const pve: ProjectHost = { id: 'node/pve', kind: 'node', name: 'pve' }
const agent: ProjectHost = { id: 'node/agent', kind: 'node', name: 'agent' }
const adguard: ProjectHost = { id: 'guest/302', kind: 'container', name: 'adguard', vmid: 302 }

const HELPERS = `set -e
commit() { git add -A; git -c user.name=Alice -c user.email=a@example.com commit -qm work; }
repo() { git init -qb main --template= "$1"; cd "$1"; echo 1 > app.py; commit; }
package() { mkdir -p -- "$1"; echo '{}' > "$1/package.json"; }
`

type Given = Partial<ScanSettings> & { exec?: Ssh['exec']; host?: ProjectHost }

const openStage = async () => {
  const [shell, db, clock] = [createLocalShell(), await openTestDb(), fakeClock()]
  const { home } = shell
  const store = createProjectStore({ db, clock })
  const env = { HOME: home, PATH: '/usr/bin:/bin' }
  return {
    shell,
    db,
    store,
    sh: (script: string) =>
      execSync(HELPERS + script, { cwd: home, env, stdio: 'pipe' }).toString(),
    names: () => store.list().map(({ name }) => name),
    answer:
      (stdout: string): Ssh['exec'] =>
      async () => ({ ...(await shell.exec('', ['true'])), stdout }),
    scan: ({ exec = shell.exec, host = pve, ...settings }: Given = {}) =>
      scanHost(
        { host, via: host.name, roots: [home, `${home}/missing`], backupOf: () => 'yes' },
        {
          store,
          clock,
          ssh: { exec },
          settings: { ...defaults().projects, cpuPercent: 100, ...settings },
          signal: new AbortController().signal,
          log() {},
        },
      ),
  }
}

const test = suite<Awaited<ReturnType<typeof openStage>>>('scan for projects')
test.before.each(async (t) => void Object.assign(t, await openStage()))
test.after.each(({ shell, db }) => {
  shell.close()
  db.close()
})

test('finds projects, but not their parts, dependencies or excluded folders', async (t) => {
  t.sh(`for p in shop shop/web node_modules/left .nvm old a/b/c/d/e/deep; do package $p; done
    echo '{"description": "Sells honey"}' > shop/package.json; touch shop/web/a.ts
    echo 'Für die BIENEN' > shop/README.md; repo shop/theme`)
  const scan = await t.scan({ exclude: ['old'] })
  assert.is(scan.outcome, 'complete', scan.reason)
  assert.equal(t.names(), ['shop', 'theme'])
  const { description, languages, files } = t.store.search('FÜR bienen typescript')[0]!
  assert.equal([description, languages, files], ['Sells honey', ['TypeScript', 'JavaScript'], 4])
})

test('records new, changed, uncommitted, unpushed and gone, each once', async (t) => {
  t.sh('repo shop; git update-ref refs/remotes/origin/main HEAD')
  await t.scan()
  assert.equal(t.store.list()[0]!.risks, [])
  t.sh('cd shop; echo 2 > app.py; commit; echo 33 > app.py; touch new.py')
  await t.scan()
  await t.scan()
  const { id, git } = t.store.list()[0]!
  assert.equal([git?.branch, git?.uncommitted, git?.unpushed], ['main', 2, 1])
  t.sh('rm -r shop')
  await t.scan()
  assert.is(
    t.store
      .history(id)
      .map(({ kind }) => kind)
      .join(),
    'gone,unpushed,uncommitted,changed,new',
  )
})

test('stashed work is at risk until it is dropped', async (t) => {
  t.sh(`repo shop; git update-ref refs/remotes/origin/main HEAD
    for n in 22 333; do echo $n > app.py; git -c user.name=A -c user.email=a@b.c stash -q; done
    git pack-refs --all`)
  await t.scan()
  const stashed = t.store.list()[0]!
  assert.equal([stashed.risks, warningsOf(stashed)], [['uncommitted'], ['2 stashes']])
  t.sh('git -C shop stash clear')
  await t.scan()
  const { risks, git } = t.store.list()[0]!
  assert.equal([risks, git?.stashes], [[], 0])
})

test('how files were checked out is no change, but an edit is', async (t) => {
  t.sh(`(repo origin; printf 'a\\r\\n' > run.bat; ln -s app.py link; commit)
    git clone -qc core.autocrlf=true origin own-crlf
    git clone -qc core.symlinks=false origin no-links
    git config --global core.autocrlf true; git clone -q origin global-crlf
    git clone -q origin edited; printf '2\\r\\n' > edited/app.py
    touch -d 2020-01-01 */app.py */run.bat`)
  await t.scan()
  assert.equal(
    t.store.list().map(({ name, git }) => `${name} ${git?.uncommitted}`),
    ['edited 1', 'global-crlf 0', 'no-links 0', 'origin 0', 'own-crlf 0'],
  )
})

test('reads worktrees, empty repositories and those of other users', async (t) => {
  chmodSync(t.shell.home, 0o755)
  t.sh(`git init -q empty; repo shop; git worktree add -q ../topic; touch ../topic/new.py
    [ $(id -u) != 0 ] || chown -R 1234:1234 .`)
  await t.scan()
  assert.equal(
    t.store.list().map(({ name, git }) => `${name} ${git?.uncommitted} ${git?.unpushed}`),
    ['empty 0 0', 'shop 0 1', 'topic 1 1'],
  )
})

test('a hostile repository executes nothing and is not changed', async (t) => {
  t.sh(`mkdir ran; repo evil; (repo module); echo '*.py filter=x' > .gitattributes; commit
    git -C module config core.fsmonitor 'touch ${t.shell.home}/ran/submodule; false'
    git config core.fsmonitor 'touch ../ran/fsmonitor; false'
    git config -f .git/more filter.x.clean 'touch ../ran/filter; cat'; git config include.path more
    mkdir .git/hooks; printf '#!/bin/sh\\ntouch ../ran/hook' > .git/hooks/post-index-change
    chmod +x .git/hooks/*; touch -d 2020-01-01 app.py`)
  const files = () => t.sh('find evil -printf "%p %C@\\n"')
  const ran = () => readdirSync(`${t.shell.home}/ran`).sort()
  const before = files()
  await t.scan()
  assert.equal(ran(), [])
  assert.is(files(), before)
  assert.is(t.store.list()[0]!.git?.uncommitted, 0)
  t.sh('git -C evil status')
  assert.equal(ran(), ['filter', 'fsmonitor', 'hook', 'submodule'], 'plain git runs all of them')
})

test('stores no credentials, and reads no README through a link', async (t) => {
  t.sh(`echo hunter2 > key; package link; ln -s ../key link/README.md; repo shop
    git remote add origin https://alice:hunter2@git.example.com/shop.git; echo 'password: hunter2' > README`)
  await t.scan()
  assert.is(t.store.list()[1]!.git?.remote?.url, 'https://git.example.com/shop.git')
  assert.not.match(JSON.stringify(t.db.all('select * from projects')), 'hunter2')
})

test('a repository cannot point the scan at one that its owner may not read', async (t) => {
  chmodSync(t.shell.home, 0o755)
  t.sh(`(repo .private; git checkout -qb hunter2; git remote add origin https://git.home/hunter2)
    mkdir -p link file common/.git; ln -s ../.private/.git link/.git
    echo 'gitdir: ../.private/.git' > file/.git; echo ../../.private/.git > common/.git/commondir
    chmod 070 .private; [ $(id -u) != 0 ] || chown -hR 1234 link file common; repo own; chmod 700 .`)
  await t.scan()
  t.sh('chmod 700 .private')
  assert.equal(t.names(), ['common', 'file', 'link', 'own'])
  assert.is(t.store.list()[3]!.git?.unpushed, 1, 'the scan has its own rights again')
  assert.not.match(JSON.stringify(t.store.list()), 'hunter2')
})

for (const step of ['read_folder', 'report_project'])
  test(`a folder that becomes a link before ${step} is not followed`, async (t) => {
    t.sh('package shop; touch shop/README; package .private; echo hunter2 > .private/README')
    const shop = `"${t.shell.home}/shop"`
    const swap = `rename ${shop}, ${shop} . 2 and symlink ".private", ${shop} if ref $_[0] || $_[0] eq ${shop};`
    const racing = (word: string) => word.replace(`sub ${step} {`, (head) => head + swap)
    await t.scan({ exec: (host, words) => t.shell.exec(host, [...words].map(racing)) })
    assert.is(t.sh('readlink shop'), '.private\n')
    assert.equal(t.names(), [])
  })

test('a container does not get the environment of root on its node', async (t) => {
  let start = ''
  const exec: Ssh['exec'] = (host, words) => {
    start = [...words].slice(0, 8).join(' ')
    return t.answer('')(host, words)
  }
  await t.scan({ exec, host: adguard })
  assert.is(start, 'lxc-attach -n 302 --clear-env --set-var HOME=/root -- perl')
})

test('the description, which viewers see, comes only from the introduction of a README', async (t) => {
  const readmes = [
    '# Shop\n\nSells honey\n',
    '# Shop\n```sh\nssh alice@shop\n```',
    '# Shop\n## Login\nalice / hunter2',
  ]
  const lines = readmes.map((text, i) => `project path=/${i}&readme=${encodeURIComponent(text)}\n`)
  await t.scan({ exec: t.answer(lines.join('')) })
  assert.equal(
    t.store.list().map(({ description }) => description),
    ['Sells honey', '', ''],
  )
})

test('forged output with raw control characters is stored like any other', async (t) => {
  const exec = t.answer('project path=/a\0b&readme=%00%ED%A0&description=\0&__proto__=1\nend \n')
  await t.scan({ exec })
  await t.scan({ exec })
  assert.equal(t.names(), ['a?b'])
})

test('keeps only scheme, host and path of a remote', () => {
  for (const [written, kept] of [
    ['https://token@git.home/a', 'https://git.home/a'],
    ['https://alice:p@s/s@git.home:3000/a?token=x', 'https://git.home:3000/a'],
    ['git@git.home:alice/a.git', 'git.home:alice/a.git'],
    ['https://alice:12/3#4@git.home/a', undefined],
    ["https://git.home/a';reboot'", undefined],
    ['ext::sh -c reboot', undefined],
  ])
    assert.is(parseRemote(written!)?.url, kept)
})

test('copes with link loops, pipes, odd names and a file of 10 GB', async (t) => {
  t.sh(`package 'a\nend files=1'; package 'a\tend files=1'; package "$(printf 'b\\377')"; package 'c&path=$(id)'
    ln -s . loop; ln -s self self; repo video; mkfifo README.md package.json; truncate -s 10G app.py`)
  assert.is((await t.scan()).outcome, 'complete')
  assert.equal(t.names(), ['a?end files=1', 'a?end files=1', 'b\ufffd', 'c&path=$(id)', 'video'])
  const video = t.store.list().at(-1)!
  assert.equal([video.bytes, video.git?.uncommitted], [10 * 2 ** 30, 1])
})

test('a huge folder is cut off; its neighbours are found, and nothing is gone', async (t) => {
  t.sh('package old')
  await t.scan()
  t.sh('rm -r old; package shop; mkdir photos; cd photos; seq 300 | xargs touch')
  const { outcome, reason, files } = await t.scan({ maxFiles: 100 })
  assert.equal([outcome, t.names()], ['partial', ['old', 'shop']])
  assert.match(reason!, 'photos has too many files')
  assert.ok(files < 100)
})

test('a node that is lost, unreachable or unreadable keeps its projects', async (t) => {
  t.sh('package blog; package shop')
  await t.scan()
  const lost: Ssh['exec'] = async (...args) => {
    const result = await t.shell.exec(...args)
    return { ...result, stdout: result.stdout.slice(0, -40), code: null, lost: true }
  }
  assert.match((await t.scan({ exec: lost })).reason!, 'connection was lost')
  await t.scan({ exec: () => Promise.reject(new AppError('unreachable', 'No route.')) })
  await t.scan({ exec: t.answer('') })
  await t.scan({ exec: t.answer(`unread path=${t.shell.home}\nend files=0\n`) })
  assert.equal(t.names(), ['blog', 'shop'])
  assert.is(t.store.changesSince(0).length, 2)
})

test('a project on a shared storage is found once, and stays while that is not mounted', async (t) => {
  const wiki = (mount: string, more = '') =>
    t.answer(`project path=${mount}/wiki&mount=${mount}&inner=/&share=nas:/code${more}\nend \n`)
  await t.scan({ exec: wiki('/mnt/pve/nas') })
  await t.scan({ exec: wiki('/srv'), host: agent })
  await t.scan({ exec: wiki('/srv', '&description=forged'), host: adguard })
  await t.scan({ exec: t.answer('end \n') })
  assert.equal(
    t.store.list().map((p) => [p.host.name, p.path, p.description]),
    [['pve', '/mnt/pve/nas/wiki', '']],
  )
  await t.scan({ exec: t.answer('share source=nas:/code\nend \n') })
  assert.equal(t.names(), [])
})

test('a host that invents projects in every scan cannot fill the database', async (t) => {
  for (const round of [1, 2, 3]) {
    const lines = Array.from({ length: 1100 }, (_, i) => `project path=/${round}/${i}\n`)
    await t.scan({ exec: t.answer(lines.join('')), host: adguard })
  }
  assert.is(t.names().length, 3000)
  t.store.sweep()
  assert.is(t.names().length, 2000)
})

test('a locale that the container lacks does not hide why its scan failed', async (t) => {
  const exec = () =>
    t.shell.exec('', ['env', 'LC_ALL=xx_XX.UTF-8', 'perl', '-e', 'die "No memory.\\n"'])
  assert.is((await t.scan({ exec, host: adguard })).reason, 'The scan ended early. No memory.')
})

test.run()
