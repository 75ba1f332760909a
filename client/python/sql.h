#pragma once

#include <nanobind/nanobind.h>

namespace skep::python {

// Adds the class Sql and the function open_sql.
void DefineSql(nanobind::module_& module);

}  // namespace skep::python
