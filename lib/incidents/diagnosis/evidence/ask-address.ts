/** Asks the network of a guest which cards answer for the address of that guest. */
import { isIPv4 } from 'node:net'
import { guestScript } from '../../../cluster/machine.ts'
import { type Asking, entering, run } from './ask-inside.ts'

const MOST_CARDS = 5

/**
 * Takes the address, and prints the MAC address of each answer within a second. The question is an ARP probe
 * (RFC 5227), which changes no ARP cache. It leaves through the guest's own card, and so reaches its VLAN.
 */
export const ASK_ADDRESS = guestScript(
  'ask-address',
  `${entering('perl')}
index=$($enter ip -o -4 address show to "$1/32" | sed -n '1s/:.*//p')
[ -n "$index" ] || exit 0
$enter perl -e '
  my ($index, $address) = (shift, pack "C4", split /[.]/, shift);
  my $link = sub { pack "S n i S C C a8", 17, 0x806, $index, 0, 0, 6, shift };
  socket my $socket, 17, 2, 0 or exit;
  bind $socket, $link->("") or exit;
  my $own = substr getsockname($socket), 12, 6;
  send $socket, pack("n n C C n a6 a4 a6 a4", 1, 0x800, 6, 4, 1, $own, "", "", $address), 0, $link->(chr(255) x 6);
  $| = 1; $SIG{ALRM} = sub { exit }; alarm 1;
  while (defined recv $socket, my $packet, 64, 0) {
    my ($verb, $card, $from) = unpack "x6 n a6 a4", $packet;
    print join(":", unpack "(H2)6", $card), "\\n" if $verb == 2 && $from eq $address && !$seen{$card}++;
  }' "$index" "$1"`,
)

/** Returns MAC addresses in lower case. Throws like `Ssh.exec`. */
export const listAnsweringCards = async (asking: Asking, address: string): Promise<string[]> => {
  const output = isIPv4(address) ? await run(asking, ASK_ADDRESS, [address], 1) : undefined
  return (output?.match(/^(?:[\da-f]{2}:){5}[\da-f]{2}$/gm) ?? []).slice(0, MOST_CARDS)
}
