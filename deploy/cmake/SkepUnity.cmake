# Unity builds: several files of one directory are compiled as one translation unit, so that their headers are parsed
# and their templates instantiated once.
#
# CMake's UNITY_BUILD is not used because it batches files whose anonymous namespaces collide, and because the absolute
# paths it writes keep ccache from sharing results between checkouts.
option(SKEP_UNITY "Compile sources in batches" ON)
set(SKEP_UNITY_BATCH_SIZE 8 CACHE STRING "Maximum number of files in a unity batch")

# Sets `defined` to the names that the file declares in anonymous namespaces, and `used` to every name that it mentions
# unqualified, each after the file's first namespace. Relies on the project's style: declarations start in column 0 and
# names are CamelCase or kCamelCase.
function(_skep_scan_names path)
  set(name "k?[A-Z][A-Za-z0-9_]*")
  file(READ "${path}" text)
  string(REPLACE ")sql\"" "`" text "${text}")
  string(REGEX REPLACE "R\"sql\\([^`]*`" " " text "${text}")
  string(REGEX REPLACE "\"[^\"\n]*\"|[][@`\\]" " " text "${text}")
  string(REPLACE ";" " =" text "${text}")
  string(REPLACE "\n}  // namespace\n" "\n@\n" text "${text}")
  string(REGEX REPLACE "//[^\n]*|\n(TEST|INSTANTIATE_|template |static_assert|using enum )[^\n]*" "" text "${text}")
  string(REGEX REPLACE "\nMATCHER[_P0-9]*\\((${name})" "\nauto \\1(" text "${text}")

  string(REGEX MATCHALL "[^A-Za-z0-9_.>:]${name}" used "${text}")
  list(TRANSFORM used REPLACE "[^A-Za-z0-9_]" "")
  list(REMOVE_DUPLICATES used)

  string(REGEX MATCHALL "\nnamespace {[^@]*" anonymous "${text}")
  string(REGEX REPLACE "( final)? : | final " " {" anonymous "${anonymous}")
  string(REGEX MATCHALL "\n[A-Za-z][^\n({=]* ${name} *[({=]" defined "${anonymous}")
  list(TRANSFORM defined REPLACE ".* (${name}) *[({=]" "\\1")

  string(REGEX MATCH "\nnamespace skep(::[a-z_]+)?" scope "${text}")
  list(TRANSFORM defined PREPEND "${scope}")
  list(TRANSFORM used PREPEND "${scope}")
  return(PROPAGATE defined used)
endfunction()

function(_skep_lists_overlap result first second)
  set(rest "${first}")
  list(REMOVE_ITEM rest ${second})
  string(COMPARE NOTEQUAL "${rest}" "${first}" ${result})
  return(PROPAGATE ${result})
endfunction()

# Sets `result` to the files to compile in place of the given sources (absolute paths). A source joins the first batch
# of its directory that has room and in which no file mentions another's file-local names. In the quick build a batch
# has no limit and mixes directories, which is faster from nothing and slower after an edit.
function(skep_unity_batches result prefix)
  set(${result} ${ARGN})
  if(NOT SKEP_UNITY)
    return(PROPAGATE ${result})
  endif()
  set(${result})
  set(batches)
  list(LENGTH ARGN count)
  if(SKEP_QUICK_BUILD)
    set(SKEP_UNITY_BATCH_SIZE ${count})
  endif()
  foreach(path IN LISTS ARGN)
    _skep_scan_names("${path}")
    file(RELATIVE_PATH source "${PROJECT_SOURCE_DIR}" "${path}")
    cmake_path(GET source PARENT_PATH directory)
    if(SKEP_QUICK_BUILD)
      set(directory batch)
    endif()
    foreach(index RANGE ${count})
      string(MAKE_C_IDENTIFIER "${directory}_${index}" batch)
      list(LENGTH ${batch}_lines size)
      _skep_lists_overlap(hides "${defined}" "${${batch}_used}")
      _skep_lists_overlap(hidden "${${batch}_defined}" "${used}")
      if(size LESS SKEP_UNITY_BATCH_SIZE AND NOT hides AND NOT hidden)
        break()
      endif()
    endforeach()
    list(APPEND batches ${batch})
    list(APPEND ${batch}_lines "#include \"${source}\"\n")
    list(APPEND ${batch}_defined ${defined})
    list(APPEND ${batch}_used ${used})
    list(REMOVE_DUPLICATES ${batch}_used)
  endforeach()
  list(REMOVE_DUPLICATES batches)
  foreach(batch IN LISTS batches)
    set(output "${CMAKE_CURRENT_BINARY_DIR}/${prefix}.unity/${batch}.cc")
    list(JOIN ${batch}_lines "" content)
    file(CONFIGURE OUTPUT "${output}" CONTENT "${content}")
    list(APPEND ${result} "${output}")
  endforeach()
  return(PROPAGATE ${result})
endfunction()
