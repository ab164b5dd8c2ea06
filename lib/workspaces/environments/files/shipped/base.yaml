# What every environment needs. Others begin with "extends: base".
abstract: true
description: Debian 13 with the usual tools
platform:
  template: debian-13-standard
  disk: 8
  cores: 2
  memory: 2048
provision:
  packages: [ca-certificates, curl, git, less, locales, sudo, tmux]
  files:
    - path: /etc/tmux.conf
      content: |
        set -g history-limit 20000
        set -g mouse on
