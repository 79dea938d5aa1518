#pragma once

// Where parts of droverd register the figures that they show to Prometheus, each beside its code.

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace base {

struct MetricFamily {
  std::string name, type, help;
};

class MetricRegistry {
 public:
  using Labels = std::map<std::string, std::string>;
  using Read = std::function<double()>;

  virtual ~MetricRegistry() = default;

  // `read` is asked at each scrape, and must be callable as long as the registry is. Names are
  // drover_PART_FIGURE, totals end in _total; several of one name differ in their labels.
  virtual void gauge(const std::string& name, const std::string& help, Read read,
                     const Labels& labels = {}) = 0;
  // A total, which only grows.
  virtual void counter(const std::string& name, const std::string& help, Read read,
                       const Labels& labels = {}) = 0;

  // Gauges whose labels change, such as one for each volume.
  using ReadAll = std::function<std::map<Labels, double>()>;
  virtual void gaugeSet(const std::string& name, const std::string& help, ReadAll read) = 0;

  // What was observed since the last scrape.
  struct Observations {
    std::vector<double> counts;  // one for each bound, and one for what is above all
    double sum = 0;
  };
  // `bounds`: the upper ones of its buckets, ascending.
  virtual void histogram(const std::string& name, const std::string& help,
                         const std::vector<double>& bounds, std::function<Observations()> take) = 0;
};

}  // namespace base
