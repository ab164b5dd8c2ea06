#!/bin/sh
# Home Assistant Core runs under a unit like that of the community scripts.
# Without `default_config` it discovers nothing, and its owner never agrees to analytics.
set -eu
mkdir -p /root/.homeassistant
cat > /root/.homeassistant/configuration.yaml <<'END'
homeassistant:
  name: Cottage
frontend:
recorder:
history:
input_text:
  pantry:
    name: Pantry
    initial: Plum jam
END
cat > /etc/systemd/system/homeassistant.service <<'END'
[Unit]
Description=Home Assistant
After=network.target
[Service]
WorkingDirectory=/root/.homeassistant
ExecStart=/srv/homeassistant/.venv/bin/python3 -m homeassistant --config /root/.homeassistant --skip-pip
Restart=always
RestartForceExitStatus=100
[Install]
WantedBy=multi-user.target
END
systemctl enable --now homeassistant

url=http://localhost:8123
read_field() { python3 -c "import json, sys; print(json.load(sys.stdin)['$1'])"; }
curl -fs -o /dev/null --retry 120 --retry-delay 1 --retry-all-errors $url/api/onboarding
code=$(curl -fsS $url/api/onboarding/users --json '{"client_id": "http://localhost/", "language": "en",
  "name": "Owner", "username": "owner", "password": "owner-test-password"}' | read_field auth_code)
token=$(curl -fsS $url/auth/token \
  -d "client_id=http://localhost/&grant_type=authorization_code&code=$code" | read_field access_token)

# Proofs need a token that outlasts the cache of this guest, and only the WebSocket API makes one.
/srv/homeassistant/.venv/bin/python3 - "$token" > /root/authorization <<'END'
import aiohttp, asyncio, sys
async def print_header():
    async with aiohttp.ClientSession() as session:
        async with session.ws_connect('http://127.0.0.1:8123/api/websocket') as socket:
            await socket.receive_json()
            await socket.send_json({'type': 'auth', 'access_token': sys.argv[1]})
            await socket.receive_json()
            await socket.send_json({'id': 1, 'type': 'auth/long_lived_access_token',
                                    'client_name': 'proof', 'lifespan': 3650})
            print('Authorization: Bearer', (await socket.receive_json())['result'])
asyncio.run(print_header())
END
curl -fs --retry 60 --retry-delay 1 --retry-all-errors -H @/root/authorization \
  $url/api/states/input_text.pantry
# Home Assistant saves its tokens after a delay, and may drop them if it is stopped while it starts.
timeout 330 sh -c 'until grep -q long_lived /root/.homeassistant/.storage/auth; do sleep 1; done'

# The other steps of the onboarding would add integrations that ask the internet.
systemctl stop homeassistant
cat > /root/.homeassistant/.storage/onboarding <<'END'
{"version": 4, "key": "onboarding", "data": {"done": ["user", "core_config", "analytics", "integration"]}}
END
