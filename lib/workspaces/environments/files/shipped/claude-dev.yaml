extends: dev-web
description: dev-web with Claude Code, which asks before it changes things
claude:
  version: "2.1.358"
  auth: relay
  workdir: ~/app
  permission_mode: manual
  budget_usd: 2
  max_turns: 40
  allowed_tools: [Read, "Bash(git status *)", "Bash(git diff *)"]
  prompts:
    thumbnails: The photo page is slow. Make thumbnails at build time.
    fix-tests: Run the tests and fix what fails.
provision:
  scripts:
    - name: app
      user: dev
      creates: ~/app/.git
      run: mkdir -p ~/app && git -C ~/app init
