#pragma once

#include <nanobind/nanobind.h>

namespace skep::python {

void DefineSharedWrite(nanobind::module_& module);

}  // namespace skep::python
