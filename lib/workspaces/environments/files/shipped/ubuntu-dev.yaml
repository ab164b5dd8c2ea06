extends: base
description: Ubuntu 24.04 with compilers
platform:
  template: ubuntu-24.04-standard
  disk: 16
  cores: 4
  memory: 4096
provision:
  packages: [build-essential, python3-venv, ripgrep]
