#!/bin/sh
# Makes the layer $1, in mount and process namespaces of its own. It holds what the commands $3 write over
# the layers $2. Without commands, it is a copy of the system $2 that belongs to the users of guests.
set -eu
[ ! -d "$1" ] || exit 0
# shellcheck source=/dev/null
. "${0%/*}/users.sh"
part=$1.part
rm -rf "$part"
trap 'rm -rf --one-file-system "$part"' EXIT
install -d -o 100000 -g 100000 "$part/files" "$part/work"
open_users --uts
if [ -z "$3" ]; then
  tar -C "$2" --numeric-owner --exclude './dev/*' -c . | nsenter -t "${holder:?}" -U tar -C "$part/files" -x
else
  mount -t overlay -o "lowerdir=$2,upperdir=$part/files,workdir=$part/work,index=off" overlay /mnt
  mount -t tmpfs -o mode=755,uid=100000,gid=100000 tmpfs /mnt/run
  # How this machine reaches the registries is lent through /run, and so stays out of the layer.
  for name in resolv.conf hosts; do
    cp "/etc/$name" /mnt/run/
    [ -e "/mnt/etc/$name" ] || install -m 644 -o 100000 -g 100000 /dev/null "/mnt/etc/$name"
    mount --bind "/mnt/run/$name" "/mnt/etc/$name"
  done
  cp /etc/ssl/certs/ca-certificates.crt /mnt/run/ca.crt
  apt-config dump | grep -E '^Acquire::(Check-|https?::Proxy)' >/mnt/run/apt.conf || true
  echo 'Acquire::https::CaInfo "/run/ca.crt"; DPkg::Options:: "--force-unsafe-io";' >>/mnt/run/apt.conf
  printf '%s\n' "$3" >/mnt/run/install.sh
  index=${PIP_INDEX_URL:-$(pip config get global.index-url 2>/dev/null || true)}
  env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 \
    DEBIAN_FRONTEND=noninteractive APT_CONFIG=/run/apt.conf SSL_CERT_FILE=/run/ca.crt PIP_CERT=/run/ca.crt \
    CURL_CA_BUNDLE=/run/ca.crt NODE_EXTRA_CA_CERTS=/run/ca.crt npm_config_registry="$(npm config get registry)" \
    ${index:+"PIP_INDEX_URL=$index"} ${http_proxy:+"http_proxy=$http_proxy"} ${https_proxy:+"https_proxy=$https_proxy"} \
    nsenter -t "$holder" -U -u unshare --mount --ipc --pid --fork \
    sh -c "$(cat "${0%/*}/root.sh")" sh /mnt bash -e /run/install.sh
  umount -R /mnt
fi
mv "$part/files" "$1"
