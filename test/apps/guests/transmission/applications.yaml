transmission:
  unit: transmission-daemon
  port: 9091
  data: [/var/lib/transmission-daemon]
  proof: |
    ask() { curl -sS -m 5 -u owner:torrent-test-password "$@" http://transmission:9091/transmission/rpc; }
    session=$(ask -D - -o /dev/null | grep -i '^x-transmission-session-id' | tr -d '\r')
    ask -H "$session" --json '{"method": "torrent-get", "arguments": {"fields": ["name"]}}' | grep -q pantry
