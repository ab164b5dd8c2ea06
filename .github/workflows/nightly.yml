name: Nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    # The system tests install Debian's packages, and start daemons in namespaces of their own.
    container:
      image: node:20-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: npm ci
      - run: npm test -- --all
      - run: npm run test:real -- environments
      - run: npm run test:real -- claude
      - run: npm audit --prefix dist/bundled
  apps:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: node:20-bookworm
      options: --privileged --init
      # The layers of the guests cannot lie on the overlay of this container.
      volumes:
        - /var/cache/jarvis
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: npm ci
      - run: npm run test:apps
      - if: failure()
        run: grep -l WRONG dist-apps/traces/* | xargs -r tail -n +1
  docker:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: node:20-bookworm
      options: --privileged --init --cgroupns host
      # Docker cannot keep its layers on the overlay of this container.
      volumes:
        - /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The test also builds the image of an older release.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD"
      - run: npm ci
      - run: npm run test:real -- docker
