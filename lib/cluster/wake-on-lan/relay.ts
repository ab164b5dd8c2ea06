/** Lets a node send a magic packet over SSH, because Proxmox sends one only to the MAC address in its own options. */
import { magicPacket, type WakeOptions, type WakeTarget } from './magic-packet.ts'

/**
 * Every node has Perl. Linux sends a packet for 255.255.255.255 through the card that has its source
 * address, so it goes out by the default route, and again by the card that leads to the sleeping node.
 */
const PERL = `
my ($packet, $broadcast, $port, $node) = @ARGV;
my $route = $node && IO::Socket::INET->new(Proto => "udp", PeerAddr => $node, PeerPort => $port);
my $sent = 0;
for my $source ("0.0.0.0", $route ? $route->sockhost : ()) {
  my $socket = IO::Socket::INET->new(Proto => "udp", LocalAddr => $source, Broadcast => 1) or next;
  for (1 .. 3) {
    $sent++ if send($socket, pack("H*", $packet), 0, pack_sockaddr_in($port, inet_aton($broadcast)));
  }
}
exit($sent ? 0 : 1);
`

/** The command exits with 0 if a packet has left the node. */
export const relayCommand = (
  { mac, address = '' }: WakeTarget,
  { broadcast = '255.255.255.255', port = 9 }: WakeOptions,
): string[] => [
  'perl',
  '-MIO::Socket::INET',
  '-e',
  PERL,
  magicPacket(mac).toString('hex'),
  broadcast,
  String(port),
  address,
]
