# shellcheck shell=bash
# Bash completion for drover. As a plugin, it is completed by the Docker CLI.

_drover() {
  local lines
  mapfile -t lines < <(drover __complete "${COMP_WORDS[@]:1:COMP_CWORD}" | cut -f1)
  [[ ${lines[-1]} != :0 ]] || compopt -o default
  COMPREPLY=("${lines[@]:0:${#lines[@]}-1}")
}
complete -F _drover drover
