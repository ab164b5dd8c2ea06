#!/bin/bash
# What every guest has, like Proxmox' template of Debian.
apt-get update
apt-get install -y --no-install-recommends systemd systemd-sysv dbus curl
apt-get clean
ssh-keygen -A
systemctl mask console-getty.service getty@.service systemd-firstboot.service systemd-networkd-wait-online.service \
  sys-kernel-{config,debug,tracing}.mount tmp.mount systemd-udevd.service systemd-udev-trigger.service \
  systemd-udevd-{control,kernel}.socket apt-daily{,-upgrade}.timer
# All guests share one quota of kernel keys, which a key ring for each service would use up.
mkdir -p /usr/lib/systemd/system/service.d
printf '[Service]\nKeyringMode=inherit\n' >/usr/lib/systemd/system/service.d/keyring.conf
