cmake_minimum_required(VERSION 3.16)
project(watch CXX)

find_package(muster 0.10 REQUIRED)

add_executable(watch watch.cpp)
target_compile_features(watch PRIVATE cxx_std_17)
target_link_libraries(watch PRIVATE muster::muster)
