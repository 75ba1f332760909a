#pragma once

// What the files that define commands share.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_definitions.h"

namespace skep::cli {

inline std::string CheckNotEmpty(const std::string& text) {
  return text.empty() ? "it is empty" : "";
}

// Options of a command under construction; lives as long as the command's callback.
template <class Options>
struct Draft {
  Options options;
  std::string id;    // text of an id
  std::string span;  // text of a span
  std::vector<std::string> ids;
};

// Adds one command: `define(app, draft)` names its options, `finish(draft)` turns text into values.
template <class Options, class Define, class Finish = std::identity>
void Add(CLI::App& parent,
         const Choose& choose,
         const std::string& name,
         const std::string& help,
         const Define& define,
         Finish finish = {}) {
  CLI::App* command = parent.add_subcommand(name, help);
  auto draft = std::make_shared<Draft<Options>>();
  define(*command, *draft);
  const std::string words = parent.get_parent() == nullptr ? name : parent.get_name() + " " + name;
  command->callback([draft, finish, &choose, words] {
    static_cast<void>(finish(*draft));
    choose(Command(draft->options), words);
  });
}

// `sql`, `ingest`, `load` and `truncate`.
void DefineWrites(CLI::App& app, const Choose& choose);
void DefineShow(CLI::App& app, const Choose& choose);
void DefineExplain(CLI::App& app, const Choose& choose);
void DefineWatch(CLI::App& app, const Choose& choose);

// Databases, partitions, `alter`, `rename`, `import`, `export` and `upgrade-check`. `show`,
// `create` and `drop` must be defined.
void DefineCatalog(CLI::App& app, const Choose& choose);

// `explain transaction`, `describe`, `doctor`, `backup`, `token`, `convert-config`, `completion`
// and `man`. `explain`, `show` and `trash` must be defined.
void DefineOperations(CLI::App& app, const Choose& choose);

}  // namespace skep::cli
