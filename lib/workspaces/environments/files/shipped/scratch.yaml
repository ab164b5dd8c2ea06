extends: base
description: For trying things; deleted after a day
lifetime: 24h
at_end: delete
platform:
  disk: 4
  cores: 1
  memory: 1024
