#include "bench/cluster/cluster_figures.h"

namespace muster::bench {

const std::vector<Figure>& AllFigures() {
  static const std::vector<Figure>* figures = new std::vector<Figure>{
      {"start", "agents started together, one seed: all see all", MeasureStart},
      {"detect", "SIGKILL known at all others, lan", MeasureDetection},
      {"detect-local", "SIGKILL known at all others, local", MeasureDetectionLocal},
      {"detect-grace-0", "SIGKILL known at all others, --restart-grace=0s, lan and local",
       MeasureDetectionWithoutGrace},
      {"leave", "graceful leave known at all others, lan", MeasureLeave},
      {"leave-local", "graceful leave known at all others, local", MeasureLeaveLocal},
      {"restart", "restart from disk, alive at all others", MeasureRestart},
      {"idle", "memory, CPU, switches and traffic of idle agents", MeasureIdle},
      {"events", "user events: latency, losses and CPU per delivery", MeasureEvents},
      {"query", "a query until the last answer of a script arrives", MeasureQuery},
      {"services", "SIGKILL of a program under `muster run`, known at all agents", MeasureServices},
      {"sealed", "what a cluster key costs, beside agents without one", MeasureSealed},
      {"loss-lan", "false failures at 30 % packet loss, lan", MeasureLossLan},
      {"loss-local", "false failures at 30 % packet loss, local", MeasureLossLocal},
      {"pauses", "4 agents stopped 8 s, run 0.25 s, again and again", MeasurePauses},
      {"prediction", "joins, leaves and crashes beside the simulator", MeasurePrediction},
  };
  return *figures;
}

}  // namespace muster::bench
