/** What install.sh does without Proxmox. docs/tested.md lists what ran on a real node. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as assert from 'uvu/assert'
import { root, withFolder } from './cli/driver.ts'
import { missing, skipping, suiteNeeding } from './support/requirements.ts'

const script = suiteNeeding('install.sh', missing('bash') ?? missing('tar') ?? missing('gzip'))
const elsewhere = existsSync('/usr/sbin/pct')
  ? skipping(script, 'the refusal', 'this machine is a Proxmox node')
  : script
const noTerminal = process.platform === 'linux' ? missing('script') : 'it needs Linux'
const onTerminal = noTerminal ? skipping(script, 'the questions', noTerminal) : script

const install = (line: string, cwd = root) => {
  const words = line.split(' ').filter(Boolean)
  const ended = spawnSync('bash', [join(root, 'install.sh'), ...words], { cwd, encoding: 'utf8' })
  return `${ended.status} ${ended.stdout}${ended.stderr}`
}

/** Writes good.tgz, which has the files that the script looks for, and two that it must refuse. */
const writePackages = (cwd: string) => {
  mkdirSync(join(cwd, 'package/dist'), { recursive: true })
  writeFileSync(join(cwd, 'package/dist/jarvis.js'), '')
  execFileSync('tar', ['czf', 'good.tgz', 'package'], { cwd })
  execFileSync('tar', ['czf', 'other.tgz', '-C', 'package', 'dist'], { cwd })
  writeFileSync(join(cwd, 'cut.tgz'), readFileSync(join(cwd, 'good.tgz')).subarray(0, -6))
}

/** The script without its last line, which calls `main`, and with stand-ins for all that needs a node. */
const WITHOUT_NODE = `
source <(sed '$d' "$SCRIPT")
read_options jarvis.tgz "$@"
for name in choose check_version create is_running install_program authorize add_hook add_login drop_login \\
  run rows setting ip ssh pveum perl openssl; do eval "$name() { :; }"; done
inside() { say "inside: $*" && say 'restrict,pty ssh-ed25519 AAAA' http://jarvis:4000 >"$log"; }
mkdir bridge
[[ ! -v INSTALLED ]] || { id=x conf=conf; echo '#jarvis-install=x (' >conf; setting() { echo bridge=../../..$PWD; }; }
node=pve secret=x arch=amd64 vmid=101 files=@libsql/linux-x64-gnu/ log=log bridge=../../..$PWD
install_jarvis
`

/** What a terminal shows during an installation in which `answers` are typed. */
const dialogue = (options: string, answers: readonly string[] = [], env = {}): Promise<string> =>
  withFolder((cwd) => {
    writeFileSync(join(cwd, 'run.sh'), WITHOUT_NODE)
    return execFileSync('script', ['-qec', `bash run.sh ${options}`, '/dev/null'], {
      cwd,
      env: { PATH: process.env.PATH, SCRIPT: join(root, 'install.sh'), ...env },
      input: answers.map((answer) => `${answer}\n`).join(''),
      encoding: 'utf8',
    })
  })

script('the spare line of the key is replaced and removed, and other keys stay', () =>
  withFolder((HOME) => {
    const keys = join(HOME, '.ssh/authorized_keys2')
    mkdirSync(join(HOME, '.ssh'))
    writeFileSync(keys, 'ssh-rsa OTHER jarvis-xy')
    const keysAfter = (calls: string): string => {
      const line = `source <(sed '$d' install.sh); id=x node=pve; rows() { echo node pve -; }; ${calls}`
      execFileSync('bash', ['-c', line], { cwd: root, env: { PATH: process.env.PATH, HOME } })
      return readFileSync(keys, 'utf8')
    }
    assert.is(
      keysAfter('authorize_spare "ssh-rsa OLD"; authorize_spare "ssh-rsa NEW"'),
      'ssh-rsa OTHER jarvis-xy\nssh-rsa NEW jarvis-x\n',
    )
    assert.is(keysAfter('authorize_spare'), 'ssh-rsa OTHER jarvis-xy\n')
    assert.match(keysAfter('rows() { false; }; authorize_spare "ssh-rsa NEW"'), 'NEW jarvis-x')
    writeFileSync(keys, 'ssh-rsa AAAA/own spare jarvis\nssh-rsa AAAA/other spare jarvis\n')
    assert.is(keysAfter('former=AAAA/own; authorize_spare'), 'ssh-rsa AAAA/other spare jarvis\n')
  }),
)

script('after a restart of the network, the hook reconnects only the container of Jarvis', () =>
  withFolder((cwd) => {
    const write = (path: string, text: string): void => {
      mkdirSync(dirname(join(cwd, path)), { recursive: true })
      writeFileSync(join(cwd, path), `${text}\n`, { mode: 0o755 })
    }
    const card = 'name=eth0,bridge=vmbr0,type=veth'
    write(
      'etc/pve/lxc/100.conf',
      `#jarvis-install=x\nnet0: ${card}\nnet1: bridge=vmbr01\nnet2: ${card},link_down=1`,
    )
    write('etc/pve/lxc/101.conf', `net0: ${card}\n[former]\n#jarvis-install=x`)
    write('usr/share/lxc/lxcnetaddbr', '#!/bin/sh\necho "$LXC_NAME: $*"; exit 1')
    const line = `source <(sed '$d' install.sh); node=pve HOOK=$ROOT/hook; rows() { echo node pve -; }
      RECONNECT=$(sed -E "s,/(sys|etc|usr)/,$ROOT&,g" <<<"$RECONNECT"); add_hook; IFACE=vmbr0 $HOOK`
    const runWith = (...paths: string[]): string => {
      for (const path of paths) write(`sys/class/net/${path}`, '')
      const env = { PATH: process.env.PATH, ROOT: cwd }
      return execFileSync('bash', ['-c', line], { cwd: root, env, encoding: 'utf8' })
    }
    const plugged = '100: 100 net up veth veth100i0\n'
    assert.is(runWith('vmbr0/mtu'), '')
    const ports = ['veth100i0', 'veth100i1', 'veth100i2', 'veth101i0', 'veth102i0']
    assert.is(runWith(...ports.map((port) => `${port}/mtu`)), plugged)
    assert.is(runWith('veth100i0/master'), '')
    assert.is(runWith('fwpr100p0/mtu'), plugged)
    assert.is(runWith('fwpr100p0/master'), '')
  }),
)

const lacksJson = spawnSync('perl', ['-MJSON', '-e1']).status !== 0
const withJson = lacksJson ? skipping(script, 'the login', 'Perl lacks JSON') : script

withJson('the token for the login heeds the token policy', () => {
  const commandsUnder = (options: object): string => {
    const line = `source <(sed '$d' install.sh); id=x
      pvesh() { echo "$OPTIONS"; }; date() { echo 1000; }; run() { "$@"; }
      pveum() { echo "$*" >&2; echo '{"value":"s"}'; }; add_login`
    const env = { ...process.env, OPTIONS: JSON.stringify(options) }
    return spawnSync('bash', ['-c', line], { cwd: root, env, encoding: 'utf8' }).stderr
  }
  assert.match(commandsUnder({}), /--privsep 0 --expire 1600 .*\n$/)
  const policy = { 'require-privilege-separation': 1, 'max-lifetime': 300 }
  assert.match(
    commandsUnder({ 'token-policy': policy }),
    /--privsep 1 --expire 1300 .*\nacl modify \/ --tokens root@pam!setup-x --roles Administrator/,
  )
})

script('the manual has every option of the help', () => {
  const help = install('--help')
  assert.match(help, /^0 Usage/)
  const manual = readFileSync(join(root, 'docs/reference/deployment.md'), 'utf8')
  for (const option of help.match(/--[a-z-]+/g)!) assert.match(manual, option)
})

script('wrong arguments are named, with exit code 2', () => {
  for (const [line, said] of [
    ['--update --ha', 'takes only'],
    ['--keep-copies --no-ssh', '--keep-copies needs the SSH key'],
    ['a.tgz b.tgz', 'Name one package'],
    ['a.tgz --dryrun', '--dryrun is not an option'],
    ['a.tgz --vmid', '--vmid needs a value'],
    ['a.tgz --storage --yes', '--storage needs a value'],
    ['a.tgz --vmid=99', 'from 100 on, not 99'],
    ['a.tgz --hostname my_box', 'my_box is not a host name'],
    ['a.tgz --bridge vmbr0,mtu=5', 'a plain name'],
    ['a.tgz --bridge vmbr1,tag=20', '--bridge vmbr1 --vlan 20'],
    ['a.tgz --bridge vmbr1.20', '--bridge vmbr1 --vlan 20'],
    ['a.tgz --vlan 4095', 'from 1 to 4094, not 4095'],
    ['a.tgz --vlan 0', 'from 1 to 4094'],
    ['a.tgz --vlan ten', 'from 1 to 4094'],
    ['a.tgz --ip 192.168.1.20 --gateway 192.168.1.1', 'fixed address'],
    ['a.tgz --ip 192.168.1.256/24 --gateway 192.168.1.1', 'fixed address'],
    ['a.tgz --ip 192.168.1.20/24', 'fixed address'],
    ['--remove a.tgz', 'takes only'],
    ['--remove --ha', 'takes only'],
    ['--remove --crash-evidence', 'takes only'],
    ['a.tgz --crash-evidence --no-ssh', '--crash-evidence needs the SSH key'],
  ] as const)
    assert.match(install(line), new RegExp(`^2 install.sh: .*${said}`), line)
})

script('a truncated package, another archive, a missing file and a wrong backup are refused', () =>
  withFolder((folder) => {
    writePackages(folder)
    assert.match(install('cut.tgz', folder), /^1 .*incomplete or damaged/)
    assert.match(install('other.tgz', folder), /^1 .*not a package of Jarvis/)
    assert.match(install('none.tgz', folder), /^1 .*none.tgz is not a file/)
    assert.match(install('good.tgz --restore cut.tgz', folder), /^1 .*not a backup of Jarvis/)
  }),
)

elsewhere('another machine is told what to use instead', () =>
  withFolder((folder) => {
    writePackages(folder)
    for (const line of [
      'good.tgz --vlan 4094 --ip 192.168.1.20/24 --gateway=192.168.1.1',
      '--remove',
      '',
    ])
      assert.match(install(line, folder), /^1 .*not a Proxmox VE node.*service install/s)
  }),
)

onTerminal('crash evidence is enabled only by its option or by a yes to its question', async () => {
  for (const [options, answers, isAsked, isEnabled] of [
    ['', ['yes', 'yes', 'no', 'no', 'yes'], true, true],
    ['', ['', '', '', '', ''], true, true],
    ['', ['yes', 'no', 'no', 'no', 'yes'], true, false],
    ['', ['no', 'yes'], false, false],
    ['--no-ssh', ['yes'], false, false],
    ['--crash-evidence', ['yes', 'no', 'no', 'yes'], false, true],
    ['--crash-evidence', ['no', 'yes'], false, false],
    ['--yes', [], false, false],
    ['--yes --crash-evidence', [], false, true],
  ] as const) {
    const shown = await dialogue(options, answers)
    const setup = /inside: jarvis setup .*--login-token.*/.exec(shown)![0]
    assert.is(shown.includes('Enable crash evidence?'), isAsked, `asked: ${options} ${answers}`)
    assert.is(setup.includes('--crash-evidence'), isEnabled, `enabled: ${options} ${answers}`)
  }
})

script('without a package, it needs a whole checkout around it', () =>
  withFolder((cwd) => {
    const run = () => spawnSync('bash', ['install.sh'], { cwd, encoding: 'utf8' }).stderr
    writeFileSync(join(cwd, 'install.sh'), readFileSync(join(root, 'install.sh')))
    assert.match(run(), 'Name the package')
    mkdirSync(join(cwd, 'cli'))
    writeFileSync(join(cwd, 'cli/build.ts'), '')
    assert.match(run(), 'This checkout is incomplete')
  }),
)

onTerminal(
  'copies of files are kept only by their option or by a yes to their question',
  async () => {
    for (const [options, answers, isKept] of [
      ['', ['yes', 'no', 'yes', 'no', 'yes'], true],
      ['', ['yes', 'yes', 'no', 'no', 'yes'], false],
      ['--yes', [], false],
      ['--yes --keep-copies', [], true],
    ] as const)
      assert.is(
        /inside: jarvis setup .*--keep-copies/.test(await dialogue(options, answers)),
        isKept,
      )
  },
)

onTerminal('its proposal has every consent that the browser ticks', async () => {
  const readSetup = async (options, answers) =>
    /inside: jarvis setup .*--login-token.*/.exec(await dialogue(options, answers))[0]
  assert.match(
    await readSetup('', ['', '', '', '', '']),
    '--ssh-key new --crash-evidence --keep-copies --keep-versions --fix-when-away',
  )
  assert.not.match(await readSetup('', ['', '', '', 'no', '']), '--fix-when-away')
  assert.not.match(await readSetup('--yes', []), '--fix-when-away')
  assert.match(await readSetup('--yes --fix-when-away', []), '--fix-when-away')
})

onTerminal(
  'versions are kept only by their option or by a yes to a question that names them',
  async () => {
    assert.match(
      await dialogue('', ['yes', 'no', 'no', 'no', 'yes']),
      'and of the versions that work?',
    )
    for (const [options, answers, isKept] of [
      ['', ['yes', 'no', 'yes', 'no', 'yes'], true],
      ['--yes --keep-copies', [], false],
      ['--yes --keep-versions', [], true],
    ] as const)
      assert.is(
        /inside: jarvis setup .*--keep-versions/.test(await dialogue(options, answers)),
        isKept,
      )
  },
)

onTerminal('the plan says what becomes of crash evidence', async () => {
  const planned = /- Enable crash evidence.*two small files/
  assert.match(await dialogue('--dry-run'), planned)
  assert.match(await dialogue('--dry-run --yes --crash-evidence'), planned)
  assert.not.match(await dialogue('--dry-run --no-ssh'), planned)
  const unattended = await dialogue('--dry-run --yes')
  assert.not.match(unattended, planned)
  assert.match(unattended, 'add --crash-evidence')
})

script(
  'a second run adds no hook to the nodes of an owner who has declined the SSH key',
  async () => {
    assert.match(await dialogue('--dry-run'), 'With the SSH key, add')
    const again = await dialogue('--dry-run', [], { INSTALLED: 'yes' })
    assert.match(again, 'Restart Jarvis in container 101')
    assert.not.match(again, 'With the SSH key, add')
  },
)

script.run()
