// Joins a cluster, lists its members, and prints what happens. The arguments are the settings.
#include <chrono>
#include <iostream>
#include <muster.hpp>
#include <string>
#include <vector>

int main(int argc, char** argv) try {
  std::cout << std::unitbuf;
  muster::Node node(std::vector<std::string>(argv + 1, argv + argc));
  node.Ready(std::chrono::seconds(30));
  const muster::List members = node.members();
  if (!members.doubt().empty()) std::cerr << "warning: " << members.doubt() << '\n';
  for (const muster_member* member : members) {
    std::cout << member->name << " is " << member->status << '\n';
  }
  while (const muster::Event event = node.Next(muster::Node::kForever)) {
    const char* name = event->member ? event->member->name : "-";
    std::cout << event->type << ' ' << name << ' ' << event->detail << '\n';
  }
  return 1;  // The member has stopped, and its last event has said why.
} catch (const muster::Error& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
