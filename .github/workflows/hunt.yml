# Runs the simulators with fresh seeds every night. Each failure leaves the command that repeats it, and its history.
name: Hunt

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  hunt:
    name: Fresh seeds
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm run hunt -- --minutes 240
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failed-seeds
          path: build/sim/
