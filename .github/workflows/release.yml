# Builds, tests, signs and publishes the release of a tag; see RELEASE.md.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  gate:
    uses: ./.github/workflows/part.yml
    with: { part: gate, minutes: 45 }

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init # the images need chroot, mounts and binfmt_misc
    steps:
      - name: Install what the actions need
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
          micromamba-binary-path: /usr/local/bin/micromamba
      - name: Check that the tag is the project's version
        run: grep -qF "project(drover VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - run: contrib/install-deps build release
      - name: Build and sign
        env:
          KEY: ${{ secrets.DROVER_RELEASE_KEY }}
          DROVER_RELEASE_URL: ${{ vars.DROVER_RELEASE_URL || format('{0}/{1}/releases/download', github.server_url, github.repository) }}
        run: |
          (umask 077 && printenv KEY >"$RUNNER_TEMP/key.pem")
          env -u KEY contrib/release --key "$RUNNER_TEMP/key.pem" --output dist
      - uses: actions/upload-artifact@v4
        with: { name: dist, path: dist, compression-level: 0 }

  ubuntu:
    needs: build
    strategy:
      matrix:
        runner: [ubuntu-22.04, ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v4
        with: { name: dist, path: dist }
      - name: Install beside the runner's Docker
        run: |
          link=$(sudo sh dist/install.sh --init --package dist)
          curl -fsSk --compressed "${link%invitation*}" | grep -q '<script'
      - name: Use the cluster
        run: |
          docker volume create --label io.drover.snapshot.schedule=1h data
          docker run --rm -v data:/data busybox touch /data/file
          docker drover volume snapshot data
          echo 'services: {web: {image: nginx, ports: ["8080:80"], labels: {io.drover.lb.web.host: web.test}}}' >compose.yaml
          docker drover stack deploy site
          curl -fsS --retry 5 --retry-all-errors http://localhost:8080
          curl -fsS --retry 5 --retry-all-errors -H 'Host: web.test' http://localhost
          docker drover doctor

  macos:
    needs: build
    runs-on: macos-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: dist, path: dist }
      - run: brew install docker
      - run: test/plugin-alone dist/docker-drover_darwin_arm64

  publish:
    needs: [gate, ubuntu, macos]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: { name: dist, path: dist }
      - run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
