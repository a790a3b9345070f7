#pragma once

#include <string>

namespace muster::store::contract {

// A file system of `kib` KiB on an existing folder. It needs root. Only the calling thread sees it,
// and the threads and processes that this thread starts later.
class SmallDisk {
 public:
  SmallDisk(std::string folder, int kib);
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;
  ~SmallDisk();

  // Takes all the room there is, or gives it back.
  void Fill() const;
  void Free() const;
  void SetReadOnly(bool is_read_only) const;

 private:
  const std::string folder_;
};

// A new folder in /tmp, which goes with this object.
struct TempFolder {
  TempFolder();
  TempFolder(const TempFolder&) = delete;
  TempFolder& operator=(const TempFolder&) = delete;
  ~TempFolder();

  std::string path = "/tmp/muster-store-XXXXXX";
};

}  // namespace muster::store::contract
