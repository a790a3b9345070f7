// A program that uses its own protobuf, before and after it runs host.c.
//
// The main() of host.c is compiled as Serve(). If that is not linked in, it is loaded with dlopen.
#include <dlfcn.h>
#include <google/protobuf/wrappers.pb.h>

#include <cstdio>
#include <cstdlib>
#include <string>

extern "C" __attribute__((weak)) int Serve(int count, char** arguments);

namespace {

void UseProtobuf() {
  google::protobuf::StringValue sent, received;
  sent.set_value(std::string(100, 'x'));
  if (!received.ParseFromString(sent.SerializeAsString()) || received.value() != sent.value() ||
      google::protobuf::StringValue::GetDescriptor()->name() != "StringValue") {
    std::puts("the program's own protobuf is broken");
    std::exit(1);
  }
}

}  // namespace

int main(int count, char** arguments) {
  UseProtobuf();
  auto* serve = &Serve;
  if (serve == nullptr) {
    void* plugin = dlopen("libserve.so", RTLD_NOW);
    if (plugin == nullptr) {
      std::puts(dlerror());
      return 1;
    }
    serve = reinterpret_cast<decltype(serve)>(dlsym(plugin, "Serve"));
  }
  const int code = serve(count, arguments);
  UseProtobuf();
  return code;
}
