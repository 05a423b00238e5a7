name: Jobs

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  due:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    # The tests need Debian 12's clients, and root for namespaces, loop devices and containers.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases, and recent commits select the jobs.
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - id: results
        uses: actions/cache/restore@v4
        with:
          path: .build/jobs.tsv
          key: jobs-${{ matrix.shard }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: jobs-${{ matrix.shard }}-
      # Without a budget, this runs every job of the shard that is due.
      - run: scripts/test --due --shard "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
      # Failures are saved too, so that the next run repeats their seeds.
      - if: always()
        uses: actions/cache/save@v4
        with:
          path: .build/jobs.tsv
          key: ${{ steps.results.outputs.cache-primary-key }}
      - if: always()
        uses: actions/upload-artifact@v5
        with:
          name: jobs-${{ matrix.shard }}
          path: |
            .build/jobs.tsv
            .build/tests
          include-hidden-files: true
