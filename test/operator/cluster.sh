# shellcheck shell=bash
# The shell functions that actions use. The script that repeats a failure loads this file too.
#
# LAB names the lab, DROVERD the build, and DOCKERD the engine. PLUGINS is a directory of CLI plugins,
# if the system's are not to be used. BUILDS is set if stacks are built. The observer, the registry and the
# Git server are outside the cluster: they have the address $OUTSIDE in the namespace of the lab's bridge.

operator=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
sockets=/run/drover-lab/$LAB
subnet=10.99.$(($(cksum <<<"$LAB" | cut -d' ' -f1) % 250 + 1))
export WORK=/var/lib/drover-lab/$LAB/operator OUTSIDE=$subnet.254
export REGISTRY=$OUTSIDE:5000 DOCKER_CONFIG=$WORK/config DOCKER_BUILDKIT=0 GIT_SERVER=https://$OUTSIDE:9443
# The backup target is a small tmpfs, so that it can fill up. `lab down` cannot remove a mount point, so it is
# beside the lab's directory.
export TARGET_DIRECTORY=/var/lib/drover-lab/$LAB.target
target_size=32M

lab() { "$operator/../../contrib/lab" --name "$LAB" "$@"; }

# on HOST COMMAND...: runs a client of that host's droverd.
on() { DOCKER_HOST=unix://$sockets/$1/drover.sock "${@:2}"; }

# on_engine HOST COMMAND...: runs a client of that host's engine, which bypasses droverd.
on_engine() { DOCKER_HOST=unix://$sockets/$1/docker.sock "${@:2}"; }

outside() { nsenter --target "$(<"$sockets/bridge/holder.pid")" --net "$@"; }

# Containers are rebalanced only by the action, so that the observer knows when a move is allowed.
host_options=(--dockerd "$DOCKERD" --drover-arg --rebalance-interval=0)
if [[ -n ${BUILDS:-} ]]; then
  host_options+=(--drover-arg "--compose-program=$PLUGINS/docker-compose")
  host_options+=(--drover-arg "--buildx-program=$PLUGINS/docker-buildx")
fi

# boot HOST [OPTION]...: starts what is missing of the host.
boot() { lab add "$1" "${host_options[@]}" "${@:2}"; }

# stop_droverd HOST SIGNAL
stop_droverd() {
  local pid
  pid=$(<"$sockets/$1/drover.pid")
  kill "-$2" "$pid"
  while grep -qsE '^State:\s+[^Z[:space:]]' "/proc/$pid/status"; do sleep 0.05; done
}

# await_address HOST NUMBER: waits until the next host reaches it at the address with that number.
await_address() {
  local deadline=$((SECONDS + 15)) format='{{.Status.State}} {{.Status.Addr}}'
  until [[ $(on $(($1 % 3 + 1)) docker node inspect --format "$format" "$LAB-$1") == "ready $subnet.$2" ]]; do
    ((SECONDS < deadline)) || return 1
    sleep 0.2
  done
}

# await_nodes: waits until every host sees three nodes that are ready, and a leader.
await_nodes() {
  local host nodes deadline=$((SECONDS + 60))
  for host in 1 2 3; do
    until nodes=$(on "$host" docker node ls --format '{{.Status}} {{.ManagerStatus}}') &&
      [[ $(grep -cxE 'Ready (Leader|Reachable)' <<<"$nodes") == 3 && $nodes == *Leader* ]]; do
      ((SECONDS < deadline)) || return 1
      sleep 0.2
    done
  done
}

# reconfigure HOST [FLAG]...: restarts droverd with these flags beside the usual ones.
reconfigure() {
  local flags=("${@:2}")
  stop_droverd "$1" TERM && boot "$1" "${flags[@]/#/--drover-arg=}" && await_nodes
}

# load_firewall HOST: admits only the documented ports. An earlier table goes, with droverd's exceptions in it.
load_firewall() {
  lab exec "$1" nft 'table inet wall; delete table inet wall; table inet wall { chain input {
    type filter hook input priority 0; policy drop; iif lo accept; ct state established,related accept;
    tcp dport { 80, 443, 2377, 8000-9000 } accept; udp dport { 7946, 7949 } accept; }; }'
}

start_registry() {
  cat >"$WORK/registry.yml" <<END
version: 0.1
storage: {filesystem: {rootdirectory: $WORK/registry}}
http: {addr: "$REGISTRY"}
END
  # shellcheck disable=SC2016  # for the inner shell
  outside sh -c 'echo $$ >"$WORK/registry.pid"; exec docker-registry serve "$WORK/registry.yml"' \
    </dev/null >"$WORK/registry.log" 2>&1 &
  outside curl -fs -o /dev/null --retry 60 --retry-delay 1 --retry-connrefused "http://$REGISTRY/v2/"
}

# point_tag TAG VERSION: moves the tag in the registry to that version's image, as a push from CI would.
point_tag() (
  set -o pipefail
  type=application/vnd.docker.distribution.manifest.v2+json manifests=http://$REGISTRY/v2/app/manifests
  outside curl -fsS -H "Accept: $type" "$manifests/$2" |
    outside curl -fsS -X PUT -H "Content-Type: $type" --data-binary @- "$manifests/$1"
)

# The repositories are the applications' directories. The certificate is $WORK/ca.pem.
start_git_server() {
  # shellcheck disable=SC2016  # for the inner shell
  outside sh -c 'echo $$ >"$WORK/git.pid"; exec "$0" "$WORK" "$OUTSIDE:9443"' "$operator/../git-server" \
    </dev/null >"$WORK/git.log" 2>&1 &
  local deadline=$((SECONDS + 60))
  until grep -qsx ready "$WORK/git.log"; do
    ((SECONDS < deadline)) || return 1
    sleep 0.1
  done
}

# repository APPLICATION ARGUMENT...: runs Git on that application's repository.
repository() { git -C "$WORK/$1" --git-dir .git -c user.name=operator -c user.email=operator@example.com "${@:2}"; }

# commit APPLICATION BRANCH: commits all of its files.
commit() {
  repository "$1" init --quiet --initial-branch main 2>/dev/null &&
    repository "$1" symbolic-ref HEAD "refs/heads/$2" && repository "$1" add --all &&
    repository "$1" commit --quiet --allow-empty --message change && repository "$1" symbolic-ref HEAD refs/heads/main
}

# commit_ballast APPLICATION: commits 1,025 files of 1 MiB. They share one object, and the next commit removes them.
commit_ballast() {
  local blob
  blob=$(head -c 1M /dev/zero | repository "$1" hash-object -w --stdin) &&
    seq --format "100644 $blob"$'\tballast/%g' 1025 | repository "$1" update-index --index-info &&
    repository "$1" commit --quiet --message ballast
}

# begin COMMAND...: runs it in the background. `finish` waits for it, and has its output and its exit status.
begin() {
  rm -f "$WORK/begun.status"
  { "$@" >"$WORK/begun.log" 2>&1; echo $? >"$WORK/begun.status"; } </dev/null >/dev/null 2>&1 &
}

finish() {
  until [[ -s $WORK/begun.status ]]; do sleep 0.1; done
  cat "$WORK/begun.log"
  return "$(<"$WORK/begun.status")"
}

start_cluster() (
  set -e
  stop_cluster
  # A host sees the mounts that exist when it boots.
  mkdir -p "$TARGET_DIRECTORY"
  mount -t tmpfs -o "size=$target_size" tmpfs "$TARGET_DIRECTORY"
  lab up 3 "${host_options[@]}"
  mkdir -p "$DOCKER_CONFIG/cli-plugins"
  ln -s "$DROVERD" "$DOCKER_CONFIG/cli-plugins/docker-drover"
  [[ -z $PLUGINS ]] || ln -s "$PLUGINS/docker-compose" "$DOCKER_CONFIG/cli-plugins/"
  # Without an address of its own, a bridge changes its MAC address when a host halts.
  outside ip link set lan address 02:00:0a:63:00:fe
  outside ip address add "$OUTSIDE/24" dev lan
  start_registry
  if [[ -n ${BUILDS:-} ]]; then
    ln -s "$PLUGINS/docker-buildx" "$DOCKER_CONFIG/cli-plugins/"
    start_git_server
  fi

  on 1 docker swarm init --advertise-addr "$subnet.1" >/dev/null
  token=$(on 1 docker swarm join-token --quiet worker)
  for host in 2 3; do on "$host" docker swarm join --token "$token" "$subnet.1:2377"; done
  for tag in 1 2; do
    on_engine 1 docker build --quiet --build-arg "TAG=$tag" --tag "$REGISTRY/app:$tag" "$operator/image"
    on_engine 1 docker push --quiet "$REGISTRY/app:$tag"
  done
  # By default these alerts wait longer than the test does. An earlier release lacks some of them.
  for rule in $(on 1 docker drover alert rule ls | grep -oE '^(node-down|service-degraded|route-down|container-unhealthy) '); do
    on 1 docker drover alert rule set "$rule" --for 5s
  done
)

stop_cluster() {
  local pid
  if pid=$(cat "$WORK/registry.pid" 2>/dev/null) && grep -qsF "$WORK/registry.yml" "/proc/$pid/cmdline"; then
    kill "$pid"
  fi
  if pid=$(cat "$WORK/git.pid" 2>/dev/null) && grep -qszxF "$WORK" "/proc/$pid/cmdline"; then kill "$pid"; fi
  if mountpoint --quiet "$TARGET_DIRECTORY"; then umount --lazy "$TARGET_DIRECTORY"; fi
  [[ ! -d $TARGET_DIRECTORY ]] || rmdir "$TARGET_DIRECTORY"
  lab down
}

fill_target() { ! head -c "$target_size" /dev/zero >"$TARGET_DIRECTORY/filler"; }

# pack_file REPOSITORY oldest|newest: prints the path of a pack file on the target.
pack_file() {
  local line=1
  [[ $2 == oldest ]] || line='$'
  find "$TARGET_DIRECTORY/$1/data" -type f -printf '%T@ %p\n' | sort -n | sed -n "${line}s/^\S* //p"
}

# overwrite FILE: replaces the content with zeros, and keeps the size.
overwrite() { shred --exact --iterations 0 --zero "$1"; }

# rows_from COMMAND...: appends an empty directory to the command, and prints the rows that it restores there.
rows_from() (
  set -eo pipefail
  directory=$(mktemp -d -p "$WORK")
  trap 'rm -rf "$directory"' EXIT
  "$@" "$directory" >&2
  find "$directory" -name rows -exec cat {} +
)

# restore_with_restic REPOSITORY ID DIRECTORY: restores a backup without drover.
restore_with_restic() {
  /usr/local/libexec/drover/restic --no-cache --no-lock --password-file "$WORK/recovery.key" \
    --repo "$TARGET_DIRECTORY/$1" restore latest --tag "id=$2" --target "$3"
}

# export_snapshot HOST VOLUME@SNAPSHOT DIRECTORY
export_snapshot() { on "$1" docker drover volume export "$2" | tar -xf - -C "$3"; }

# The remaining functions stand in for the observer in the script that repeats a failure.

step() { printf '\n=== %s\n' "$*"; }

# look HOST APPLICATION...: writes a row to each application, and prints its version, its number of rows,
# and what drover reports.
look() {
  local name get
  for name in "${@:2}"; do
    get=(outside curl -fsS -m 5 -H "Host: $name.test")
    "${get[@]}" "http://$subnet.$1/cgi-bin/row?$SECONDS" || { echo "$name does not respond"; continue; }
    echo "  rows: $("${get[@]}" "http://$subnet.$1/cgi-bin/file?rows" | grep -c '^[0-9]')"
    "${get[@]}" "http://$subnet.$1/cgi-bin/file?conflicts" | sed '$d; s/^/  two writers: /'
  done
  on "$1" docker ps --format '{{.ID}} {{.Names}} {{.Status}}'
  on "$1" docker service ls
  for name in stack lb volume alert; do on "$1" docker drover "$name" ls; done
}
