# Runs one part of `test/run full`, for the other two workflows.
name: Part
on:
  workflow_call:
    inputs:
      part: { type: string, required: true }
      minutes: { type: number, required: true }
      records: { type: boolean, default: false }
jobs:
  test:
    name: ${{ inputs.part }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    env:
      PART: ${{ inputs.part }}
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
      - name: Install micromamba, for the toolchain and the current Docker CLI and Compose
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
          key: ${{ inputs.part }}-${{ github.sha }}
          restore-keys: ${{ inputs.part }}-
      - name: Delegate the cgroup v2 controllers to the lab's engines
        # A cgroup that has processes cannot delegate, so they move to a child first.
        run: |
          cd /sys/fs/cgroup
          test -e cgroup.controllers || exit 0
          mkdir -p job
          xargs -rn1 <cgroup.procs >job/cgroup.procs || true
          for controller in $(xargs <cgroup.controllers); do echo "+$controller" >cgroup.subtree_control; done
      - run: .ci/run full "$PART"
      - name: Record the commit as refs/passed/PART
        if: inputs.records
        run: git -c safe.directory="$PWD" push --force origin "HEAD:refs/passed/$PART"
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: test-logs-${{ inputs.part }}
          path: |
            build/test-logs
            build/fuzz-found/*/failed-*
