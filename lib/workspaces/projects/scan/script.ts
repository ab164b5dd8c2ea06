/**
 * The program that searches a host. It needs only perl-base, which every Debian and Ubuntu has.
 * It prints lines of `kind key=value&key=value` with percent escapes, and `end` last.
 */
import type { Config } from '../../../base/config/config.ts'
import { EXTENSIONS, MARKERS } from '../markers.ts'
import { GIT_SCRIPT } from './git-script.ts'

export type ScanSettings = Config['projects']

/** For each host. */
export const MAX_PROJECTS = 1000

const EXCLUDED = 'node_modules venv site-packages __pycache__ vendor target lost+found go/pkg'

const COMMON = String.raw`# jarvis: scan projects
use strict;
use Cwd ();
use Fcntl;
use POSIX ();
my %given;
/^(\w+)=(.*)/s and push @{$given{$1}}, $2 for @ARGV;
my ($depth, $max_files, $max_projects, $seconds, $cpu_share) =
  map { $given{$_}[0] } qw(depth files projects seconds cpu);
my %is_marker = map { $_ => 1 } @{$given{marker}};
my %is_source = map { $_ => 1 } @{$given{ending}};
my %is_text = map { $_ => 1 } qw(md yaml yml toml html css);
my $excluded = join "|", map { (m{^/} ? "^" : "/") . quotemeta } @{$given{exclude}};
my $TICKS = POSIX::sysconf(POSIX::_SC_CLK_TCK());
my $deadline = now() + $seconds;
$ENV{PATH} = "/usr/bin:/bin:/usr/local/bin";
$SIG{$_} = sub { exit 1 } for qw(TERM HUP PIPE);
$| = 1;
umask 022;
setpriority 0, 0, 19;
system "ionice -c 3 -p $$ 2>/dev/null";

sub now { (POSIX::times())[0] / $TICKS }

sub report {
  my ($kind, %fields) = @_;
  my @pairs = map { "$_=" . $fields{$_} =~ s/([^ -~]|[%&=])/sprintf "%%%02X", ord $1/ger }
    grep { defined $fields{$_} } keys %fields;
  print "$kind ", join("&", @pairs), "\n";
}

# The first 4 KiB of a regular file; never of a link, pipe or device.
sub head_of {
  lstat $_[0] and -f _ or return "";
  sysopen my $file, $_[0], O_RDONLY | O_NOFOLLOW | O_NONBLOCK or return "";
  sysread $file, my $text, 4096;
  $text // "";
}

sub ticks_of {
  my ($user, $system) = (split " ", head_of("/proc/$_[0]/stat"))[13, 14];
  $user + $system;
}

sub cpu_seconds {
  my ($child) = @_;
  my $ticks = $child ? ticks_of($child) : 0;
  $ticks += $_ for (POSIX::times())[1 .. 4];
  $ticks / $TICKS;
}

# Sleeps, with the child stopped, until the CPU time used is the allowed share.
my ($paced_cpu, $paced_at) = (0, now());
sub pace {
  my ($child) = @_;
  my $cpu = cpu_seconds($child);
  return if $cpu <= $paced_cpu;
  my $pause = ($cpu - $paced_cpu) / $cpu_share - (now() - $paced_at);
  if ($pause > 0) {
    kill "STOP", $child if $child;
    select undef, undef, undef, $pause;
    kill "CONT", $child if $child;
  }
  ($paced_cpu, $paced_at) = ($cpu, now());
}
`

const WALK = String.raw`
# Folders that wait to be read; each takes memory, and containers may have little.
my $MAX_WAITING = 20000;
my (%mounts, %is_root, %visited, @projects, $files);

sub read_mounts {
  open my $table, "<", "/proc/self/mountinfo" or die "Cannot read the mount table: $!\n";
  while (<$table>) {
    my ($inner, $point, $type, $source) =
      map { s/\\([0-7]{3})/chr oct $1/ger } /^\S+ \S+ \S+ (\S+) (\S+) .* - (\S+) (\S*)/;
    my $is_shared = $type =~ /^(nfs4?|cifs|smb3|ceph|fuse\.(glusterfs|sshfs))$/;
    my $is_local = $type =~ /^(ext[234]|xfs|btrfs|zfs|f2fs)$/;
    $mounts{$point} = { inner => $inner, share => $is_shared ? $source : undef, is_local => $is_local };
  }
}

sub mount_of {
  my ($path) = @_;
  $path =~ s{/[^/]*\z}{} until $path eq "" || $mounts{$path};
  $path || "/";
}

# Fails if a link has replaced a part of the path since it was listed. Relative names are safe afterwards.
sub enter {
  my ($path) = @_;
  local $! = 0;
  return 1 if chdir $path and Cwd::getcwd() eq $path;
  report "unread", path => $path if $! != POSIX::ENOENT();
  0;
}

sub count_file {
  my ($folder, $name, $bytes, $modified) = @_;
  my ($ending) = $name =~ /\.(\w+)\z/;
  $folder->{files}++;
  $folder->{bytes} += $bytes;
  $folder->{endings}{$ending}++ if $is_source{$ending};
  $folder->{readme} = $name if $name =~ /^readme(\.(md|rst|txt))?\z/i;
  # Logs and databases of a running service are no change of its project.
  $folder->{modified} = $modified
    if $modified > $folder->{modified} && ($is_source{$ending} || $is_text{$ending} || $is_marker{$name});
}

# Reads at most a fifth of the allowed files, so that one huge folder does not hide its neighbours.
sub read_folder {
  my ($path, $until) = @_;
  enter($path) or return;
  my $listing;
  unless (opendir $listing, ".") { report "unread", path => $path; return }
  return if $visited{join ":", (stat $listing)[0, 1]}++;
  my ($folder, $last) = ({ path => $path, folders => [] }, $files + $max_files / 5);
  local $! = 0;
  while (defined(my $name = readdir $listing)) {
    next if $name eq "." || $name eq "..";
    if (++$files % 256 == 0) { pace(); $last = 0 if now() > $until }
    if ($files > $last || @{$folder->{folders}} > $MAX_WAITING / 2) {
      report "cut", limit => $last ? "files" : "time", path => $path;
      last;
    }
    my $entry = $path eq "/" ? "/$name" : "$path/$name";
    # Before lstat, which would hang on a network storage that does not answer.
    next if $mounts{$entry} && !$mounts{$entry}{is_local};
    my @stat = lstat $name;
    unless (@stat) { next if $! == POSIX::ENOENT(); report "unread", path => $path; return }
    push @{$folder->{markers}}, $name if $is_marker{$name};
    $folder->{has_git} = 1 if $name eq ".git";
    if (-f _) { count_file($folder, $name, @stat[7, 9]) }
    elsif (-d _ && $name !~ /^\./ && $entry !~ /(?:$excluded)\z/o && !$is_root{$entry}) {
      push @{$folder->{folders}}, $entry;
    }
  }
  report "unread", path => $path if $! == POSIX::EIO() || $! == POSIX::ESTALE();
  $folder;
}

sub add_to {
  my ($project, $folder) = @_;
  $project->{$_} += $folder->{$_} for qw(files bytes);
  $project->{endings}{$_} += $folder->{endings}{$_} for keys %{$folder->{endings}};
  $project->{modified} = $folder->{modified} if $folder->{modified} > $project->{modified};
}

# A stray package.json in a root or a home folder must not swallow the projects below it.
sub owns_subfolders {
  my ($project) = @_;
  $project->{path} !~ m{^/(root|home/[^/]+)\z} && ($project->{has_git} || !$is_root{$project->{path}});
}

# Breadth first: a scan that is cut off has found the projects near the root.
sub walk {
  my ($root, $until) = @_;
  my ($last, @queue) = ($files + $max_files, [$root, 0]);
  while (my $next = shift @queue) {
    my ($path, $level, $project) = @$next;
    my $limit = $files > $last || @queue > $MAX_WAITING ? "files"
      : now() > $until ? "time" : @projects >= $max_projects && "projects";
    return report "cut", limit => $limit, path => $root if $limit;
    pace();
    my $folder = read_folder($path, $until) or next;
    if ($folder->{markers} && $level <= $depth && (!$project || $folder->{has_git})) {
      push @projects, $folder;
      $project = owns_subfolders($folder) && $folder;
    } elsif ($project) { add_to($project, $folder) }
    my $below = delete $folder->{folders};
    push @queue, map { [$_, $level + 1, $project] } sort @$below if $project || $level < $depth;
  }
}

sub description {
  head_of($_) =~ /\bdescription"? *[:=] *"((?:[^"\\\n]|\\.)*)"/ and return $1
    for qw(package.json pyproject.toml Cargo.toml composer.json);
  "";
}

sub report_project {
  my ($project) = @_;
  my $path = $project->{path};
  enter($path) or return;
  my $mount = mount_of($path);
  report "project", %$project{qw(path files bytes)}, %{$mounts{$mount} || {}}{qw(share inner)},
    mount => $mount,
    modified => $project->{modified} // (lstat $path)[9] // 0,
    markers => join(" ", sort @{$project->{markers}}),
    endings => join(" ", map { "$_:$project->{endings}{$_}" } keys %{$project->{endings}}),
    description => description(),
    readme => $project->{readme} && head_of($project->{readme}),
    $project->{has_git} ? git_facts($project) : ();
}

read_mounts();
my @roots = grep { !$is_root{$_}++ } map { Cwd::realpath($_) // $_ } @{$given{root}};
report "share", source => $_ for grep { $_ } map { $_->{share} } values %mounts;
# The last third of the time is for git.
walk($roots[$_], now() + ($deadline - $seconds / 3 - now()) / (@roots - $_)) for 0 .. $#roots;
for my $project (@projects) { report_project($project); pace() }
report "cut", limit => "time" if now() > $deadline;
report "end", files => $files;
`

/** The program and its arguments; no shell interprets them. */
export const scanCommand = (roots: readonly string[], settings: ScanSettings): string[] => {
  const given = {
    root: roots,
    exclude: [...EXCLUDED.split(' '), ...settings.exclude.map((path) => path.replace(/\/+$/, ''))],
    marker: [...MARKERS.keys()],
    ending: [...EXTENSIONS.keys()],
    depth: [settings.depth],
    files: [settings.maxFiles],
    projects: [MAX_PROJECTS],
    seconds: [settings.maxMinutes * 60],
    cpu: [settings.cpuPercent / 100],
  }
  const words = Object.entries(given).flatMap(([key, all]) => all.map((value) => `${key}=${value}`))
  return ['perl', '-e', COMMON + GIT_SCRIPT + WALK, ...words]
}
