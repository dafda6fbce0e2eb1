# This workflow has never run: it has only been linted with actionlint. Neither has ./check run on Windows or macOS, so those two jobs
# may fail.
name: check

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash # on Windows, the one that comes with Git

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - name: Keep the line ends of scripts and pages
        run: git config --global core.autocrlf false
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - run: ./check
      - name: Keep the logs of a failed check
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: check-${{ matrix.os }}
          path: artifacts/check

  # Publishes nothing: the packages are an artifact of the run. So it does not wait for the checks.
  pack:
    if: github.ref_type == 'tag'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - name: Check that the tag names the version
        run: |
          version=$(dotnet msbuild pack.proj -getProperty:VersionPrefix)
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "The tag is $GITHUB_REF_NAME, but the version is $version." >&2; exit 1; }
      - run: ./pack --all
        env:
          ContinuousIntegrationBuild: "true" # keeps the time out of the version
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/packages
          if-no-files-found: error
