# find_package(muster) defines muster::muster for C, and muster::cxx, which also asks for C++17.
if(NOT TARGET muster::muster)
  # CMake may have come here through the link /lib.
  get_filename_component(_muster_here "${CMAKE_CURRENT_LIST_DIR}" REALPATH)
  get_filename_component(_muster_lib "${_muster_here}/../.." ABSOLUTE)
  get_filename_component(_muster_include "${_muster_lib}/../../include" ABSOLUTE)
  add_library(muster::muster SHARED IMPORTED)
  set_target_properties(muster::muster PROPERTIES
    IMPORTED_LOCATION "${_muster_lib}/libmuster.so.0"
    IMPORTED_SONAME libmuster.so.0
    INTERFACE_INCLUDE_DIRECTORIES "${_muster_include}")
  unset(_muster_here)
  unset(_muster_lib)
  unset(_muster_include)
endif()
if(NOT TARGET muster::cxx)
  add_library(muster::cxx INTERFACE IMPORTED)
  set_target_properties(muster::cxx PROPERTIES
    INTERFACE_LINK_LIBRARIES muster::muster
    INTERFACE_COMPILE_FEATURES cxx_std_17)
endif()
