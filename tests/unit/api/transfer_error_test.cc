#include "src/api/client/transfer_error.h"

#include <gtest/gtest.h>

#include <cerrno>
#include <set>
#include <string>

namespace muster::api {
namespace {

TEST(TransferError, EachCauseSuggestsADifferentFix) {
  const Error all[] = {
      TransferError(CURLE_COULDNT_CONNECT, ECONNREFUSED, ""),
      TransferError(CURLE_COULDNT_CONNECT, ENETUNREACH, ""),
      TransferError(CURLE_COULDNT_CONNECT, EMFILE, ""),
      TransferError(CURLE_COULDNT_RESOLVE_HOST, 0, ""),
      TransferError(CURLE_PEER_FAILED_VERIFICATION, 0, "problem: certificate has expired"),
      TransferError(CURLE_PEER_FAILED_VERIFICATION, 0, "no alternative certificate subject name"),
      TransferError(CURLE_PEER_FAILED_VERIFICATION, 0, "unable to get local issuer certificate"),
      TransferError(CURLE_SSL_CACERT_BADFILE, 0, ""),
      TransferError(CURLE_SSL_CONNECT_ERROR, 0, "SSL routines::wrong version number"),
      TransferError(CURLE_WEIRD_SERVER_REPLY, 0, "")};
  std::set<std::string> remedies = {""};
  for (const Error& error : all) EXPECT_TRUE(remedies.insert(error.remedy).second) << error.Line();
  EXPECT_EQ(TransferError(CURLE_OUT_OF_MEMORY, 0, "").remedy, "");
}

}  // namespace
}  // namespace muster::api
