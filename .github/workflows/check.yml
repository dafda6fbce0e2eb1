# Checks every push, and publishes at a tag. It is linted with actionlint, but has never run on GitHub.
#
# Publishing needs these secrets of the repository, and is left out without them:
#   the packages   NUGET_SOURCE (the address of a feed) and NUGET_API_KEY
#   the image      IMAGE_REGISTRY (a host), IMAGE_REPOSITORY, IMAGE_USER and IMAGE_PASSWORD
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
        os: [ubuntu-latest, ubuntu-24.04-arm, windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - name: Keep the line ends of scripts and pages
        run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: ./check
      - name: Keep the logs of a failed check
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: check-${{ matrix.os }}
          path: artifacts/check

  release:
    if: github.ref_type == 'tag'
    needs: check
    env:
      ContinuousIntegrationBuild: "true" # keeps the runner's paths out of the symbols
      PackageProjectUrl: ${{ github.server_url }}/${{ github.repository }}
      HAS_FEED: ${{ secrets.NUGET_API_KEY != '' }}
      HAS_REGISTRY: ${{ secrets.IMAGE_PASSWORD != '' }}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - name: Check that the tag names the version
        run: |
          version=$(dotnet msbuild pack.proj -target:ChooseVersion -getProperty:Stamp)
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "The tag is $GITHUB_REF_NAME, but the commit has the version $version." >&2; exit 1; }
      - run: ./pack --all
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: artifacts/packages
          if-no-files-found: error
      - name: Publish the packages
        if: env.HAS_FEED == 'true'
        run: dotnet nuget push 'artifacts/packages/*.nupkg' --source "$NUGET_SOURCE" --api-key "$NUGET_API_KEY" --skip-duplicate
        env:
          NUGET_SOURCE: ${{ secrets.NUGET_SOURCE }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
      - name: Publish the image
        if: env.HAS_REGISTRY == 'true'
        run: |
          dotnet publish src/Toystore.Cli -t:PublishContainer -p:ContainerRegistry="$IMAGE_REGISTRY" \
            -p:ContainerRepository="$IMAGE_REPOSITORY" -p:ContainerImageTag="${GITHUB_REF_NAME#v}"
        env:
          IMAGE_REGISTRY: ${{ secrets.IMAGE_REGISTRY }}
          IMAGE_REPOSITORY: ${{ secrets.IMAGE_REPOSITORY }}
          DOTNET_CONTAINER_REGISTRY_UNAME: ${{ secrets.IMAGE_USER }}
          DOTNET_CONTAINER_REGISTRY_PWORD: ${{ secrets.IMAGE_PASSWORD }}
