# keyctl is for root alone, so building this asks for an approval.
extends: base
description: Docker Engine with compose
platform:
  disk: 32
  memory: 4096
  features: [nesting, keyctl]
  tags: [docker]
provision:
  packages: [docker.io, docker-cli, docker-compose]
  scripts:
    - name: docker-group
      run: usermod -aG docker dev
    - name: docker-works
      run: docker info
