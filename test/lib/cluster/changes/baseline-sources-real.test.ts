/** Puts files back from images and from backups, also with BusyBox, in a real shell with real overlays. */
import * as assert from 'uvu/assert'
import { hours } from '../../../../lib/base/clock.ts'
import { listUsers } from '../../../../lib/cluster/changes/baseline/authors.ts'
import {
  chooseBackup,
  dropData,
  withoutCopiedData,
} from '../../../../lib/cluster/changes/baseline/backups.ts'
import { guestScript } from '../../../../lib/cluster/machine.ts'
import { compareNow } from '../../../../lib/jobs/trials/baseline/comparison.ts'
import { baselineKind } from '../../../../lib/jobs/trials/baseline/kind.ts'
import { PACK_FORMER } from '../../../../lib/jobs/trials/baseline/scripts.ts'
import { createUndoKind } from '../../../../lib/jobs/trials/undo.ts'
import { locateFetched } from '../../../../lib/jobs/trials/versions/program-backup.ts'
import { TAKE_BASELINE } from '../../../../lib/jobs/versions/baseline-script.ts'
import { runKeeping } from '../../../../lib/jobs/versions/run.ts'
import { openBaselineRoot } from '../../../support/baseline-root.ts'
import { missing, suiteNeeding } from '../../../support/requirements.ts'

const test = suiteNeeding(
  'the sources of the baseline',
  process.getuid?.() === 0 ? missing('busybox') : 'root',
)

const WIKI = '/run/jarvis-containers/wiki'
const LAYERS = '/var/lib/docker/overlay2'
/** Docker itself is played by the test bed. Here, the files in /tmp hold its answers. */
const DOCKER = `#!/bin/sh
case $* in
  'ps -q') cat /tmp/id ;;
  stop*) [ -e /tmp/stuck ] || echo false >/tmp/running ;;
  *Mounts*) cat /tmp/volumes ;;
  *AutoRemove*) cat /tmp/temporary ;;
  *Running*) echo "$(cat /tmp/id /tmp/running | xargs)" ;;
  *) echo 'a1 overlay2 /var/lib/docker/containers/a1/hostname {"MergedDir":"${LAYERS}/merged"}'
esac`
const MOUNT = `mount -t overlay -o lowerdir=${LAYERS}/init:${LAYERS}/image,upperdir=${LAYERS}/own,workdir=${LAYERS}/work overlay ${LAYERS}/merged`
const FILL = `umask 022; mkdir -p app/pages app/empty; seq 900 >app/wiki; chmod 755 app/wiki; ln -s wiki app/start
  for name in settings shipped.db default 'pages/a b' 'pages/ü [1]*'; do seq 50 >"app/$name"; done
  find app -exec touch -hd '1 day ago' {} +`
const ENTRYPOINT = 'umask 022; seq 40 >app/settings; rm app/default; chown -R 900 app/pages'

let root: ReturnType<typeof openBaselineRoot>
const sh = (script: string, ...args: string[]): string => root.sh(script, ...args)
const inWiki = (script: string): string => sh(`${MOUNT} && cd ${LAYERS}/merged && { ${script}\n}`)
const DESCRIBE = `find app* -printf '%p %y %m %U:%G %l\\n' -type f -exec md5sum {} + | sort`

const run = {
  changes: [],
  site: {
    clock: { now: Date.now },
    changes: {
      surveyOf: () => undefined,
      versions: { dataOf: () => ({}) },
      copies: { identify: (sum) => sum },
    },
    insideOf: () => undefined,
    ssh: { exec: async (_, [, , script, , ...args]) => ({ stdout: sh(script, ...args) }) },
  },
  guest: { label: 'pve', ref: { kind: 'node', node: 'pve' } },
  folder: '/var/backups/job',
  step: { save: () => {} },
  findBackups: async () => [],
}
const plan = (...differences: string[]) => baselineKind.plan({ ...run, differences })
const listGroups = async (): Promise<string[]> =>
  (await compareNow({ ...run, differences: [WIKI] })).files
    .map(({ how, path, lacking }) => `${how} ${path}${lacking ? ' lacking' : ''}`)
    .sort()
const listRule = (work: Promise<unknown>) =>
  work.then(
    () => 'none',
    (error) => error.details.rule,
  )
const undo = (part) =>
  createUndoKind({ baseline: baselineKind }).change(run, {
    job: 1,
    folder: run.folder,
    parts: [{ kind: 'baseline', part }],
  })

const take = (...users: string[]): void => {
  const script = TAKE_BASELINE.replace('\n', `\n/usr/bin/${MOUNT}\n`)
  assert.is(sh(script, 'take', '', ...users), 'exists\nend\n')
}
const open = (programs: 'gnu' | 'busybox'): void => {
  root = openBaselineRoot(programs)
  sh('printf %s "$1" >/applets/docker; chmod 755 /applets/docker', DOCKER)
  sh(`echo a1 >/tmp/id; echo true >/tmp/running; mkdir -p ${LAYERS}; cd ${LAYERS}
    umask 022; mkdir init image own work merged; cd image; ${FILL}; cd /etc; ${FILL}`)
  inWiki(`${ENTRYPOINT}; echo Plum >app/notes`)
  take()
}
test.after.each(() => root.close())

const DAMAGE = `rm app/wiki app/start; chmod 0 app/empty; truncate -s 9 app/shipped.db; mv app/pages app/pages.old`
const GROUPS = [
  'changed /app/shipped.db',
  'closed /app/empty',
  'deleted /app/start',
  'deleted /app/wiki',
  'moved /app/pages',
]

const putBackAndUndo = async (top: string, inside: (script: string) => string): Promise<void> => {
  inside('echo Quince >>app/notes')
  const sound = inside(DESCRIBE)
  inside(DAMAGE)
  const damaged = inside(DESCRIBE)
  const groups = GROUPS.map((one) => one.replace(' ', ` ${top}`))
  assert.equal(await listGroups(), groups)
  const { part } = await plan(...groups.map((one) => one.split(' ')[1]))
  await baselineKind.keep(run, part)
  assert.is(inside(DESCRIBE) + sh('cat /tmp/running'), `${damaged}true\n`)
  for (const _ of [1, 2]) await baselineKind.change(run, part)
  assert.is(inside(DESCRIBE), sound)
  assert.equal(await listGroups(), [])
  await undo(part)
  assert.is(inside(DESCRIBE), damaged)
}

for (const programs of ['gnu', 'busybox'] as const)
  test(`with ${programs}, damage in a container goes back and is undone, and its data stays`, async () => {
    open(programs)
    await putBackAndUndo(WIKI, inWiki)
  })

for (const programs of ['gnu', 'busybox'] as const)
  test(`with ${programs}, a folder of a volume on Docker's own disk goes back while its container is stopped`, async () => {
    open(programs)
    const volume = '/mnt/docker/volumes/db/_data'
    sh(`mkdir -p ${volume} /mnt/docker/volumes/share/_data; cd ${volume}; ${FILL}; cp -a app ../../share/_data
      printf 'volume local /mnt/docker/volumes/%s/_data\\n' db share >/tmp/volumes`)
    // An overlay is another device, and its changes outlast the mounts of one call.
    sh('mkdir /tmp/own /tmp/work; rm -r /var/backups/jarvis-kept')
    const disk = `/usr/bin/mount -t overlay -o lowerdir=/mnt/docker,upperdir=/tmp/own,workdir=/tmp/work overlay /mnt/docker
      /usr/bin/mount --bind /mnt/docker/volumes/share/_data /mnt/docker/volumes/share/_data`
    const onDisk = (script: string, ...args: string[]): string =>
      sh(script.replace('\n', `\n${disk}\n`), ...args)
    const services = [
      { kind: 'container', name: 'agent', volumes: ['/mnt/docker/volumes'] },
      { kind: 'container', name: 'db', volumes: [volume] },
    ]
    const site = {
      ...run.site,
      changes: { ...run.site.changes, surveyOf: () => ({ services }) },
      ssh: { exec: async (_, [, , script, , ...args]) => ({ stdout: onDisk(script, ...args) }) },
    }
    const there = { ...run, site, differences: [`${volume}/app/pages`] }
    onDisk(TAKE_BASELINE, 'take', '')
    const sound = onDisk(`\ncd ${volume}; ${DESCRIBE}`)
    onDisk(`\nfor one in /mnt/docker/volumes/*/_data/app; do mv $one/pages $one/pages.old; done`)
    assert.equal(
      (await compareNow(there)).files.map(({ how, path }) => `${how} ${path}`),
      [`moved ${volume}/app/pages`],
    )
    const { part, starts } = await baselineKind.plan(there)
    assert.equal([part.stops, starts.map(({ name }) => name)], [['container:db'], ['db']])
    await baselineKind.keep(there, part)
    await baselineKind.change(there, part)
    assert.is(onDisk(`\ncd ${volume}; ${DESCRIBE}; cat /tmp/running`), `${sound}false\n`)
  })

test('with BusyBox, damage to a machine goes back and is undone', async () => {
  open('busybox')
  await putBackAndUndo('/etc', (script) => sh(`cd /etc; ${script}`))
})

test('with BusyBox, a second baseline does not find the first one locked', () => {
  open('busybox')
  take()
})

const KEYS = `umask 022; echo 'PRIVATE KEY' | tee /etc/open.key >/etc/own.key; chmod 600 /etc/own.key`
const countKeys = (): number =>
  Number(sh(`gzip -dc /var/backups/*/*/*/*.tar.gz | grep -ac 'PRIVATE KEY'`))

for (const [programs, verb] of [
  ['gnu', 'take'],
  ['busybox', 'drop-keys'],
] as const)
  test(`with ${programs}, "${verb}" deletes all keys once copies are off, and nothing else`, async () => {
    open(programs)
    let inspection = {}
    const renew = (baseline: string, isOn: boolean) => {
      const changes = {
        surveyOf: () => ({ files: { '/etc/own.key': { type: 'file' } } }),
        copies: { isOn: () => isOn },
        versions: {
          requestInspection: () => {},
          inspectionOf: () => inspection,
          saveInspection: (_, next) => (inspection = next),
          of: () => assert.unreachable('the baseline is done'),
        },
      }
      const clock = { now: Date.now, monotonic: Date.now }
      const site = { ...run.site, clock, changes, cluster: { snapshot: () => ({ guests: [] }) } }
      return runKeeping(site, run.guest.ref, { baseline }, {}).catch(({ message }) =>
        assert.is(message, 'the baseline is done'),
      )
    }
    sh(`${KEYS}; rm -r /var/backups/jarvis-kept`)
    await renew('take', true)
    assert.is(countKeys(), 2)
    const before = inspection.baseline
    // No new baseline can replace the one with the keys.
    sh('rm -f /applets/df; echo >/applets/df; chmod 755 /applets/df')
    await renew(verb, false)
    assert.is(countKeys(), 0)
    assert.equal([before.hasKeys, inspection.baseline.hasKeys], [true, false])
    assert.ok(inspection.baseline.exists && inspection.baseline.at >= before.at)
    sh('rm /etc/app/wiki /etc/own.key')
    assert.equal(await listGroups(), ['deleted /etc/app/wiki', 'deleted /etc/own.key lacking'])
    sh('rm /applets/df')
    await renew('take', false)
    assert.is(countKeys(), 0)
  })

test('BusyBox lists what the GNU programs list, and no link can forge a row', () => {
  open('busybox')
  const list = (): string => {
    sh('rm -r /var/backups/jarvis-kept')
    take()
    return sh('gzip -dc /var/backups/*/*/*/files.gz | grep -v ^/applets')
  }
  sh(
    `ln -s 'x\n/forged\tl' /etc/a; ln -s 'x\n' /etc/b; ln -s " it's -> " '/etc/c '; : >'/etc/d\ne'`,
  )
  const rows = list()
  sh('find /applets -type l ! -name sh -delete')
  assert.is(rows, list())
  assert.equal(rows.match(/forged|^\/etc\/[b-d].*/gm), ["/etc/c \tl\t-\t0:0\t it's -> "])
})

test('what an entrypoint or an application writes is not blamed, and does not come from the image', async () => {
  open('gnu')
  inWiki('seq 30 >app/settings; echo first >app/shipped.db; : >app/notes; echo new >app/upload')
  assert.equal(await listGroups(), [])
  inWiki('rm app/settings app/notes')
  assert.equal(await listGroups(), [
    `deleted ${WIKI}/app/notes lacking`,
    `deleted ${WIKI}/app/settings lacking`,
  ])
  assert.is(await listRule(plan(`${WIKI}/app/settings`)), 'no-source')
})

test('a file that has come from the image can come from it again', async () => {
  open('gnu')
  inWiki(': >app/wiki')
  const { part } = await plan(`${WIKI}/app/wiki`)
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  sh('rm -r /var/backups/jarvis-kept')
  take()
  inWiki('rm app/wiki')
  assert.equal(await listGroups(), [`deleted ${WIKI}/app/wiki`])
})

test('nothing is written to a container that runs on, would be deleted, or has been replaced', async () => {
  open('gnu')
  inWiki('rm app/wiki')
  const { part } = await plan(`${WIKI}/app/wiki`)
  await baselineKind.keep(run, part)
  const tryAfter = (script: string) => {
    sh(script)
    return listRule(baselineKind.change(run, part))
  }
  assert.is(await tryAfter('echo true >/tmp/temporary'), 'temporary')
  assert.is(sh('cat /tmp/running'), 'true\n')
  assert.is(await tryAfter('rm /tmp/temporary; : >/tmp/stuck'), 'no-layers')
  assert.is(await tryAfter('rm /tmp/stuck; echo b2 >/tmp/id'), 'no-layers')
  assert.equal(await listGroups(), [])
  assert.is(inWiki('ls app/wiki'), '')
})

test('an Undo gives no bit setuid to a file that another user has owned meanwhile', async () => {
  open('gnu')
  const path = 'app/pages/a b'
  inWiki(`chown 0 '${path}'; chmod 4755 '${path}'`)
  const { part } = await plan(`${WIKI}/${path}`)
  await baselineKind.keep(run, part)
  await baselineKind.change(run, part)
  await undo(part)
  assert.is(inWiki(`stat -c '%u %a' '${path}'`), '0 755\n')
})

test('a folder has not moved out of its container', async () => {
  open('gnu')
  inWiki('mv app/pages /opt')
  assert.equal(await listGroups(), [`deleted ${WIKI}/app/pages`])
})

const TOOL = `umask 022; mkdir -p /opt/tool/bin /opt/tool/lib; cd /opt/tool
  for name in bin/tool 'lib/a b.py' lib/c.py notes.txt post.php; do seq 50 >"$name"; done; chmod 755 bin/tool
  find . ! -name post.php -exec touch -d '1 day ago' {} +`
const startedAt = (): number => Math.floor(Date.now() / 1000) - 600
const compareSinceStart = async () => {
  const surveyor = { comparisons: { of: () => ({ since: startedAt() }) } }
  const site = { ...run.site, changes: { ...run.site.changes, surveyor } }
  return (await compareNow({ ...run, site })).files
}
/** The same disk plays the copy of the backup, before it is damaged. */
const pack = (...paths: string[]): string =>
  sh(
    guestScript('pack', `set -f; ${PACK_FORMER}; mkdir -p "$1"; cd "$1"; shift; keep "$@"`),
    locateFetched(run),
    ...paths,
  )

for (const programs of ['gnu', 'busybox'] as const)
  test(`with ${programs}, code comes from a backup only as the baseline has it`, async () => {
    open(programs)
    sh(`${TOOL}; rm -r /var/backups/jarvis-kept`)
    take()
    const paths = ['/opt/tool/bin/tool', '/opt/tool/lib']
    const describe = (): string => sh(`cd /opt; ${DESCRIBE.replace('app*', 'tool')}`)
    const sound = describe()
    const keepAfter = async (script: string, rest = '1') => {
      sh(script)
      pack(...paths)
      sh(`cd /opt/tool; rm -r lib; echo ${rest} >bin/tool`)
      const groups = (await compareSinceStart()).filter(({ path }) => paths.includes(path))
      const part = { since: startedAt(), groups, stops: [] }
      return { part, rule: await listRule(baselineKind.keep(run, part)) }
    }
    sh('cp -a /opt/tool /tmp')
    assert.is((await keepAfter('touch /opt/tool/lib/c.py')).rule, 'not-in-backup')
    const RENEW = 'rm -r /opt/tool; cp -a /tmp/tool /opt'
    assert.is((await keepAfter(RENEW, 'shortened')).rule, 'edited')
    const { part, rule } = await keepAfter(RENEW)
    assert.is(rule, 'none')
    const damaged = describe()
    await baselineKind.change(run, part)
    assert.is(describe(), sound)
    await undo(part)
    assert.is(describe(), damaged)
  })

const SCRIPT = '/opt/tool/lib/c.py'
const describeScript = (): string => sh(`stat -c '%u:%g %a' ${SCRIPT}; cat ${SCRIPT}`)
const openTool = (programs: 'gnu' | 'busybox', mode = '644'): void => {
  open(programs)
  sh(`${TOOL}; chmod ${mode} ${SCRIPT}; rm -r /var/backups/jarvis-kept`)
  take()
}
/** Leaves `rest` of the script, and gives it to another user. The backup is packed already. */
const keepClosed = async (rest: string) => {
  sh(`echo ${rest} >${SCRIPT}; chown 900:900 ${SCRIPT}; chmod 600 ${SCRIPT}`)
  const groups = withoutCopiedData(await compareSinceStart(), run.site.changes, '', [
    { at: Date.now() - hours(1) },
  ])
  const part = { since: startedAt(), groups, closedToo: [SCRIPT], stops: [] }
  return { part, said: await baselineKind.keep(run, part) }
}

for (const programs of ['gnu', 'busybox'] as const)
  test(`with ${programs}, a shorter file of another owner gets its owner back, and its content only if it was cut`, async () => {
    openTool(programs)
    const sound = describeScript()
    sh(`cp -p ${SCRIPT} /tmp`)
    for (const [rest, backup, isBack] of [
      ['1', ':', true],
      ['edited', ':', false],
      ['1', `touch ${SCRIPT}`, false],
    ] as const) {
      sh(`cp -p /tmp/c.py ${SCRIPT}; ${backup}; rm -r ${run.folder}`)
      pack(SCRIPT)
      const { part, said } = await keepClosed(rest)
      const damaged = describeScript()
      for (const _ of [1, 2]) await baselineKind.change(run, part)
      assert.is(describeScript(), isBack ? sound : damaged.replace('900:900 600', '0:0 644'))
      assert.is(said.includes('only the former owner and mode'), !isBack, said)
      await undo(part)
      assert.is(describeScript(), damaged)
    }
  })

test('what another owner has edited gets no bit setuid back', async () => {
  openTool('gnu', '4755')
  pack(SCRIPT)
  assert.is(await listRule(keepClosed('edited')), 'edited')
})

test('a backup that cannot be used leaves the owner and mode to go back', async () => {
  openTool('gnu')
  sh(`echo 1 >${SCRIPT}; chown 900 ${SCRIPT}`)
  const surveyor = { comparisons: { of: () => ({ since: startedAt() }) } }
  const { calls } = await baselineKind.plan({
    ...run,
    site: { ...run.site, changes: { ...run.site.changes, surveyor } },
    differences: [SCRIPT],
    backup: 'nas:backup/deleted',
    findBackups: async () => [{ volid: 'nas:backup/other', at: Date.now() - hours(1) }],
  })
  assert.equal(calls, [`give ${SCRIPT} its former owner and mode`])
})

for (const programs of ['gnu', 'busybox'] as const)
  test(`with ${programs}, who can have written a cut file decides whether it is seen and has a source`, async () => {
    open(programs)
    const files = `till/share/words.lex till/data/config.php till/share/own.lex till/share/private.lex till/inbox/letter.lex
      till/feeds/old.xml till/spool/a.job by-root/lib/words.lex by-root/posts/old.php both/words.lex stray/words.lex`
    sh(`umask 022; mkdir -p /opt; cd /opt; for one in ${files.replace('\n', '')}; do mkdir -p "\${one%/*}"; seq 50 >$one; done
      chown -R 900 till/share/own.lex till/spool; chown 900 till/inbox; chmod 640 till/share/private.lex
      find . -exec touch -d '1 day ago' {} +; seq 50 | tee till/feeds/new.xml >by-root/posts/new.php; rm -r /var/backups/jarvis-kept`)
    const toService = (uid: number, ...places: string[]) => ({
      uid,
      roots: places.map((path) => ({ scope: 'top', path })),
    })
    take(
      ...listUsers([
        toService(900, '/opt/till', '/opt/both'),
        toService(0, '/opt/by-root', '/opt/both'),
      ]),
    )
    sh('cd /opt; find . -type f -exec truncate -s 9 {} +; : >till/spool/lock')
    assert.equal(
      (await compareSinceStart())
        .map(({ path, former }) => `${former ? 'backup' : 'seen'} ${path}`)
        .sort(),
      [
        'backup /opt/till/data/config.php',
        'backup /opt/till/share/words.lex',
        'seen /opt/both/words.lex',
        'seen /opt/by-root/lib/words.lex',
        'seen /opt/stray/words.lex',
        'seen /opt/till/inbox/letter.lex',
        'seen /opt/till/share/own.lex',
        'seen /opt/till/share/private.lex',
      ],
    )
  })

test('a backup is no source of data, nor if it is older than the file or newer than its loss', async () => {
  open('gnu')
  sh(`${TOOL}; rm -r /var/backups/jarvis-kept`)
  take()
  sh('cd /opt/tool; rm bin/tool lib/c.py notes.txt post.php')
  const lost = await compareSinceStart()
  const choose = (hoursAgo: number[], files = {}, program = {}): string[] => {
    const records = {
      surveyOf: () => ({ services: [{ program }] }),
      versions: { dataOf: () => ({ tool: [{ files, loadedAt: 50_000 }] }) },
    }
    const backups = hoursAgo.map((ago) => ({ ago, at: Date.now() - ago * 3_600_000 }))
    return dropData(lost, records, 'guest/1')
      .flatMap((one) => {
        const backup = chooseBackup([one], backups)
        return backup ? `${one.path} ${backup.ago}` : []
      })
      .sort()
  }
  assert.equal(choose([-1, 2, 5, 30]), ['/opt/tool/bin/tool 2', '/opt/tool/lib/c.py 2'])
  assert.equal(choose([-1, 30]), [])
  const beside = (file) => choose([2], { '/opt/tool/lib/new.py': file }).length
  assert.equal(
    [{ isWrittenAtWork: true }, { writtenAt: 60 }, { writtenAt: 40 }].map(beside),
    [1, 1, 2],
  )
  assert.equal(choose([2], {}, { isSite: true, places: { '/opt/tool': '' } }), [])
})

test.run()
