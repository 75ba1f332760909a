#!/usr/bin/env bash
# Fails on an include that goes upward or sideways between modules (rules.txt), on a third-party header in a module
# that may not see it (externals.txt), and on SQL outside storage/meta. Usage: check_includes.sh SOURCE_ROOT
set -euo pipefail
root="${1:?source root}"
here="$(cd "$(dirname "$0")" && pwd)"
cd "$root"

declare -A direct
while IFS=: read -r module allowed; do
  [[ "$module" =~ ^#|^$ ]] && continue
  direct["$module"]="$allowed"
done < "$here/rules.txt"

# closure MODULE: every module reachable from it, itself and the two open ones included.
closure() {
  local -A seen=([storage/base]=1 [storage/model]=1)
  local queue=("$1") module next
  while ((${#queue[@]})); do
    module="${queue[0]}"; queue=("${queue[@]:1}")
    seen["$module"]=1
    for next in ${direct[$module]:-}; do [[ -n "${seen[$next]:-}" ]] || queue+=("$next"); done
  done
  echo "${!seen[@]}"
}

# module_of PATH: sets `best` to the longest module that is a prefix of it.
module_of() {
  best="$1"
  while [[ "$best" == ?*/* ]]; do
    best="${best%/*}"
    [[ -z "${direct[$best]+known}" ]] || return 0
  done
  best=""
}

failures=0
fail() { echo "$1"; failures=$((failures + 1)); }
checked=0
declare -A includers=()  # by header
for module in "${!direct[@]}"; do
  [[ -d "$module" ]] || continue
  allowed=" $(closure "$module") "
  while IFS= read -r hit; do
    file="${hit%%:*}"; line="${hit#*:}"
    module_of "$file"
    [[ "$best" == "$module" ]] || continue
    header="${line#*[<\"]}"; header="${header%%[>\"]*}"
    checked=$((checked + 1))
    includers["$header"]+=" $file"
    module_of "$header"; target="$best"
    if [[ -n "$target" && "$target" != "$module" && "$allowed" != *" $target "* ]]; then
      fail "$file includes $header: $module may not include $target"
    fi
    if [[ "$header" == tests/* ]]; then fail "$file includes $header: production code may not include tests"; fi
  done < <(grep -rnE '^#include ' --include='*.h' --include='*.cc' "$module" | sed -E 's/^([^:]*):[0-9]+:/\1:/')
done

while IFS= read -r rule; do
  [[ "$rule" =~ ^#|^$ ]] && continue
  modules=" ${rule##*:} "
  while IFS= read -r header; do
    for file in ${includers[$header]}; do
      module_of "$file"
      [[ "$modules" == *" $best "* ]] || fail "$file includes $header: only$modules may see it"
    done
  done < <(printf '%s\n' "${!includers[@]}" | grep -E -- "${rule%:*}")
done < "$here/externals.txt"

while IFS= read -r hit; do
  [[ "$hit" == server/metastore/queue_table.cc:* ]] && continue  # on Hive's database, not on the store
  [[ "$hit" == client/metastore/fence.cc:* ]] && continue  # the text of a view in Hive
  [[ "$hit" == storage/format/hadoop/hadoop_format.cc:* ]] && continue  # advice in an error
  fail "SQL outside storage/meta: $hit"
done < <(grep -rnE '"(SELECT|INSERT INTO|UPDATE|DELETE FROM|CREATE TABLE|PRAGMA) ' --include='*.h' --include='*.cc' \
           storage server client proto 2>/dev/null | grep -vE '^storage/meta/|^client/ddl/|^client/sql/|^client/cli/|^client/examples/' || true)

((checked > 0)) || { echo "no include was looked at: wrong root?"; exit 1; }
if ((failures)); then echo "$failures violations in $checked includes"; exit 1; fi
echo "$checked includes follow the layers"
