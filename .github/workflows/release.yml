# Builds the package and the images of a tag, pushes the images, and attaches everything to a draft of its release.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  package:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - name: Compare the tag with the version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - name: Build the package
        run: |
          mkdir release
          npm ci
          npm pack --pack-destination release
          cp install.sh release/
          tar xzf release/jarvis-*.tgz -C "$RUNNER_TEMP"
          "$RUNNER_TEMP/package/jarvis" --version
      - uses: actions/upload-artifact@v6
        with:
          name: package
          path: release/
  # The database is native, so each image is built and tried on its own kind of processor.
  image:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-latest, suffix: '' }
          - { runner: ubuntu-24.04-arm, suffix: -arm64 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build -f Containerfile -t "jarvis:$version" --provenance=false \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.version=$version" .
          docker run --rm "jarvis:$version" sh -c 'jarvis --version && node -e "new (require(\"libsql\"))(\":memory:\")"'
          docker save -o "jarvis-image-$version$SUFFIX.tar" "jarvis:$version"
          gzip "jarvis-image-$version$SUFFIX.tar"
        env:
          SUFFIX: ${{ matrix.suffix }}
      - uses: actions/upload-artifact@v6
        with:
          name: image${{ matrix.suffix }}
          path: jarvis-image-*.tar.gz
  # Only this job may write, because the builds run the code of other packages.
  draft:
    needs: [package, image]
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          path: release
          merge-multiple: true
      - name: Push the images
        run: |
          echo "$GH_TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          .github/push-images.sh "ghcr.io/$GITHUB_REPOSITORY" "${GITHUB_REF_NAME#v}" release
        env:
          GH_TOKEN: ${{ github.token }}
      - name: Draft the release
        run: |
          sha256sum compose.yaml install.sh jarvis-* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes 'See CHANGELOG.md.' ./*
        working-directory: release
        env:
          GH_TOKEN: ${{ github.token }}
