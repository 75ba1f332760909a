# Copies the manual from SKEP_DOCS_SOURCE to SKEP_DOCS_STAGE, at install time. A link to an example follows it into
# examples/. A link to a file that is not installed becomes text that names the file.
cmake_policy(VERSION 3.22)

function(skep_stage_docs source stage)
  file(GLOB_RECURSE pages RELATIVE "${source}" "${source}/docs/*.md" "${source}/docs/*.svg")
  list(APPEND pages README.md CHANGELOG.md)
  # The copies under share/skep belong to the server's package, which a client host lacks.
  set(examples client/examples/orders.sql client/examples/customer_history.sql deploy/skepd.toml
               deploy/monitoring/alerts.yml deploy/monitoring/dashboard.json)

  file(REMOVE_RECURSE "${stage}")
  file(COPY "${source}/LICENSE" DESTINATION "${stage}")
  file(GLOB pictures RELATIVE "${source}" "${source}/docs/*.png")
  file(COPY "${source}/docs" DESTINATION "${stage}" FILES_MATCHING PATTERN "*.png")
  foreach(example IN LISTS examples)
    file(COPY "${source}/${example}" DESTINATION "${stage}/examples")
  endforeach()

  foreach(page IN LISTS pages)
    cmake_path(GET page PARENT_PATH folder)
    file(READ "${source}/${page}" rest)
    set(done "")
    while(rest MATCHES "\\[([^][]*)\\]\\(([^)#: ]+)(#[^)]*)?\\)")
      set(link "${CMAKE_MATCH_0}")
      set(text "${CMAKE_MATCH_1}")
      cmake_path(APPEND folder "${CMAKE_MATCH_2}" OUTPUT_VARIABLE target)
      cmake_path(NORMAL_PATH target)

      string(FIND "${rest}" "${link}" start)
      string(LENGTH "${link}" length)
      math(EXPR end "${start} + ${length}")
      string(SUBSTRING "${rest}" 0 ${start} before)
      string(SUBSTRING "${rest}" ${end} -1 rest)

      if(target IN_LIST examples)
        cmake_path(GET target FILENAME name)
        file(RELATIVE_PATH moved "${stage}/${folder}" "${stage}/examples/${name}")
        set(link "[${text}](${moved})")
      elseif(EXISTS "${source}/${target}" AND NOT target IN_LIST pages AND NOT target IN_LIST pictures
             AND NOT target STREQUAL "LICENSE")
        set(link "${text} (`${target}` in the source)")
      endif()
      string(APPEND done "${before}${link}")
    endwhile()
    file(WRITE "${stage}/${page}" "${done}${rest}")
  endforeach()
endfunction()

skep_stage_docs("${SKEP_DOCS_SOURCE}" "${SKEP_DOCS_STAGE}")
