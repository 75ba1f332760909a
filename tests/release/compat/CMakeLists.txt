if(NOT TARGET skepd OR NOT TARGET skepctl)
  return()
endif()

skep_test(compat_test SOURCES *_test.cc DEPS skep_e2e skep::client skep::meta LABELS e2e)

skep_python_tests(compat)
