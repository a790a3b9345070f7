#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "bench/cluster/cluster_report.h"
#include "src/base/time.h"

namespace muster::bench {

// For all agents to find each other.
inline constexpr Duration kStartBudget = Duration::Seconds(120);
// How long traffic and CPU time are counted.
inline constexpr Duration kSpan = Duration::Seconds(60);
inline double SecondsOf(int64_t us) { return static_cast<double>(us) / 1e6; }

// From the command line.
struct Settings {
  size_t agents = 0;  // 0: the sizes of the table
  int kills = 30;     // crashes per detection figure, of agents or programs
  int repeats = 5;    // starts, leaves, restarts and queries per figure
  std::string serf;   // path of a serf binary to measure too; empty: none
};

// A part of the table that is measured together.
struct Figure {
  const char* name;
  const char* what;
  std::function<void(const Settings&, Report*)> run;
};

const std::vector<Figure>& AllFigures();

// The parts. Each function is in its own file.
void MeasureStart(const Settings& settings, Report* report);
void MeasureDetection(const Settings& settings, Report* report);
void MeasureDetectionLocal(const Settings& settings, Report* report);
void MeasureDetectionWithoutGrace(const Settings& settings, Report* report);
void MeasureLeave(const Settings& settings, Report* report);
void MeasureLeaveLocal(const Settings& settings, Report* report);
void MeasureRestart(const Settings& settings, Report* report);
void MeasureIdle(const Settings& settings, Report* report);
void MeasureEvents(const Settings& settings, Report* report);
void MeasureQuery(const Settings& settings, Report* report);
void MeasureServices(const Settings& settings, Report* report);
void MeasureSealed(const Settings& settings, Report* report);
void MeasureLossLan(const Settings& settings, Report* report);
void MeasureLossLocal(const Settings& settings, Report* report);
void MeasurePauses(const Settings& settings, Report* report);
void MeasurePrediction(const Settings& settings, Report* report);

}  // namespace muster::bench
