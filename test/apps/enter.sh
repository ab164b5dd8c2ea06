#!/bin/sh
# Runs a line of shell, or opens a shell, in a guest of a bed that --up or --keep has left running.
[ $# -ge 2 ] || { echo "Usage: $0 BED GUEST [COMMANDS]" >&2; exit 2; }
bed=$1 guest=$2
shift 2
[ -d "/proc/$bed/root/run/bed" ] || { echo "No bed has the number $bed." >&2; exit 2; }
exec nsenter -t "$bed" -m -n -p /run/bed/programs/lxc-attach -n "$guest" -v HOME=/root -v "TERM=$TERM" -- bash -c "${*:-bash}"
