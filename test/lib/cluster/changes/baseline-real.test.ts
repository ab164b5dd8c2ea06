/** Takes baselines, compares with them and puts differences back, in a real shell with the real dpkg. */
import * as assert from 'uvu/assert'
import { COMPARE_BASELINE } from '../../../../lib/cluster/changes/baseline/compare-script.ts'
import {
  isRemovable,
  parseComparison,
  toLine,
} from '../../../../lib/cluster/changes/baseline/comparisons.ts'
import { MOST_ENTRIES } from '../../../../lib/cluster/changes/baseline/listing.ts'
import { BASELINES_IN } from '../../../../lib/cluster/changes/baseline/types.ts'
import { parseNamedFiles } from '../../../../lib/cluster/changes/services/named-files.ts'
import { FIND_FILES } from '../../../../lib/cluster/changes/services/scripts.ts'
import { baselineKind } from '../../../../lib/jobs/trials/baseline/kind.ts'
import { LOAD_HOST_NAME } from '../../../../lib/jobs/trials/baseline/scripts.ts'
import { createUndoKind } from '../../../../lib/jobs/trials/undo.ts'
import { TAKE_BASELINE } from '../../../../lib/jobs/versions/baseline-script.ts'
import { openBaselineRoot } from '../../../support/baseline-root.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding('the baseline', process.getuid?.() === 0 ? missing('dpkg') : 'root')

let needed = ''
let root: ReturnType<typeof openBaselineRoot>
const sh = (script: string, ...args: string[]): string => root.sh(script, ...args)
const compare = (since = 0, first = '') =>
  parseComparison(sh(`${first}\n${COMPARE_BASELINE}`, `${since}`), since, Date.now())
const listGroups = (since = 0): string[] =>
  compare(since)!
    .files.map((one) =>
      [one.how, one.path, one.movedTo, one.count, one.lacking && 'lacking']
        .filter(Boolean)
        .join(' '),
    )
    .sort()
/** The name of a baseline is its time, so this lets it be older than what a test does next. */
const take = (age: number, ...starts: string[]): void => {
  assert.match(sh(TAKE_BASELINE, 'take', needed, ...starts), /^(?:keys\n)?exists\nend\n$/)
  sh(`cd ${BASELINES_IN}; name=$(ls | sort -n | tail -n 1); mv "$name" $((name - ${age}))`)
}
const describeDisk = (): string =>
  sh(`find /opt /etc /srv -printf '%p %y %m %U:%G %l\\n' -type f -exec md5sum {} + | sort`)

const site = {
  clock: { now: Date.now },
  changes: {
    surveyOf: () => undefined,
    versions: { dataOf: () => ({}) },
    copies: { identify: (sum) => sum },
  },
  insideOf: () => undefined,
  ssh: { exec: async (_, [, , script, , ...args]) => ({ stdout: sh(script, ...args) }) },
}
const run = {
  changes: [],
  site,
  guest: { label: 'pve', ref: { kind: 'node', node: 'pve' } },
  folder: '/var/backups/jarvis-kept/job',
  findBackups: async () => [],
}
const plan = (...differences: string[]) => baselineKind.plan({ ...run, differences })
const listRule = (work: Promise<unknown>) =>
  work.then(
    () => 'none',
    (error) => error.details.rule,
  )

test.before.each(() => {
  needed = ''
  root = openBaselineRoot()
  root.install('1')
  sh(`umask 022; mkdir -p /srv/data/old /srv/site/1 /srv/site/2; ln -s 1 /srv/site/current
    for name in db old/a old/b; do seq 50 >/srv/data/$name; done; chown -R 900:900 /srv/data
    echo 'key Quince7Jam' >/etc/secret; chmod 600 /etc/secret; mkdir -m 700 /etc/private; echo Quince7Jam >/etc/private/key
    find /etc /srv -exec touch -hd '1 day ago' {} +`)
  take(100)
})
test.after.each(() => root.close())

test('what applications, upgrades and additions do is no difference', () => {
  root.install('2')
  sh(`touch /opt/shop/shop /etc/shop.conf; echo more >>/srv/data/db; : >/srv/data/old/a; echo new >/etc/new
    chmod 777 /srv/site; echo x >'/srv/line
break'`)
  assert.equal(listGroups(), [])
})

test('only root reads a baseline, and it holds no secret', () => {
  assert.is(sh(`find ${BASELINES_IN} -perm /077`), '')
  assert.is(sh(`gzip -dc ${BASELINES_IN}/*/*.gz | grep -ac -e Quince7Jam -e 'port 80'`), '1\n')
  assert.is(sh(`${TAKE_BASELINE}`, 'drop') + sh(`ls ${BASELINES_IN}`), 'end\n')
})

test('a file that an error names is not public below a private folder, also not through a link', () => {
  sh('umask 022; mkdir -p /srv/own/sub; echo Quince >/srv/own/sub/token; ln -s own/sub /srv/way')
  const isCopied = (path: string): boolean => {
    const output = sh(FIND_FILES, `named:${path}`)
    const mention = { path, service: 'shop', workedAt: 1, loggedAt: Date.now() }
    return parseNamedFiles(output, [mention], [{ name: 'shop', uid: 900 }], Date.now()).length > 0
  }
  const paths = ['/srv/own/sub/token', '/srv/way/token']
  assert.equal(paths.map(isCopied), [true, true])
  sh('chmod 700 /srv/own')
  assert.equal(paths.map(isCopied), [false, false])
})

const DAMAGES: [string, string[]][] = [
  ['rm /opt/shop/shop', ['deleted /opt/shop/shop 1']],
  [': >/opt/shop/libjam.so.1', ['changed /opt/shop/libjam.so.1.2 1']],
  ['sed -i s/1/7/ /opt/shop/shop; touch -d tomorrow /opt/shop/shop', ['changed /opt/shop/shop 1']],
  ['rm -r /opt/shop', ['deleted /opt/shop 8']],
  [': >/etc/shop.conf', ['changed /etc/shop.conf 1']],
  ['ln -sfn 2 /srv/site/current', ['changed /srv/site/current 1']],
  [
    'chown -R 0 /srv/data; chmod 0 /opt/shop/shop',
    ['closed /opt/shop/shop 1', 'closed /srv/data 5'],
  ],
  ['mv /srv/data /opt/elsewhere', ['moved /srv/data /opt/elsewhere 5']],
  [
    'mv /srv/data /srv/data.old; mkdir /srv/data; : >/srv/data/fresh',
    ['moved /srv/data /srv/data.old 4'],
  ],
]
for (const [damage, groups] of DAMAGES)
  test(`"${damage}" is found, put back and undone, each also twice`, async () => {
    const sound = describeDisk()
    sh(damage)
    const damaged = describeDisk()
    const found = listGroups()
    assert.equal(
      found.filter((one) => !one.startsWith('closed /srv/data 1')),
      groups,
    )
    const { part } = await plan(...groups.map((one) => one.split(' ')[1]))
    await baselineKind.keep(run, part)
    assert.is(describeDisk(), damaged)
    for (const _ of [1, 2]) await baselineKind.change(run, part)
    assert.is(describeDisk(), sound)
    assert.equal(listGroups(), [])
    for (const _ of [1, 2]) await baselineKind.undo(run, part)
    assert.is(describeDisk(), damaged)
  })

test('a comparison tells what is closed only to others from what is closed to its owner', () => {
  sh('chmod 600 /srv/data/db; chmod 44 /srv/data/old/a; chown 0 /srv/data/old/b; rm /etc/shop.conf')
  const { files } = compare()!
  assert.equal(
    [files.length, files.filter((one) => one.sparesOwner).map(({ path }) => path)],
    [4, ['/srv/data/db']],
  )
})

test('a folder is moved also if its service has made all its files again, but not if it was only copied', () => {
  sh('cp -a /srv/data /srv/data.old; echo >/srv/data/db')
  assert.equal(listGroups(), [])
  sh(`rm -r /srv/data; umask 022; mkdir -p /srv/data/old; for name in db old/a old/b; do echo >/srv/data/$name; done
    chown -R 900:900 /srv/data`)
  assert.equal(listGroups(), ['moved /srv/data /srv/data.old 3'])
})

test('a tree that its service has made again has moved as a whole', () => {
  const make = 'mkdir -p /srv/home/keys/a/b /srv/home/keys/c/d; cd /srv/home/keys'
  sh(`${make}; echo old | tee a/b/one c/d/two ../other; touch -d '1 day ago' a/b/one c/d/two`)
  take(50)
  sh(`mv /srv/home/keys /srv/away; ${make}; echo newer | tee a/b/one c/d/two`)
  assert.equal(listGroups(), ['moved /srv/home/keys /srv/away 2'])
})

test('an edited setting of any name goes back, but nothing that was written since the start or that is private', async () => {
  sh(`umask 022; mkdir /srv/till; cd /srv/till; echo sound | tee rules posts own .env.local >/dev/null; printf 'a\\0b' >index
    chmod 600 own; touch -d '1 day ago' rules own index .env.local`)
  needed = `/srv/till\t${Math.floor(Date.now() / 1000) - 3600}`
  take(50)
  sh('cd /srv/till; echo broken again | tee rules posts own index .env.local')
  assert.equal(
    compare()!.files.map(({ path, isBeside }) => [path, isBeside]),
    [['/srv/till/rules', true]],
  )
  const { part } = await plan('/srv/till/rules')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  assert.is(sh('cat /srv/till/rules'), 'sound\n')
  assert.is(sh(`gzip -dc ${BASELINES_IN}/*/etc.tar.gz | grep -ac srv/till`), '0\n')
})

test('nothing is copied from a private folder of a service, and its other files leave with the keys', () => {
  sh(`umask 022; mkdir -p /srv/till/.git /srv/till/secrets; mkdir -m 700 /srv/till/own /etc/vpn; cd /srv/till
    echo Medlar9 | tee .git/config secrets/db own/token /etc/vpn/wg0.conf; find . /etc/vpn -exec touch -d '1 day ago' {} +`)
  needed = ['/srv/till', '/etc/vpn']
    .map((one) => `${one}\t${Math.floor(Date.now() / 1000)}`)
    .join('\n')
  take(50)
  assert.is(sh(`tar -tzf ${BASELINES_IN}/*/keys.tar.gz`), 'etc/vpn/wg0.conf\n')
  sh(TAKE_BASELINE, 'drop-keys', 'no-keys')
  assert.is(sh(`gzip -dc ${BASELINES_IN}/*/*.tar.gz | grep -ac Medlar9`), '0\n')
})

test('the copy of a file that its application has written is no source', async () => {
  sh(
    `umask 022; mkdir /srv/till; echo old >/srv/till/todos; touch -d '30 days ago' /srv/till/todos`,
  )
  needed = `/srv/till\t${Math.floor(Date.now() / 1000)}`
  take(50)
  sh('echo weeks of work >>/srv/till/todos')
  const files = { '/srv/till/todos': { isWrittenAtWork: true } }
  const changes = { ...site.changes, versions: { dataOf: () => ({ till: [{ files }] }) } }
  const differences = ['/srv/till/todos']
  assert.ok(await plan(...differences))
  assert.is(await baselineKind.plan({ ...run, site: { ...site, changes }, differences }), undefined)
})

test('a cut cache of unchanged code is set aside, and comes back with an Undo', async () => {
  const cache = '/opt/shop/__pycache__/shop.cpython-313.pyc'
  sh(
    `mkdir /opt/shop/__pycache__ /opt/shop/data; seq 99 | tee ${cache} /opt/shop/__pycache__/other.pyc >/opt/shop/data/shop.db`,
  )
  take(50)
  sh('truncate -s 9 /opt/shop/__pycache__/* /opt/shop/data/*')
  const damaged = describeDisk()
  assert.equal(listGroups(), [`changed ${cache} 1`])
  const { part, summary } = await plan(cache)
  assert.match(summary, `set aside the damaged cache ${cache}.`)
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  assert.is(sh('ls /opt/shop/__pycache__'), 'other.pyc\n')
  await baselineKind.undo(run, part)
  assert.is(describeDisk(), damaged)
  root.install('2')
  assert.equal(listGroups(), [])
})

test('what has no source is refused before the click, and a damaged package before the change', async () => {
  sh('rm /srv/data/db /etc/secret /opt/shop/shop')
  assert.equal(listGroups(), [
    'deleted /etc/secret 1 lacking',
    'deleted /opt/shop/shop 1',
    'deleted /srv/data/db 1 lacking',
  ])
  assert.is(await listRule(plan('/srv/data/db')), 'no-source')
  const { part } = await plan('/opt/shop/shop')
  sh("sed -i '/opt.shop.shop$/s/^.../fff/' /var/lib/dpkg/info/shop.md5sums")
  assert.is(await listRule(baselineKind.keep(run, part)), 'no-source')
  sh('rm /var/cache/apt/archives/*')
  assert.is(await listRule(plan('/opt/shop/shop')), 'no-source')
})

test('a lost account of the system returns, and the accounts of people stay as they are', async () => {
  sh('echo gone:x:1000:1000::/:/bin/sh >>/etc/passwd')
  take(50)
  sh('sed -i s/^gone:x:1000/new:x:1001/ /etc/passwd')
  const now = Math.floor(Date.now() / 1000) - 70
  assert.equal(listGroups(now), [])
  sh('sed -i /^shop/d /etc/passwd')
  const { part } = await plan('/etc/passwd')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  assert.is(sh('cut -d : -f 1,3 /etc/passwd'), 'root:0\nnew:1001\nshop:900\n')
})

test('a file that another user has owned gets no bit setuid back', () => {
  sh('chmod 4755 /opt/shop/shop')
  take(50)
  sh('chown 900 /opt/shop/shop')
  assert.equal(listGroups(Math.floor(Date.now() / 1000) - 70), ['closed /opt/shop/shop 1 lacking'])
})

test('the undo of a move says so if its other place is taken', async () => {
  sh('mv /srv/data /srv/data.old')
  const { part } = await plan('/srv/data')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  sh('mkdir /srv/data.old')
  assert.is(await listRule(baselineKind.undo(run, part)), 'changed')
})

test('a link does not come back without its file', () => {
  sh('mkdir /etc/live; ln -s ../private/key /etc/live/key')
  take(50)
  sh('rm -r /etc/live /etc/private')
  assert.equal(listGroups(), ['deleted /etc/live 2 lacking', 'deleted /etc/private 2 lacking'])
})

test('a key that a service needs returns with its link, unless it has been renewed', async () => {
  sh('mkdir /etc/live; ln -s ../private/key /etc/live/key; chmod 644 /etc/private/key')
  sh(
    `printf -- '-----%s PRIVATE KEY-----\\n' BEGIN END BEGIN END >/etc/private/key; rm -r ${BASELINES_IN}`,
  )
  needed = '/etc/private/key\n/etc/secret\n/etc/gone'
  take(50)
  assert.is(sh(`find ${BASELINES_IN} -perm /077`), '')
  assert.is(sh(`gzip -dc ${BASELINES_IN}/*/*.tar.gz | grep -ac 'key Quince7Jam'`), '0\n')
  const sound = describeDisk()
  sh('sed -i 3,4d /etc/private/key')
  assert.equal(listGroups(), [])
  sh('truncate -s 4 /etc/private/key')
  assert.equal(listGroups(), ['changed /etc/private/key 1'])
  sh('echo new >/etc/private/key')
  assert.equal(listGroups(), [])
  sh('rm -r /etc/live /etc/private')
  const { part } = await plan('/etc/live', '/etc/private')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  assert.is(describeDisk(), sound)
})

for (const verb of ['drop-keys', 'drop'])
  test(`"${verb}" also deletes a key that a job has put back, but only from the folder of that job`, async () => {
    sh(`printf -- '-----%s PRIVATE KEY-----\\n' BEGIN END >/etc/secret; rm -r ${BASELINES_IN}`)
    needed = '/etc/secret'
    take(50)
    const sound = describeDisk()
    sh('truncate -s 30 /etc/secret; echo mine >/etc/shop.conf')
    const { part } = await plan('/etc/secret', '/etc/shop.conf')
    await baselineKind.keep(run, part)
    await baselineKind.change(run, part)
    assert.not.match(sh(TAKE_BASELINE, verb, 'no-keys'), 'keys')
    assert.is(sh(`grep -rl 'PRIVATE KEY' /var/backups`), '')
    assert.is(sh(`cat ${run.folder}/files/etc/shop.conf`), 'mine\n')
    const undone = { job: 1, folder: run.folder, parts: [{ kind: 'baseline', part }] }
    const undoing = { ...run, step: { save: () => {} } }
    const undo = createUndoKind({ baseline: baselineKind }).change(undoing, undone)
    assert.is(await listRule(undo), 'copies-gone')
    assert.is(describeDisk(), sound)
  })

test('a host name takes effect without a boot, but an empty one does not', () => {
  const load = (name: string): string =>
    sh(`hostname before; printf '${name}' >/etc/hostname; (${LOAD_HOST_NAME}); hostname`)
  assert.equal([load('shop'), load('')], ['end\nshop\n', 'end\nbefore\n'])
})

test('a link with another target is told from a changed file', () => {
  sh('ln -sfn 2 /srv/site/current; : >/etc/shop.conf')
  const links = compare()!.files.filter(({ isLink }) => isLink)
  assert.equal(
    links.map(({ path, movedTo }) => [path, movedTo]),
    [['/srv/site/current', undefined]],
  )
})

test('a new release beside a deleted one is no move, and a folder that has become a link is not lost', () => {
  sh(`cp -a /srv/data /srv/data-2; echo 2 >/srv/data-2/db; rm -r /srv/data
    mv /opt/shop/pages /tmp/pages; ln -s /tmp/pages /opt/shop/pages`)
  assert.equal(listGroups(), ['deleted /srv/data 5 lacking'])
})

test('a folder from which only some files have moved does not give way', async () => {
  sh('mkdir /srv/archive; mv /srv/data/db /srv/archive')
  assert.equal(listGroups(), ['deleted /srv/data/db 1 lacking'])
  assert.is(await listRule(plan('/srv/data/db')), 'no-source')
})

test('a folder in use has not moved because one of its files was archived', () => {
  sh(
    `rm -r ${BASELINES_IN}; mkdir /srv/live; seq 9 >/srv/live/db; seq 5 >/srv/live/export; sleep 1`,
  )
  sh(TAKE_BASELINE, 'take', '')
  sh('sleep 1; echo 10 >>/srv/live/db; mkdir /srv/archive; mv /srv/live/export /srv/archive')
  assert.equal(listGroups(), ['deleted /srv/live/export 1 lacking'])
})

test('a folder has not moved into itself', () => {
  sh('mkdir /srv/live; seq 9 >/srv/live/db')
  take(50)
  sh('mkdir /srv/live/v2; mv /srv/live/db /srv/live/v2')
  assert.equal(listGroups(), ['deleted /srv/live/db 1 lacking'])
})

test('a second call does not exchange the data for a folder that has appeared in its last place', async () => {
  sh('mv /srv/data /srv/elsewhere')
  const { part } = await plan('/srv/data')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  sh('mkdir /srv/elsewhere')
  await baselineKind.change(run, part)
  assert.is(sh('ls /srv/data'), 'db\nold\n')
})

test('nothing is built through a link whose place a folder has taken between two baselines', async () => {
  sh(`rm -r ${BASELINES_IN}; mkdir /srv/own; ln -s /etc /srv/own/way`)
  take(100)
  sh('rm /srv/own/way; mkdir /srv/own/way; ln -s /tmp/x /srv/own/way/planted')
  take(50, '0')
  sh('rm -r /srv/own')
  await baselineKind.keep(run, (await plan('/srv/own')).part)
  assert.is(sh('find /etc -name planted'), '')
})

for (const ref of [{ kind: 'lxc', vmid: 501 }, run.guest.ref])
  test(`a moved /etc goes back in a ${ref.kind}, although the link to awk has moved with it`, async () => {
    const exec = async (_, words) => site.ssh.exec(_, words.slice(words.indexOf('sh')))
    const there = { ...run, site: { ...site, ssh: { exec } }, guest: { label: 'shop', ref } }
    sh('umask 022; mkdir /etc/ssh; echo Port 22 >/etc/ssh/sshd_config')
    const sound = describeDisk()
    sh('mv /etc /etc.old; mkdir -p /etc/cron.d; : >/etc/cron.d/noise')
    const { part } = await baselineKind.plan({ ...there, differences: ['/etc'] })
    await baselineKind.keep(there, part)
    for (const _ of [1, 2]) await baselineKind.change(there, part)
    assert.is(describeDisk(), sound)
    assert.is(sh(`ls ${run.folder}/replaced/etc/cron.d`), 'noise\n')
    assert.is((await baselineKind.whyStays(there, part)) !== undefined, ref.kind === 'node')
  })

test('a plan stays the same while other services fail, unless it then goes by another baseline', async () => {
  take(50, '0')
  sh('mv /srv/data /srv/data.old')
  const identify = async (since: number) => {
    const changes = { ...site.changes, surveyor: { comparisons: { of: () => ({ since }) } } }
    const request = { ...run, site: { ...site, changes }, differences: ['/srv/data'] }
    const { part, identity = part } = await baselineKind.plan(request)
    return identity
  }
  assert.equal(await identify(7), await identify(0))
  assert.not.equal(await identify(Math.floor(Date.now() / 1000)), await identify(0))
})

test('a moved part of a database does not replace what its server has written since, but a whole store does', async () => {
  const files = { '/srv/data/db': { bytes: 9 }, '/srv/data/old/a': { bytes: 9 } }
  const dataOf = () => ({ db: [{ hasServer: true, places: ['/srv/data'], files }] })
  const at = { ...run, site: { ...site, changes: { ...site.changes, versions: { dataOf } } } }
  const planMove = (path: string) => baselineKind.plan({ ...at, differences: [path] })
  sh('mv /srv/data/old /srv/data/older')
  const { part } = await planMove('/srv/data/old')
  await baselineKind.keep(at, part)
  sh('mkdir /srv/data/old; echo latest >/srv/data/old/a')
  assert.is(await listRule(baselineKind.change(at, part)), 'split-store')
  assert.is(await listRule(planMove('/srv/data/old')), 'split-store')
  sh(`rm -r /srv/data/old; mv /srv/data/older /srv/data/old
    mv /srv/data /srv/former; mkdir /srv/data; echo empty >/srv/data/db`)
  assert.is((await planMove('/srv/data')).title, 'Put back /srv/data')
})

test('a folder of a node does not replace files that need their guard', async () => {
  sh('umask 022; mkdir /etc/ssh; echo Port 22 >/etc/ssh/sshd_config')
  take(50)
  sh('mv /etc/ssh /etc/ssh.old')
  const { part } = await plan('/etc/ssh')
  await baselineKind.keep(run, part)
  sh('mkdir /etc/ssh; echo Port 2222 >/etc/ssh/sshd_config')
  assert.is(await listRule(baselineKind.change(run, part)), 'own-file')
  assert.is(await listRule(plan('/etc/ssh')), 'own-file')
  assert.is(sh('cat /etc/ssh/sshd_config; rm -r /etc/ssh'), 'Port 2222\n')
  sh('rm -r /etc/ssh.old')
  assert.is(await listRule(plan('/etc/ssh')), 'closed-file')
})

test('Undo does not drop what was written to a file after it went back', async () => {
  sh(': >/etc/shop.conf; rm -r /opt/shop/pages')
  const { part } = await plan('/etc/shop.conf', '/opt/shop/pages')
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  const undone = { job: 1, folder: run.folder, parts: [{ kind: 'baseline', part }] }
  const undo = () => {
    const step = { save: () => {} }
    return createUndoKind({ baseline: baselineKind }).change({ ...run, step }, undone)
  }
  sh('echo mine >>/etc/shop.conf')
  assert.is(await listRule(undo()), 'changed')
  sh('sed -i /mine/d /etc/shop.conf')
  await undo()
  assert.is(sh('cat /etc/shop.conf; ls /opt/shop/pages'), '')
})

test('a mount hides files without deleting them, and the running state names it', () => {
  const { files, state } = compare(
    0,
    `mount -t tmpfs none /opt/shop; hostname other; ip rule add sport 80 prohibit; sed -i /^shop/d /etc/passwd`,
  )!
  assert.equal(
    files.map(({ path }) => path),
    ['/etc/passwd'],
  )
  assert.equal(
    state
      .filter(({ kind, isNew }) => isNew || kind === 'user')
      .map(({ kind, text }) => `${kind} ${text}`),
    ['user shop 900', 'host-name other', 'mount /opt/shop', 'rule from all sport 80 prohibit'],
  )
})

test('only a mount that hides files and shows none of its own can be taken away', () => {
  sh('mkdir /srv/spare')
  const list = (mounts: string): string[] =>
    compare(0, mounts)!.state.flatMap((one) => (isRemovable(one) ? toLine(one) : []))
  const empty = 'mount -t tmpfs none /srv/data'
  assert.equal(list(`${empty}; mkdir /srv/data/lost+found`), ['mount /srv/data'])
  assert.equal(list('mount -o bind,ro /srv/data /srv/data'), ['read-only /srv/data'])
  assert.equal(list(`${empty}; mkdir /srv/data/old; : >/srv/data/old/a`), [])
  assert.equal(list(`${empty}; mkdir /srv/data/old; mount -t tmpfs none /srv/data/old`), [
    'mount /srv/data/old',
  ])
  assert.equal(list('mount -o bind,ro /opt/shop /srv/data'), [])
  assert.equal(list('mount -t tmpfs none /srv/spare'), [])
})

test('an empty disk over the files of a package is told from one over other files', () => {
  const { state } = compare(
    0,
    'for one in /opt/shop/pages /srv/data; do mount -t tmpfs none $one; done',
  )!
  assert.equal(
    state.filter(isRemovable).map(({ text, hidesPackage }) => [text, hidesPackage]),
    [
      ['/opt/shop/pages', true],
      ['/srv/data', undefined],
    ],
  )
})

test('a later baseline does not hide damage from a service that has not started since', () => {
  const [early, late] = [200, 60].map((ago) => Math.floor(Date.now() / 1000) - ago)
  sh('rm /opt/shop/shop')
  for (const age of [50, 40, 30]) take(age, `${early}`)
  assert.is(sh(`ls ${BASELINES_IN} | wc -l`), '2\n')
  assert.equal(listGroups(early), ['deleted /opt/shop/shop 1'])
  assert.equal(listGroups(late), [])
})

test('a baseline from a clock that was ahead still counts, and gives way to the next one', () => {
  const next = Math.floor(Date.now() / 1000) + 365 * 86_400
  sh(`cd ${BASELINES_IN}; mv $(ls) ${next}; mv /opt/shop/shop /tmp`)
  assert.equal(listGroups(), ['deleted /opt/shop/shop 1'])
  sh('mv /tmp/shop /opt/shop')
  take(50)
  assert.not.match(sh(`ls ${BASELINES_IN}`), `${next}`)
})

test('a guest that is restored to an older state goes by the baseline that it had then', () => {
  sh(`cp -a ${BASELINES_IN} /tmp/older; seq 9 >/srv/site/later`)
  take(50)
  sh(`rm -r /srv/site/later ${BASELINES_IN}; cp -a /tmp/older ${BASELINES_IN}`)
  const provedAt = Math.floor(Date.now() / 1000) - 60
  assert.equal(listGroups(provedAt), [])
  sh('rm /opt/shop/shop')
  assert.equal(listGroups(provedAt), ['deleted /opt/shop/shop 1'])
})

test('a folder with too many files is left out, and the rest is still compared', () => {
  sh('mkdir -p /srv/photos/all; cd /srv/photos/all; seq 300 | xargs touch')
  sh(TAKE_BASELINE.replaceAll(`${MOST_ENTRIES}`, '200'), 'take', '')
  sh('rm /srv/photos/all/7 /opt/shop/shop')
  assert.is(sh(`cat ${BASELINES_IN}/*/large`), '/srv/photos/all\n')
  assert.equal(listGroups(), ['deleted /opt/shop/shop 1'])
})

test('a baseline that is damaged or missing gives no result, and a full disk still gives one', () => {
  sh('rm /opt/shop/shop; cat /dev/zero >/tmp/fill')
  assert.equal(listGroups(), ['deleted /opt/shop/shop 1'])
  assert.is(sh(TAKE_BASELINE, 'take', ''), 'exists\nend\n')
  sh(`truncate -s -20 ${BASELINES_IN}/*/files.gz`)
  assert.is(compare(), undefined)
  sh(`rm -r ${BASELINES_IN}/*`)
  assert.is(compare(), undefined)
})

test.run()
