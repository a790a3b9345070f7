cmake_minimum_required(VERSION 4.4)
project(watch CXX)

find_package(muster 0.11 REQUIRED)

add_executable(watch watch.cpp)
target_link_libraries(watch PRIVATE muster::cxx)
