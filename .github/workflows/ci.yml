# The checks live in .ci/, so that they are the same on every machine. This file only calls them.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 18 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    # The scripts install Debian packages, and create network namespaces and mounts.
    container:
      image: rust:1-bookworm
      options: --privileged
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          # The rolling upgrade builds an earlier release.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup component add clippy rustfmt
      - if: github.event_name != 'schedule'
        run: .ci/run
      # A hosted job ends after six hours, which is too short for a whole night.
      - if: github.event_name == 'schedule'
        run: .ci/night "$(date +%Y%m%d)" 10
