#!/usr/bin/env bash
# check_names.sh reports each kind of name that leads nowhere, check_rules.sh rules and tests without each other,
# and check_links.py dead links.
# Usage: check_catches.sh DIRECTORY_OF_THE_CHECK
# shellcheck disable=SC2016  # the backticks are Markdown
set -euo pipefail
here="$(cd "$1" && pwd)"
check="$here/check_names.sh"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{docs/internals,deploy,storage/base,server,client/cli/arguments,proto}
cd "$work"
echo '  Add(app, "show", "tables", "status")' > client/cli/arguments/command_definitions.cc
printf '[txn]\n#timeout = "300s"\n' > deploy/skepd.toml
touch storage/base/clock.h
echo '`clock.h` says the time' > storage/base/README.md
good='`storage/base/clock.h`, `skepctl show tables`, `txn.timeout`, `skepd --txn.timeout 5s`'
echo "$good" > README.md
"$check" . >/dev/null || { echo "a tree without fault was reported:"; "$check" . || true; exit 1; }

catches() {  # catches WHAT EXPECTED-TEXT
  local output
  if output="$("$check" .)"; then echo "not reported: $1"; exit 1; fi
  grep -qF "$2" <<<"$output" || { echo "reported in other words: $1"; echo "$output"; exit 1; }
  echo "$good" > README.md
}
echo '`storage/base/sundial.h`' > README.md; catches "a path" "there is no storage/base/sundial.h"
echo '`sundial.cc`' > README.md; catches "a file" "there is no sundial.cc"
echo '`skepctl show partitions`' > README.md; catches "a command" "no command 'skepctl show partitions'"
echo '`skepctl shwo tables`' > README.md; catches "a first word" "no command 'skepctl shwo'"
echo '`txn.patience`' > README.md; catches "a key" "no key txn.patience"
touch storage/base/sand.cc; catches "a source file" "does not say what storage/base/sand.cc is for"

# check_rules.sh: a rule without a test, a test without a rule.
rules="$here/check_rules.sh"
mkdir -p tests/server
echo '- **R-26** A session goes on.' > docs/internals/rules.md
echo 'TEST(Session, R26GoesOn) {}  // LCM-1' > tests/server/session_test.cc
if output="$("$rules" .)"; then echo "not reported: a number without a rule"; exit 1; fi
grep -qF "names LCM-1" <<<"$output" || { echo "reported in other words: $output"; exit 1; }
printf -- '- **R-26** A session goes on.\n- **LCM-1** Blocked.\n- **LCM-2** Overlap.\n' > docs/internals/rules.md
if output="$("$rules" .)"; then echo "not reported: a rule without a test"; exit 1; fi
[[ "$output" == "LCM-2 is named by no test" ]] || { echo "reported in other words: $output"; exit 1; }
sed -i 's/LCM-1/LCM-1…3/' tests/server/session_test.cc
printf -- '- **LCM-3** Strangers.\n' >> docs/internals/rules.md
"$rules" . >/dev/null || { echo "a tree without fault was reported:"; "$rules" .; exit 1; }
echo '// ZZ-7, in UTF-8' > server/new.cc
if output="$("$rules" .)"; then echo "not reported: a number with a new prefix"; exit 1; fi
[[ "$output" == "server/new.cc names ZZ-7, of which docs/internals/rules.md has no sentence" ]] ||
  { echo "reported in other words: $output"; exit 1; }

# check_links.py: a missing file, a missing heading, a file outside the tree.
check="$here/check_links.py"
mkdir links && cd links
printf '# The `big` one, too\n## Twice\n## Twice\n```\n# comment\n[x](nowhere.md)\n```\n' > page.md
good='[a](page.md#the-big-one-too) [b](page.md#twice-1) [c](https://example.com/x) `f[0](x)`'
echo "$good" > README.md
"$check" . >/dev/null || { echo "a tree without fault was reported:"; "$check" .; exit 1; }
printf '[two\nlines](gone.md)\n' > README.md; catches "a link" "there is no file gone.md"
echo '[a](page.md#comment)' > README.md; catches "an anchor" "there is no heading page.md#comment"
echo '[a](#twice)' > README.md; catches "an anchor in the page" "there is no heading #twice"
echo '[a](../README.md)' > README.md; catches "a link out of the tree" "there is no file ../README.md"
echo "every kind is caught"
