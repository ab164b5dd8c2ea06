/**
 * The part of the scan script that reads a repository.
 *
 * The configuration of a repository can name programs (core.fsmonitor, filters, gpg.program, the
 * remote of a partial clone), and no option of git turns all of them off. So git never sees it:
 * git gets a temporary folder with links to the data alone, and runs as the repository's owner.
 */
export const GIT_SCRIPT = String.raw`
my @GIT_DATA = qw(objects refs packed-refs shallow info logs);
# Line endings, and links checked out as files, are no changes: the settings behind them are not read.
my @GIT_SETTINGS = qw(core.preloadIndex=false index.threads=1
  core.fileMode=false core.autocrlf=input core.symlinks=false);
my ($GIT_CPU_S, $GIT_IDLE_S, $GIT_MEMORY_KIB, $MAX_COUNT) = (2, 10, 262144, 10000);
my $NO_GROUP = 65534;
my ($view, $git_pid);

sub remove_view {
  return unless $view;
  opendir my $folder, $view;
  unlink map { "$view/$_" } readdir $folder;
  rmdir $view;
  undef $view;
}
END { kill "KILL", $git_pid if $git_pid; remove_view() }

sub make_view {
  my ($own, $common, $head) = @_;
  ($view) = grep { mkdir $_, 0755 } "/tmp/jarvis-scan-$$-" . int rand 1e9 or return;
  symlink "$common/$_", "$view/$_" for @GIT_DATA;
  symlink "$own/index", "$view/index";
  open my $file, ">", "$view/HEAD" or return;
  print $file $head;
  close $file;
}

sub exec_git {
  my ($project, @words) = @_;
  my ($uid, $gid) = @{$project->{owner}};
  if ($> == 0 && $uid != 0) {
    $) = "$gid $gid";
    POSIX::setgid($gid) && POSIX::setuid($uid) or return;
  }
  open STDIN, "<", "/dev/null";
  open STDERR, ">", "/dev/null";
  %ENV = (PATH => $ENV{PATH}, GIT_DIR => $view, GIT_WORK_TREE => ".",
    GIT_CONFIG_NOSYSTEM => 1, GIT_OPTIONAL_LOCKS => 0);
  exec "sh", "-c", "ulimit -c 0; ulimit -t $GIT_CPU_S; ulimit -d $GIT_MEMORY_KIB; " . q(exec git "$@"),
    "sh", map({ ("-c", $_) } @GIT_SETTINGS), @words;
}

# The output of git; undef if it failed, reached a limit or hung.
sub git {
  return if now() > $deadline;
  $git_pid = open(my $pipe, "-|") // return;
  if (!$git_pid) { exec_git(@_); POSIX::_exit(127) }
  my ($output, $worked_at, $ticks, $has_ended) = ("", now());
  vec(my $watched = "", fileno $pipe, 1) = 1;
  until ($has_ended || now() > $deadline || now() > $worked_at + $GIT_IDLE_S || length $output > 1e6) {
    $has_ended = !sysread $pipe, $output, 65536, length $output
      if select(my $ready = $watched, undef, undef, 0.02) > 0;
    pace($git_pid);
    ($worked_at, $ticks) = (now(), ticks_of($git_pid)) if ticks_of($git_pid) > $ticks;
  }
  kill "KILL", $git_pid unless $has_ended;
  my $is_ok = close $pipe;
  undef $git_pid;
  $is_ok ? $output : undef;
}

# Worktrees and submodules name their folders in files.
sub named_folder {
  my ($base, $text) = @_;
  my ($path) = $text =~ /^(?:gitdir: )?(.+)/ or return;
  $path =~ m{^/} ? $path : "$base/$path";
}

sub remote_in {
  my %urls = reverse map { /^remote "(.*)"\](?s:.*?)^[ \t]*url *= *"?([^\s"]+)/m ? ($2, $1) : () }
    split /^[ \t]*\[/m, shift;
  $urls{origin} // $urls{(sort keys %urls)[0]};
}

# The owner of the folder can replace a .git of root. A chown often leaves the group of root behind.
sub owner {
  my ($owner) = grep { $_->[0] } map { [(lstat)[4, 5]] } ".git", ".";
  $owner ? [$owner->[0], $owner->[1] || $NO_GROUP] : [0, 0];
}

# With the rights of the owner, who can point these files at any repository of the host.
sub read_repository {
  my ($path, $uid, $gid) = @_;
  my $is_root = $> == 0;
  local $) = "$gid $gid" if $is_root;
  local $> = $uid if $is_root;
  return if $is_root && $> != $uid;
  my $own = named_folder($path, head_of("$path/.git")) // "$path/.git";
  my $common = named_folder($own, head_of("$own/commondir")) // $own;
  ($own, $common, head_of("$own/HEAD"), head_of("$common/config"));
}

# Of the project in the current folder.
sub git_facts {
  my ($project) = @_;
  $project->{owner} = owner();
  my ($own, $common, $head, $config) = read_repository($project->{path}, @{$project->{owner}}) or return;
  my %facts = (remote => remote_in($config));
  return %facts if $config =~ /= *(sha256|reftable)$/m;
  ($facts{branch}) = $head =~ m{^ref: refs/heads/(.+)};
  if (make_view($own, $common, $head)) {
    @facts{qw(committed commit)} = split " ", git($project, qw(rev-list -1 --timestamp HEAD --));
    $facts{unpushed} = git($project, "rev-list", "-$MAX_COUNT",
      qw(--count --ignore-missing HEAD --branches --not --remotes --));
    $facts{stashes} = git($project, qw(rev-list --count --ignore-missing --walk-reflogs refs/stash --));
    my $status = git($project, qw(status --porcelain --no-renames --ignore-submodules=all));
    $facts{uncommitted} = $status =~ tr/\n// if defined $status;
  }
  remove_view();
  %facts;
}
`
