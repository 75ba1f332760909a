#pragma once

// What the files that define commands share.

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_definitions.h"

namespace skep::cli {

inline std::string CheckNotEmpty(const std::string& text) {
  return text.empty() ? "it is empty" : "";
}

// An option that takes values with commas between them.
inline CLI::Option* AddList(CLI::App& command,
                            const char* name,
                            std::vector<std::string>& values,
                            const char* help) {
  return command.add_option(name, values, help)
      ->type_name("A,B")
      ->delimiter(',')
      ->allow_extra_args(false);
}

// These check the text, and store its value.
CLI::Option* AddId(CLI::App& command, const char* name, int64_t& id, const char* help);
CLI::Option* AddIds(CLI::App& command, std::vector<int64_t>& ids, const char* help);
CLI::Option* AddSpan(CLI::App& command,
                     const char* name,
                     std::optional<std::chrono::milliseconds>& span,
                     const char* help);

// For the commands on compaction.
inline constexpr char kTargetHelp[] = "DB, DB.TABLE or a pattern, and any /COLUMN=VALUE";
void AddPartitionCondition(CLI::App& command, std::string& where);

// The program, or a word such as `show` that another must follow.
class CommandGroup {
 public:
  CommandGroup(CLI::App& app, const std::vector<std::string>& arguments, const Choose& choose)
      : app_(app), arguments_(arguments), choose_(choose) {}

  CLI::App& app() const { return app_; }
  CommandGroup Group(const std::string& name) const {
    return {*app_.get_subcommand(name), arguments_, choose_};
  }
  CommandGroup AddGroup(const std::string& name, const std::string& help) const {
    return {*app_.add_subcommand(name, help)->require_subcommand(1), arguments_, choose_};
  }

  struct Nothing {
    void operator()(auto&... /*arguments*/) const {}
  };

  // Adds one command: `define(command, options)` names its options, and `finish(options)` completes
  // them after the parse.
  template <class Options, class Define = Nothing, class Finish = Nothing>
  void Add(const std::string& name,
           const std::string& help,
           const Define& define = {},
           Finish finish = {}) const {
    CLI::App* command = app_.add_subcommand(name, help);
    if (!NeedsOptions(name)) return;
    auto options = std::make_shared<Options>();
    define(*command, *options);
    const std::string words = app_.get_parent() == nullptr ? name : app_.get_name() + " " + name;
    command->callback([options, finish, &choose = choose_, words] {
      finish(*options);
      choose(Command(*options), words);
    });
  }

 private:
  bool NeedsOptions(const std::string& name) const;

  CLI::App& app_;
  const std::vector<std::string>& arguments_;
  const Choose& choose_;
};

// `sql`, `ingest`, `load` and `truncate`.
void DefineWrites(const CommandGroup& app);
void DefineShow(const CommandGroup& app);
void DefineExplain(const CommandGroup& app);
void DefineWatch(const CommandGroup& app);

// Databases, partitions, `alter`, `rename`, `import`, `export` and `upgrade-check`. `show`,
// `create` and `drop` must be defined.
void DefineCatalog(const CommandGroup& app);

// `explain transaction`, `describe`, `doctor`, `backup`, `token`, `convert-config`, `completion`
// and `man`. `explain`, `show` and `trash` must be defined.
void DefineOperations(const CommandGroup& app);

}  // namespace skep::cli
