// skepd: the transaction server.

#include "server/daemon/run.h"
#include "storage/base/environment.h"

int main(int argc, char** argv) {
  skep::SetLibraryVariables();
  return skep::daemon::Run(argc, argv);
}
