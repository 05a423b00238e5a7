name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  jobs:
    uses: ./.github/workflows/jobs.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # This system supplies the image's libraries, and sets the oldest glibc that the executable runs on.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get upgrade -y
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/release "$GITHUB_REF_NAME"
      - run: >-
          BROKER_DIST="$PWD/.build/release/files" BROKER_EXECUTABLE="$PWD/.build/release/files/broker"
          scripts/test --full --suite Interop --filter ImageTests
      - uses: actions/upload-artifact@v5
        with:
          name: release
          path: .build/release
          include-hidden-files: true
      - uses: actions/upload-pages-artifact@v4
        with:
          path: .build/site

  publish:
    needs: [test, jobs, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" files/* --verify-tag --notes-file notes.md --prerelease="$PRERELEASE"
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}

  site:
    needs: publish
    if: github.event.repository.has_pages && !contains(github.ref_name, '-')
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v4
