#!/bin/sh
# Installs drover on this host, and creates or joins a cluster. It can be run again, and then
# changes only what differs. All code is in functions, so that a truncated download does nothing.
set -eu

usage() {
  cat <<'END'
usage: sudo sh install.sh [OPTION]...

--package FILE|URL      the package to install; required unless drover is installed
--container             run droverd as a container; --package names its image
--sha256 HEX            its checksum (default: the one in FILE.sha256 or URL.sha256)
--version VERSION       download this version from $DROVER_RELEASE_URL instead
--init                  create a cluster
--join HOST[:PORT]      join the cluster of this node (repeatable)
--token-file FILE       the file with the join token
--advertise ADDRESS     the IP address or interface on which other nodes reach this one
--open-ports SUBNET     open the cluster's ports to this subnet in ufw or firewalld (repeatable)
--label KEY=VALUE       a label for this node (repeatable)
--set KEY=VALUE         a setting for /etc/drover/droverd.yml, in YAML (repeatable)
--unlock-key-file FILE  the file with the unlock key, if the cluster uses autolock
--no-docker             install neither Docker Engine nor Compose
--dry-run               run the checks, and change nothing
--uninstall             remove drover; Docker, the containers and /var/lib/drover stay
END
}

say() { echo "$host: $*" >&2; }
fail() { say "error: $*" && exit 1; }
changed() { say "$*" && has_changed=1; }
has() { command -v "$1" >/dev/null; }
cluster() { docker -H "$socket" "$@"; }
engine() { docker -H unix:///var/run/docker.sock "$@"; }
swarm_state() { cluster info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null || true; }

# quietly ERROR COMMAND...: shows the command's output only if it fails.
quietly() {
  error=$1 && shift
  "$@" >"$work/log" 2>&1 </dev/null || { tail -n 15 "$work/log" >&2 && fail "$error"; }
}

# retry SECONDS COMMAND...
retry() {
  deadline=$(($(date +%s) + $1)) && shift
  until "$@"; do
    [ "$(date +%s)" -lt "$deadline" ] || return 1
    sleep 0.3
  done
}

parse() {
  while [ $# -gt 0 ]; do
    option=${1%%=*} value=
    case $option in
      --init | --container | --no-docker | --dry-run | --uninstall | --help | -h) ;;
      "$1") [ $# -gt 1 ] && value=$2 && shift ;;
      *) value=${1#*=} ;;
    esac
    shift
    case $value in *"$nl"*) fail "the value of $option contains a line break" ;; esac
    case $option in
      --init) init=1 && continue ;;
      --container) kind=image && continue ;;
      --no-docker) no_docker=1 && continue ;;
      --dry-run) dry_run=1 && continue ;;
      --uninstall) uninstall=1 && continue ;;
      --help | -h) usage && exit ;;
      --package) package=$value ;;
      --sha256) sha256=$value ;;
      --version) version=$value ;;
      --token-file) token_file=$value ;;
      --unlock-key-file) unlock_file=$value ;;
      --advertise) advertise=$value ;;
      --join) case $value in *\]:* | [!\[]*:*) joins="$joins $value" ;; *) joins="$joins $value:2377" ;; esac ;;
      --open-ports) sources="$sources $value" ;;
      --label) labels=$labels$value$nl ;;
      --set) settings=$settings$value$nl ;;
      *) fail "unknown option $option; see --help" ;;
    esac
    case $option:$value in
      *:) [ -n "$value" ] || fail "$option needs a value" ;;
      --advertise:*[!]A-Za-z0-9._:[-]* | --open-ports:*[!0-9A-Fa-f.:/]* | --join:*[!]A-Za-z0-9._:[-]*) fail "$option: invalid address $value" ;;
      --label:[!=]*=* | --set:[a-z]*=*) ;;
      --label:* | --set:*) fail "$option must have the form KEY=VALUE" ;;
    esac
  done
  [ -z "$init" ] || [ -z "$joins" ] || fail "use either --init or --join"
  [ -z "$package" ] || [ -z "$version" ] || fail "use either --package or --version"
}

check_host() {
  [ "$(id -u)" = 0 ] || fail "this script must run as root; use sudo"
  [ -d /run/systemd/system ] || fail "this host does not run systemd"
  [ ! -e "$home/release" ] || kind=image
  has "find_$kind" || fail "droverd runs as a container on this host; use --container"
  "find_$kind"
  case $(engine info --format '{{.Swarm.LocalNodeState}}' 2>/dev/null) in
    '' | inactive) ;;
    *) fail "Docker Engine is in swarm mode, which drover replaces; run \"docker swarm leave\" first" ;;
  esac
}

fetch_package() {
  if [ -n "$version" ]; then
    [ -n "$release_url" ] || fail "--version needs a download location in DROVER_RELEASE_URL; use --package"
    package=$release_url/$("url_of_$kind")
  fi
  case $package in
    '') [ -n "$installed" ] || fail "drover is not installed; name its package with --package" ;;
    http://* | https://*)
      has curl || fail "curl is not installed; install it, or pass the package as a file"
      quietly "cannot download the package" curl -fsSL -o "$file" "$package"
      [ -n "$sha256" ] || sha256=$(curl -fsSL "$package.sha256" | cut -d' ' -f1)
      [ -n "$sha256" ] || fail "the package has no checksum; pass it with --sha256" ;;
    *)
      quietly "cannot read the package" cp -- "$package" "$file"
      [ -n "$sha256" ] || [ ! -e "$package.sha256" ] || sha256=$(cut -d' ' -f1 <"$package.sha256") ;;
  esac
}

check_package() {
  [ -z "$sha256" ] || [ "$(sha256sum <"$file" | cut -d' ' -f1)" = "$sha256" ] ||
    fail "the package does not match its SHA-256 checksum; download it again"
  [ -n "$installed" ] && cmp -s "$file" "$kept" || is_new=1
  "read_$kind"
  # Nodes work together only if they are at most one minor release apart.
  echo "${installed:-$wanted} $wanted" | awk -F'[ .-]' '{ exit !($1 == $5 ? ($6 - $2) ^ 2 <= 1 : $5 == $1 + 1 && $6 == 0) }' ||
    fail "version $wanted is more than one release away from $installed; install the releases between them first"
}

# shellcheck disable=SC2016  # for bash
check_cluster() {
  for each in $joins; do
    address=${each%:*} && address=${address#\[}
    if timeout 5 bash -c ': </dev/tcp/$0/$1' "${address%\]}" "${each##*:}" 2>/dev/null; then seed=$each && break; fi
  done
  [ -z "$joins" ] || [ -n "$seed" ] ||
    fail "cannot connect to$joins; allow TCP 2377, UDP 7946 and UDP 7949 between all nodes"
  case $(swarm_state) in
    active)
      [ -z "$seed" ] || ! has curl ||
        curl -gks -m 10 "https://$seed/drover/v1/cluster" | grep -qF "$(cluster info --format '{{.Swarm.Cluster.ID}}')" ||
        fail "this host is in another cluster; run \"docker swarm leave\" on it first"
      return ;;
    locked) return ;;
  esac
  [ -n "$init$joins" ] || return 0
  ! grep -qsE '^ *[0-9]+: [0-9A-F]+:0949 [0:]+ 0A' /proc/net/tcp /proc/net/tcp6 ||
    fail "another program listens on TCP port 2377; stop it"
  [ -n "$joins" ] || return 0
  [ -r "$token_file" ] || fail "--join needs a readable --token-file"
  token=$(tr -d '[:space:]' <"$token_file")
  printf '%s\n' "$token" | grep -qxE 'SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}' || fail "$token_file does not hold a join token"
  # Only the token's hash is sent, so the node's certificate need not be verified for this.
  id=$(printf %s "${token##*-}" | sha256sum | cut -d' ' -f1)
  ! has curl || [ "$(curl -gks -m 10 -o "$work/log" -w '%{http_code}' "https://$seed/drover/v1/join-tokens/$id")" != 410 ] ||
    fail "$(sed 's/^{"message":"//; s/"}$//; s/\\"/"/g' "$work/log")"
}

# drover is installed as one of two kinds, the Debian package or the container image. Each has:
#   find_KIND           checks the host, and sets $installed and $kept
#   url_of_KIND         prints the path of $version below the download location
#   read_KIND           checks $file, and sets $wanted
#   prepare_KIND        installs what droverd needs
#   install_KIND FILE, remove_KIND, pid_of_KIND
# User data has a size limit, so it contains only the code of one kind.

# BEGIN package
apt_get() { DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o DPkg::Lock::Timeout=300 "$@"; }
version_of() { dpkg-query -Wf '${db:Status-Status} ${Version}' "$1" 2>/dev/null | sed -n 's/^installed //p'; }
url_of_package() { echo "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)/drover_$version-1_$(dpkg --print-architecture).deb"; }
install_package() { apt_get install --reinstall --allow-downgrades --no-install-recommends -o Dpkg::Options::=--force-confold "$1"; }
remove_package() { apt_get remove drover; }
pid_of_package() { systemctl show -p MainPID --value droverd; }

find_package() {
  has apt-get || fail "this host has no apt-get; use --container"
  [ -z "$no_docker" ] || has docker || fail "Docker is not installed; install it, or omit --no-docker"
  installed=$(version_of drover) kept=$cache/installed.deb
}

read_package() {
  [ "$(dpkg-deb --contents "$file" >/dev/null 2>&1 && dpkg-deb -f "$file" Package)" = drover ] ||
    fail "the package is damaged or is not drover's; build or download it again, or use --container for an image"
  [ "$(dpkg-deb -f "$file" Architecture)" = "$(dpkg --print-architecture)" ] ||
    fail "the package is for $(dpkg-deb -f "$file" Architecture), but this host is $(dpkg --print-architecture)"
  wanted=$(dpkg-deb -f "$file" Version)
  [ -n "$is_new" ] || return 0
  update_lists
  quietly "the package does not fit this release of the distribution" apt_get --simulate --allow-downgrades install "$file"
}

prepare_package() {
  [ -n "$no_docker" ] || install_docker
  [ -n "$is_new" ] || return 0
  set --
  for each in haproxy dehydrated curl wireguard-go python3-yaml git openssh-client; do [ -n "$(version_of $each)" ] || set -- "$@" $each; done
  # The package has its own restic only where the distribution's is too old.
  dpkg-deb --contents "$file" | grep -q 'libexec/drover/restic$' || [ -n "$(version_of restic)" ] || set -- "$@" restic
  [ $# = 0 ] || quietly "cannot install $*" apt_get install --no-install-recommends "$@"
  # droverd runs its own HAProxy.
  case " $* " in *" haproxy "*) systemctl -q disable --now haproxy 2>/dev/null ;; esac
}

update_lists() {
  [ -n "$has_lists" ] || quietly "cannot update the package lists" apt_get update
  has_lists=1
}

install_docker() {
  if ! has dockerd; then
    changed "installing Docker Engine"
    update_lists
    set -- docker.io ca-certificates
    ! apt-cache policy docker-cli | grep -q 'Candidate: [0-9]' || set -- "$@" docker-cli
    [ ! -d /sys/kernel/security/apparmor ] || set -- "$@" apparmor
    quietly "cannot install Docker Engine" apt_get install --no-install-recommends "$@"
  fi
  systemctl -q is-active docker || quietly "cannot start Docker Engine" systemctl enable --now docker
  docker compose version >/dev/null 2>&1 || install_compose >"$work/log" 2>&1 ||
    say "warning: cannot install Compose 2; only docker drover stack and app need it"
}

# Debian 12 has only Compose 1, so the program comes from Debian 13, with a package state of its own.
install_compose() {
  has_changed=1
  apt_get update
  if apt-cache policy docker-compose | grep -qE 'Candidate: [2-9]'; then
    apt_get install --no-install-recommends docker-compose
    return
  fi
  # shellcheck disable=SC2016  # for apt
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Origin: Debian' | grep -v security | head -n 1)
  mkdir -p "$work/apt/lists/partial" && : >"$work/apt/status"
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror trixie main" >"$work/apt/list"
  set -- -o Dir::Etc::SourceList="$work/apt/list" -o Dir::Etc::SourceParts=- -o Dir::State="$work/apt" \
    -o Dir::State::Status="$work/apt/status" -o Dir::Cache="$work/apt" -o Acquire::Languages=none
  (cd "$work/apt" && apt_get "$@" update && apt_get "$@" download docker-compose && dpkg -x ./*.deb .) &&
    install -D "$work/apt/usr/libexec/docker/cli-plugins/docker-compose" /usr/local/lib/docker/cli-plugins/docker-compose
}
# END

# BEGIN image
# The image brings its own files for the host; see contrib/container.
url_of_image() { echo "image/drover_$version-1_$(uname -m).tar"; }
release_of() { tar -xOf "$1" ./release; } # VERSION MACHINE IMAGE
prepare_image() { systemctl -q is-active docker || quietly "cannot start Docker Engine" systemctl enable --now docker; }
remove_image() { "$home/container" remove; }
pid_of_image() { if [ -n "$installed" ]; then "$home/container" pid; else echo 0; fi; }

find_image() {
  has docker || fail "Docker is not installed; --container needs Docker Engine 20.10 or later"
  # A removed package counts too: purging it later would delete the container's state and settings.
  [ ! -e /var/lib/dpkg/info/drover.list ] || [ -e "$home" ] ||
    fail "drover is installed as a package on this host; omit --container, or run --uninstall and \"apt-get purge drover\" first"
  installed=$(cut -d' ' -f1 "$home/release" 2>/dev/null || true) kept=$cache/installed.tar
}

read_image() {
  { tar -tf "$file" >/dev/null && release_of "$file" >"$work/release"; } 2>/dev/null ||
    fail "droverd runs as a container on this host, and --package is damaged or is not its image; build one with contrib/image"
  read -r wanted machine _ <"$work/release"
  [ "$machine" = "$(uname -m)" ] || fail "the image is for $machine, but this host is $(uname -m)"
}

install_image() {
  rm -rf "$home.new" && install -d -m 755 "$home.new" && release_of "$1" >"$home.new/release" &&
    engine load --input "$1" &&
    engine run --rm --pull never --network none --log-driver none --name "drover.storage.setup-$$" --entrypoint tar \
      "$(cut -d' ' -f3 "$home.new/release")" -chC /usr/share/drover/host . >"$work/host.tar" &&
    tar -xf "$work/host.tar" -C "$home.new" && "$home.new/container" install
}
# END

# droverd is suspended meanwhile, so that the database and its log are copied at one point in time.
copy_state() {
  rm -rf "$backup" && mkdir -m 700 "$backup"
  pid=$("pid_of_$kind")
  [ "$pid" = 0 ] || kill -STOP "$pid"
  cp -p "$state"/drover.db* "$backup" && copied=1 || copied=
  [ "$pid" = 0 ] || kill -CONT "$pid"
  [ -n "$copied" ] || fail "cannot copy the state to $backup; free some space"
}

state_format() { od -An -j60 -N4 -tx1 "$1/drover.db"; } # SQLite's user_version
responds() { DOCKER_HOST=$socket drover api /drover/doctor?node=- 2>&1 | grep -q 'not found'; }

install_drover() {
  changed "installing drover $wanted"
  [ ! -e "$state/drover.db" ] || copy_state
  if "install_$kind" "$file" >"$work/log" 2>&1 </dev/null && systemctl start droverd 2>/dev/null && retry 15 responds; then
    install -D -m 644 "$file" "$kept"
    return
  fi
  { tail -n 5 "$work/log" && journalctl -q -u droverd -n 10 -o cat; } >&2
  [ -e "${installed:+$kept}" ] || fail "droverd $wanted does not start"
  [ "$(state_format "$state")" = "$(state_format "$backup")" ] ||
    fail "droverd $wanted does not start, and has changed the state format; the earlier state is in $backup"
  systemctl reset-failed droverd
  quietly "droverd $wanted does not start, and $installed cannot be reinstalled" "install_$kind" "$kept"
  start_droverd
  fail "droverd $wanted does not start; $installed was reinstalled"
}

write_settings() {
  cp "$config" "$work/config"
  printf %s "$settings" | while IFS= read -r each; do
    KEY=${each%%=*} VALUE=${each#*=} awk '
      /^[^ \t-]/ { skips = 0 }
      index($0, ENVIRON["KEY"] ":") == 1 { skips = 1; if (!done++) print ENVIRON["KEY"] ": " ENVIRON["VALUE"] }
      !skips
      END { if (!done) print ENVIRON["KEY"] ": " ENVIRON["VALUE"] }' "$work/config" >"$work/next"
    mv "$work/next" "$work/config"
  done
  ! cmp -s "$config" "$work/config" || return 0
  quietly "the settings are invalid, and were not written" droverd --config "$work/config" --check-config
  changed "writing $config"
  cat "$work/config" >"$config"
  systemctl restart droverd
}

start_droverd() {
  systemctl -q is-active droverd || { changed "starting droverd" && systemctl start droverd; } || true
  retry 15 cluster version >/dev/null 2>&1 || fail "droverd does not respond at $socket; see \"journalctl -u droverd\""
  [ "$(swarm_state)" = locked ] || return 0
  [ -r "$unlock_file" ] || fail "this node is locked; run \"docker swarm unlock\", or pass --unlock-key-file"
  cluster swarm unlock <"$unlock_file" >/dev/null || fail "cannot unlock this node"
}

# BEGIN ports
allow_in_ufw() {
  for port in 2377/tcp 7946,7948,7949/udp; do
    ufw allow proto "${port#*/}" from "$1" to any port "${port%/*}" &&
      ufw allow out proto "${port#*/}" to "$1" port "${port%/*}" || return
  done
}

# Any zone may have the other nodes, by their interface or by their addresses.
allow_in_firewalld() {
  case $1 in *:*) family=ipv6 ;; *) family=ipv4 ;; esac
  for port in 2377/tcp 7946/udp 7948-7949/udp; do
    rule="rule family=$family source address=$1 port port=${port%/*} protocol=${port#*/} accept"
    for zone in $(firewall-cmd --get-default-zone) $(firewall-cmd --get-active-zones | sed '/^ /d; /^docker$/d; s/ .*//'); do
      firewall-cmd --zone "$zone" --add-rich-rule "$rule" &&
        firewall-cmd --zone "$zone" --permanent --add-rich-rule "$rule" || return
    done
  done
}

firewall_rules() { LC_ALL=C ufw status 2>/dev/null | grep -v inactive || { firewall-cmd -q --state && firewall-cmd --list-all-zones; } 2>/dev/null; }

open_ports() {
  rules=$(firewall_rules) || [ -z "$sources" ] || say "warning: neither ufw nor firewalld is on; no port was opened"
  case $rules in '') return ;; Status:*) firewall=ufw ;; *) firewall=firewalld ;; esac
  case $sources:$settings in ?*:*_port=*) say "warning: --open-ports opens only the default ports" ;; esac
  for each in $sources; do quietly "cannot open the ports to $each in $firewall" "allow_in_$firewall" "$each"; done
  [ "$rules" = "$(firewall_rules)" ] || changed "opening the cluster's ports in $firewall"
  [ -n "$sources" ] || [ -z "$init$joins" ] || echo "$rules" | grep -qw 2377 ||
    say "warning: $firewall has no rule for the cluster's ports; to open them, run this again with --open-ports SUBNET"
}
# END

enter_cluster() {
  [ "$(swarm_state)" != active ] || return 0
  if [ -n "$init" ]; then
    changed "creating the cluster"
    quietly "cannot create the cluster; choose this node's address with --advertise" \
      cluster swarm init ${advertise:+--advertise-addr "$advertise"}
  elif [ -n "$joins" ]; then
    changed "joining the cluster through $seed"
    # `docker swarm join` would show the token in its arguments.
    printf '{"ListenAddr":"0.0.0.0:2377","AdvertiseAddr":"%s","RemoteAddrs":["%s"],"JoinToken":"%s"}' \
      "$advertise" "$seed" "$token" | DOCKER_HOST=$socket drover api /swarm/join -d @- >/dev/null ||
      fail "cannot join the cluster"
  fi
}

add_labels() {
  before=$(cluster node inspect self --format '{{json .Spec.Labels}}') || fail "--label needs --init or --join"
  node=$(cluster info --format '{{.Swarm.NodeID}}')
  printf %s "$labels" | while IFS= read -r each; do
    quietly "cannot add the label $each" cluster node update --label-add "$each" "$node"
  done
  [ "$before" = "$(cluster node inspect self --format '{{json .Spec.Labels}}')" ] || changed "labeling the node"
}

# create_context USER: a user who has chosen another context since keeps it.
create_context() {
  id -nG "$1" | grep -qwE 'root|docker' || { changed "adding $1 to the group docker" && usermod -aG docker "$1"; }
  ! runuser -u "$1" -- docker context inspect drover >/dev/null 2>&1 || return 0
  changed "creating the Docker context drover for $1"
  quietly "cannot create the context" runuser -u "$1" -- docker context create drover --docker "host=$socket"
  quietly "cannot select the context" runuser -u "$1" -- docker context use drover
}

# Findings about other nodes do not fail this one.
is_healthy() {
  DOCKER_HOST=$socket drover doctor --node "$name" >"$work/doctor" 2>&1 || true
  grep -q '^STATUS' "$work/doctor" &&
    ! grep -E '^(failure|warning +mesh) ' "$work/doctor" | grep -qwF -e "$name" -e all
}

verify() {
  name=$(cluster node inspect self --format '{{.Description.Hostname}}' 2>/dev/null) || name=$host
  retry 20 is_healthy && return
  grep -v '^ok ' "$work/doctor" >&2
  fail "the checks above fail; apply the remedies, and run this again"
}

remove() {
  [ -n "$installed" ] || { say "drover is not installed" && return; }
  [ "$(swarm_state)" != active ] ||
    fail "this node is in a cluster; run \"docker drover node remove\" or \"docker swarm leave\" first"
  [ -z "$dry_run" ] || return 0
  changed "removing drover"
  quietly "cannot remove the $kind" "remove_$kind"
  rm -f "$kept"
  for each in root ${SUDO_USER:-}; do runuser -u "$each" -- docker context rm -f drover >/dev/null 2>&1 || true; done
}

main() {
  release_url=${DROVER_RELEASE_URL:-}
  socket=unix:///run/drover/docker.sock config=/etc/drover/droverd.yml state=/var/lib/drover
  backup=$state/before-upgrade cache=/var/cache/drover home=/usr/local/lib/drover kind=package host=$(uname -n) nl='
'
  package='' sha256='' version='' init='' joins='' seed='' token_file='' unlock_file='' advertise='' labels=''
  sources='' settings='' no_docker='' dry_run='' uninstall='' has_changed='' has_lists='' is_new=''
  PATH=$PATH:/usr/sbin:/sbin:/usr/local/bin
  unset DOCKER_HOST DOCKER_CONTEXT DOCKER_CONFIG
  parse "$@"
  work=$(mktemp -d) && file=$work/drover.deb
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  check_host
  if [ -n "$uninstall" ]; then
    remove
    return
  fi
  fetch_package
  check_cluster
  [ -z "$package" ] || check_package
  if [ -n "$dry_run" ]; then say "the preliminary checks pass" && return; fi

  "prepare_$kind"
  [ -z "$is_new" ] || install_drover
  write_settings
  start_droverd
  ! has open_ports || open_ports
  enter_cluster
  [ -z "$labels" ] || add_labels
  for user in root ${SUDO_USER:-}; do create_context "$user"; done
  verify
  if [ -n "$has_changed" ]; then say "ready (changed)"; else say "ready (unchanged)"; fi
}

main "$@"
