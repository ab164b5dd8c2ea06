/**
 * The Perl that uses the sockets of a VM on its node. `qm` would take a second of processor time for
 * each call, and has the agent log a ping before each command and the whole text of each script.
 */

/** The exit code for a VM that has no socket for an agent. */
export const NO_SOCKET = 69
/** The exit code for an agent that has not taken the request. */
export const SILENT = 68
/** The exit code for an agent that has taken the request, and has not answered it. */
export const SLOW = 75

/** Each socket serves one client at a time, so a connection lasts for one request. */
const PRELUDE = `use Socket;
$SIG{PIPE} = 'IGNORE'; $SIG{ALRM} = sub { die };
my $vmid = shift;
sub within { my ($limit, $work) = @_; my $result = eval { alarm $limit; $work->() }; alarm 0; $result }
sub dial {
  socket(my $socket, AF_UNIX, SOCK_STREAM, 0);
  connect($socket, pack_sockaddr_un("/run/qemu-server/$vmid.$_[0]")) or die;
  select((select($socket), $| = 1)[0]); $socket
}`

/**
 * Takes the VMID, the seconds for all, the seconds until the first poll, and a command of the agent. For
 * `exec`, a script and the arguments of `sh -s` follow. Prints the last answer of the agent. The byte 255
 * makes the agent drop the rest of an earlier request (QEMU, qga/qapi-schema.json, guest-sync-delimited).
 * The braces make the shell read the whole script before a command of it can read from the same input.
 * `feed` is an `exec` that passes the standard input on to the script.
 */
export const AGENT = String.raw`# jarvis agent
${PRELUDE}
use MIME::Base64;
my ($limit, $gap, $command, $script, @words) = @ARGV;
my $end = time + $limit;
-S "/run/qemu-server/$vmid.qga" or exit ${NO_SOCKET};
sub ask {
  my ($name, $arguments) = @_; my $id = int rand 1e9;
  my $socket = within(4, sub {
    my $socket = dial('qga');
    print $socket qq(\xff{"execute":"guest-sync-delimited","arguments":{"id":$id}}\n);
    while (<$socket>) { return $socket if /"return": ?$id\b/ }
    undef
  }) or return;
  within(15, sub { print $socket qq({"execute":"guest-$name","arguments":{$arguments}}\n); scalar <$socket> }) // ''
}
sub quoted { '"' . ($_[0] =~ s/["\\\x00-\x1f]/sprintf '\\u%04x', ord $&/ger) . '"' }
my $input = '</dev/null';
($command, $input) = ('exec', "<<'JARVIS_INPUT'\n" . join('', <STDIN>) . 'JARVIS_INPUT') if $command eq 'feed';
my $arguments = $command ne 'exec' ? '' : sprintf '"path":"sh","capture-output":true,"arg":[%s],"input-data":"%s"',
  join(',', map { quoted($_) } '-s', @words), encode_base64("{ shift\n$script\n} $input\n", '');
my $answer = ask($command, $arguments) // exit ${SILENT};
$answer or exit ${SLOW};
my ($pid) = $answer =~ /^\{"return": ?\{"pid": ?(\d+)/;
my $longest = $gap > 1 ? 2 * $gap : 2;
while ($pid && $answer !~ /"exited": ?true|^\{"error"/ && time < $end) {
  select undef, undef, undef, $gap < $end - time ? $gap : $end - time;
  $gap = 2 * $gap < $longest ? 2 * $gap : $longest;
  $answer = ask('exec-status', qq("pid":$pid)) || $answer;
}
print $answer;`

/**
 * Takes the VMID. Prints whether a program in the VM holds the port of the agent open, and the totals of
 * what the VM has sent to the network and has read or written.
 */
export const SIGNS = String.raw`# jarvis signs
${PRELUDE}
my ($ports, $disks) = @{ within(5, sub {
  my $socket = dial('qmp');
  [map { print $socket qq({"execute":"$_"}\n); my $line; 1 while ($line = <$socket> // die) !~ /^\{"return"/; $line }
    qw(qmp_capabilities query-chardev query-blockstats)]
}) // exit ${SILENT} }[1, 2];
my ($port) = grep { /"label": ?"qga0"/ } split /\}/, $ports;
my ($sent, $moved) = (0, 0);
for (glob "/sys/class/net/tap$vmid" . 'i*/statistics/rx_bytes') { open my $file, '<', $_ or next; $sent += <$file> }
$moved += $_ for $disks =~ /"(?:rd|wr)_bytes": ?(\d+)/g;
printf "%s %.0f %.0f\n", $port =~ /"frontend-open": ?true/ ? 'open' : 'closed', $sent, $moved;`
