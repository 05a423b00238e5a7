using Broker.Server.Budgets;
using Broker.Server.Health;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>Reports memory pressure to operators, and an exhausted heap to the budgets of stored state.</summary>
internal sealed partial class HeapMonitor(HeapPressure pressure, StoredState state, TimeProvider time, ILogger logger)
{
    private const string Remedy = "Reduce the load, delete unused topics, groups or schemas, or add memory.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public void Register(BrokerMeter meter, HealthConditions health)
    {
        meter.Gauge("broker.memory.live", "By", "The heap after the last full collection.", () => HeapGuard.LiveBytes);
        meter.Gauge(
            "broker.memory.pressure", null, "How often traffic budgets are halved, up to 3; 4 if state is refused too.",
            () => pressure.Level + (pressure.IsExhausted ? 1 : 0));
        health.Add("memory_pressure", Severity.Warning, Describe);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval, time);
        (bool IsPressed, bool IsExhausted) known = default;
        while (await timer.WaitForNextTickAsync(stop))
        {
            (bool, bool) current = (pressure.Level > 0, pressure.IsExhausted);
            if (current == known)
                continue;

            known = current;
            state.SetExhausted(known.IsExhausted);
            if (Describe() is { } problem)
                LogPressure(logger, problem);
            else
                LogRecovered(logger);
        }
    }

    private string? Describe() => pressure.Level == 0 ? null
        : $"Memory is low: {HeapGuard.LiveBytes >> 20} of {pressure.Limit >> 20} MiB of heap are live. Caches are "
            + "smaller, and clients may be slowed down. "
            + (pressure.IsExhausted ? "Further connections, and new state of the largest owners, are refused. " : "")
            + Remedy;

    [LoggerMessage(2392, LogLevel.Warning, "{Problem}")]
    private static partial void LogPressure(ILogger logger, string problem);

    [LoggerMessage(2393, LogLevel.Information, "Memory is no longer low. All budgets have their full size again.")]
    private static partial void LogRecovered(ILogger logger);
}
