extends: dev-web
description: dev-web with OpenCode, which edits its folder and runs no commands
claude:
  agent: opencode
  version: "1.19.5"
  auth: relay
  workdir: ~/app
  permission_mode: acceptEdits
  # OpenCode cannot ask. With Bash in this list, it runs every command.
  allowed_tools: []
  budget_usd: 2
  max_turns: 40
provision:
  scripts:
    - name: app
      user: dev
      creates: ~/app/.git
      run: mkdir -p ~/app && git -C ~/app init
