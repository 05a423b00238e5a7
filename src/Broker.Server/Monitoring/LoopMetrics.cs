using Broker.Storage;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Broker.Server.Monitoring;

/// <summary>Exports how busy each kind of serial loop is.</summary>
internal static class LoopMetrics
{
    public static void Register(BrokerMeter meter, LoopUsage usage)
    {
        meter.Counters(
            "broker.loop.busy", "s", "Time that all loops of a kind were busy.",
            () => usage.Sample().Select(each => meter.Measure(each.Busy, new Tag("kind", each.Kind))));
        meter.Counters(
            "broker.loop.busiest", "s", "Time that the busiest loop of a kind was busy; a rate of 1 is saturation.",
            () => usage.Sample().Select(each => meter.Measure(each.Busiest, new Tag("kind", each.Kind))));
        meter.Gauges(
            "broker.loops", null, "Loops of a kind that are in use.",
            () => meter.By("kind", usage.Sample().Select(each => (each.Kind, (long)each.Loops))));
    }
}
