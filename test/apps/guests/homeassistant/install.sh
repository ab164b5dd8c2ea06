#!/bin/sh
set -eu
export DEBIAN_FRONTEND=noninteractive
apt-get update
apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
  python3 python3-venv tzdata
apt-get clean

python3 -m venv /srv/homeassistant/.venv
cd /srv/homeassistant
. .venv/bin/activate
pip install --no-cache-dir uv==0.9.26
export UV_NO_CACHE=1
if [ -n "${PIP_INDEX_URL:-}" ]; then export UV_DEFAULT_INDEX="$PIP_INDEX_URL"; fi
# The pinned lru-dict has no wheel for Python 3.13, and would need a compiler.
echo 'lru-dict==1.4.1' > overrides.txt
uv pip install --override overrides.txt homeassistant==2026.2.3

# Home Assistant would fetch what its integrations require when it starts, but has no way out then.
package=.venv/lib/python3.13/site-packages/homeassistant
python3 - "$package/components" > requirements.txt <<'END'
import json, pathlib, sys
domains = 'frontend recorder backup hardware person isal conversation tts camera stream'.split()
for domain in domains:
    manifest = json.loads(pathlib.Path(sys.argv[1], domain, 'manifest.json').read_text())
    domains += [name for name in manifest.get('dependencies', []) if name not in domains]
    print(*manifest.get('requirements', []), sep='\n')
END
uv pip install --override overrides.txt -c "$package/package_constraints.txt" -r requirements.txt
