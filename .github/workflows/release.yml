# A tag such as v0.11.0 publishes that version, once all checks have passed.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  # Each target has a runner of its own, because one takes up to two hours of CPU time.
  build:
    strategy:
      matrix:
        target: [x86_64-linux, aarch64-linux, x86_64-windows]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check that the tag names the version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: sudo apt-get update && sudo apt-get install -y gcc-mingw-w64-x86-64-win32 zip
      - run: packaging/release target/packages ${{ matrix.target }}
      - if: matrix.target == 'x86_64-linux'
        run: sudo testnet/release/install target/packages
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.target }}
          path: target/packages/wattle*
          if-no-files-found: error

  release:
    needs: [checks, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          path: target/packages
          merge-multiple: true
      - run: sha256sum -- wattle* >SHA256SUMS
        working-directory: target/packages
      - name: Publish the packages with this version's changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { section++ } section == 1' CHANGELOG.md |
            gh release create "$GITHUB_REF_NAME" target/packages/* --verify-tag --notes-file -
