# Builds the package and the image of a tag, and attaches both to a draft of its release.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  build:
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
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build -f Containerfile -t "jarvis:$version" .
          docker run --rm "jarvis:$version" jarvis --version
          docker save -o "release/jarvis-image-$version.tar" "jarvis:$version"
          gzip "release/jarvis-image-$version.tar"
      - run: sha256sum install.sh jarvis-* > SHA256SUMS
        working-directory: release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release/
  # Only this job may write, because the build runs the code of other packages.
  draft:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes 'See CHANGELOG.md.' ./*
        env:
          GH_TOKEN: ${{ github.token }}
