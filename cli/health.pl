# The health check of the image. It asks over the control socket, so the port and TLS do not matter.
# Perl is part of every Debian image, and starts in a fraction of the time that Node needs.
use strict;
use Socket;

# Demo mode has a folder of its own, and control.ts moves a socket whose path is too long.
for my $folder ($ENV{JARVIS_DATA}, "$ENV{JARVIS_DATA}/lab") {
  my $path = "$folder/control.sock";
  if (open my $pointer, '<', "$folder/control.path") { chomp($path = <$pointer>) }
  socket my $server, AF_UNIX, SOCK_STREAM, 0;
  connect $server, pack_sockaddr_un($path) or next;
  syswrite $server, "GET /healthz HTTP/1.0\r\nHost: localhost\r\n\r\n";
  my ($status) = <$server>;
  exit 0 if $status =~ m{^HTTP/\S+ 200 };
}
print "Jarvis does not answer.\n";
exit 1;
