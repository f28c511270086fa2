cmake_minimum_required(VERSION 3.13)
project(tertulia_encryption C)

set(ENGINE ${CMAKE_CURRENT_SOURCE_DIR}/../engine)
add_library(tertulia_encryption SHARED src/main/c/engine.c)
target_include_directories(tertulia_encryption PRIVATE ${ENGINE})
target_link_libraries(tertulia_encryption ${ENGINE}/android/${ANDROID_ABI}/libtertulia_vodozemac.a)
target_link_options(tertulia_encryption PRIVATE -Wl,--gc-sections -Wl,--exclude-libs,ALL)
