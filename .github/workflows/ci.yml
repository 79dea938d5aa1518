# Runs the gate on every change and the full suite every night; see docs/testing.md.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    name: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'full' || 'gate' }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 350 || 45 }}
    env:
      TIER: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'full' || 'gate' }}
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 2G
      DROVER_FRESH_DIR: /var/tmp/drover-fresh
    container:
      image: debian:12
      # The lab needs namespaces and mounts, and an init process that reaps its orphans.
      options: --privileged --init --cgroupns private
      # The engines cannot keep their data on the container's overlay file system.
      volumes:
        - /var/lib/drover-lab
        - /var/tmp
    steps:
      - name: Install what the actions need
        run: |
          apt-get -qq update
          apt-get -qq install -y --no-install-recommends bzip2 ca-certificates curl git zstd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # test/lint and the upgrade test read the history
      - name: Install micromamba, for the current Docker CLI and Compose
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
          micromamba-binary-path: /usr/local/bin/micromamba
      - uses: actions/cache@v4
        with:
          path: |
            /var/cache/ccache
            ~/.cache/drover-test/clang-tidy
            ~/.cache/drover-test/releases
          key: ${{ env.TIER }}-${{ github.sha }}
          restore-keys: ${{ env.TIER }}-
      - name: Delegate the cgroup v2 controllers to the lab's engines
        # A cgroup that has processes cannot delegate, so they move to a child first.
        run: |
          cd /sys/fs/cgroup
          test -e cgroup.controllers || exit 0
          mkdir -p job
          xargs -rn1 <cgroup.procs >job/cgroup.procs || true
          for controller in $(xargs <cgroup.controllers); do echo "+$controller" >cgroup.subtree_control; done
      - run: .ci/run "$TIER"
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: test-logs
          path: |
            build/test-logs
            build/fuzz-found/*/failed-*
