/**
 * Runs commands on a host so that they can read but change nothing: as a user that owns nothing,
 * without capabilities, with read-only files, and without control sockets and network. Each step
 * keeps only what its rule names. The host needs unshare, setpriv, perl and Linux 5.12.
 */
import type { AllowedStep } from '../../safety/commands/command-policy.ts'
import type { SandboxAccess } from '../../safety/commands/rule.ts'
import { quote } from './command.ts'

/**
 * A user id that systemd leaves unused (systemd.io/UIDS-GIDS), so that no process on the host has
 * it. It also exists in unprivileged containers.
 */
const UNUSED = 65_533
/** The system bus refuses users without a name (dbus 1.14). */
const NOBODY = 65_534

const CAPABILITIES = ['dac_read_search', 'net_admin', 'net_raw', 'sys_resource', 'syslog'] as const

/** Groups that may read these files. Hosts without a group just do not have it. */
const GROUPS: Partial<Record<SandboxAccess, string>> = {
  logs: 'adm systemd-journal',
  cluster: 'www-data',
}

/** Files of /run that programs read: journal, sessions, descriptions of devices. No sockets. */
const FILES =
  'log utmp reboot-required reboot-required.pkgs netns mount udev/data systemd/system systemd/sessions systemd/users systemd/seats systemd/container'
const SERVICES =
  'dbus/system_bus_socket systemd/netif systemd/generator systemd/generator.late systemd/transient'

/**
 * Folders in which daemons without root rights create files. A command that may read every file must not
 * follow a link there, because it could lead to any of them.
 */
const FOREIGN = '/var/log'

/**
 * Prepares the files of the new namespace, as root. It shows the mount table of the host, because
 * its own says that everything is read-only. The numbers are those of the system calls `mount` and
 * `mount_setattr`; only the second is the same on all processors.
 */
const PREPARE = `use Config;
umask 022;
my ($visible, $groups, $foreign, @setpriv) = @ARGV;
sub fail { print STDERR "sandbox: $_[0]: $!\\n"; exit 125 }
my ($mount) = map { /^x86_64/ ? 165 : /^aarch64/ ? 40 : fail("processor $_") } $Config{archname};
sub mount {
  my ($from, $to, $type, $flags, $options) = @_;
  syscall($mount, $from, $to, $type, $flags, $options) == 0 or fail("mount $to");
}
my ($BIND, $RECURSIVE, $REMOUNT, $NOSUID_NODEV_NOEXEC, $NO_LINKS) = (4096, 16384, 32, 14, 256);
mount("/proc/1/$_", "/proc/$$/$_", "", $BIND, "") for "mounts", "mountinfo";
my $hides = $visible ne "all";
if ($hides) {
  chdir "/run" or fail("/run");
  mount("none", "/run", "tmpfs", 0, "mode=755,size=64k");
  mkdir "/run/$_" for qw(dbus systemd udev tmp);
  for (grep { -e } split / /, $visible) {
    -d $_ ? mkdir "/run/$_" : open my $file, ">", "/run/$_";
    mount($_, "/run/$_", "", $BIND | $RECURSIVE, "");
  }
}
for (grep { -d } split / /, $foreign) {
  mount($_, $_, "", $BIND, "");
  mount("none", $_, "", $REMOUNT | $BIND | $NO_LINKS, "");
}
my ($root, $read_only) = ("/", pack "Q4", 1, 0, 0, 0);
syscall(442, -100, $root, 0x8000, $read_only, 32) == 0 or fail("mount_setattr");
mount("none", "/run/tmp", "tmpfs", $NOSUID_NODEV_NOEXEC, "mode=1777,size=16m") if $hides;
%ENV = (PATH => "/usr/sbin:/usr/bin:/sbin:/bin", LANG => "C.UTF-8", $hides ? (TMPDIR => "/run/tmp") : ());
umask 077;
chdir "/";
my @ids = grep { defined } map { scalar getgrnam $_ } split / /, $groups;
exec "setpriv", @ids ? "--groups=" . join(",", @ids) : "--clear-groups", @setpriv;
fail("setpriv");`

/**
 * The arguments that run these steps, each in a sandbox of its own. Steps that need root run as
 * they are. The result must be started as root.
 */
export const sandboxed = (steps: readonly AllowedStep[]): string[] => {
  const [only] = steps
  if (steps.length === 1) return stepWords(only!)
  // The shell of root sees only operators and quoted words. It gets the long script once, as $0.
  const written = (word: string) => (word === PREPARE ? '"$0"' : quote(word))
  const line = steps
    .map((step) => `${step.operator} ${stepWords(step).map(written).join(' ')}`)
    .join(' ')
  return ['sh', '-c', line.trim(), PREPARE]
}

const stepWords = (step: AllowedStep): string[] =>
  isOutside(step) ? program(step) : [...enter(step.access), ...program(step)]

/** Patterns and redirections need a shell, which runs inside the sandbox. */
const program = ({ args, redirects }: AllowedStep): string[] =>
  redirects.length > 0 || args.some((a) => a.glob)
    ? ['sh', '-c', ['exec', ...args.map((a) => a.written), ...redirects].join(' ')]
    : args.map((a) => a.value)

const enter = (access: readonly SandboxAccess[]): string[] => {
  const has = (name: SandboxAccess) => access.includes(name)
  const visible = has('run') ? 'all' : has('services') ? `${FILES} ${SERVICES}` : FILES
  const groups = access.flatMap((name) => GROUPS[name] ?? []).join(' ')
  const kept = ['-all', ...CAPABILITIES.filter(has).map((name) => `+${name}`)].join(',')
  const namespaces = [
    '--mount',
    ...(has('network') ? [] : ['--net']),
    ...(has('ipc') ? [] : ['--ipc']),
  ]
  const id = has('services') ? NOBODY : UNUSED
  const user = [`--reuid=${id}`, `--regid=${id}`, '--no-new-privs']
  const capabilities = [`--inh-caps=${kept}`, `--ambient-caps=${kept}`, `--bounding-set=${kept}`]
  const foreign = has('dac_read_search') ? FOREIGN : ''
  const prepare = ['perl', '-e', PREPARE, visible, groups, foreign]
  return ['unshare', ...namespaces, '--', ...prepare, ...user, ...capabilities, '--']
}

/**
 * Why a sandbox could not be built, so that its step did not run. Undefined if all were built. No
 * rule allows a program with one of these names, so such a line comes from the sandbox.
 */
export const sandboxError = (
  steps: readonly AllowedStep[],
  { stderr }: { stderr: string },
): string | undefined =>
  steps.every(isOutside)
    ? undefined
    : /^(?:unshare: |sandbox: |setpriv: (?!failed to execute)).+$/m.exec(stderr)?.[0]

/** Whether a step needs root, and so has no sandbox. */
export const isOutside = ({ access }: AllowedStep): boolean => access.includes('root')
