# The checks live in .ci/, so that they are the same on every machine. This file only calls them.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 18 * * *"
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    # The scripts install Debian packages, and create network namespaces and mounts.
    container:
      # A newer Clippy may reject unchanged code.
      image: rust:1.100.1-bookworm
      options: --privileged
    env:
      # GitHub's default belongs to another user, and Firefox then refuses to run as root.
      HOME: /root
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v6
        with:
          # The rolling upgrade builds an earlier release.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup component add clippy rustfmt
      - if: github.event_name != 'schedule'
        run: .ci/run
      # A hosted job ends after six hours, which is too short for a whole night.
      - if: github.event_name == 'schedule'
        run: .ci/night "$(date +%Y%m%d)" 10

  macos:
    # A release has no download for macOS, so it does not wait for this job.
    if: github.ref_type != 'tag'
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install 1.100.1 --profile minimal
      - run: cargo +1.100.1 run --locked -- demo
