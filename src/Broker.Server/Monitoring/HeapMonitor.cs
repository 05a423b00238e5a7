using Broker.Server.Budgets;
using Broker.Server.Health;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>Reports memory pressure to operators, and to the budgets of stored state.</summary>
internal sealed partial class HeapMonitor(HeapPressure pressure, StoredState state, TimeProvider time, ILogger logger)
{
    private const string Remedy = "Reduce the load, delete unused topics, groups or schemas, or add memory.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(5);

    public void Register(BrokerMeter meter, HealthConditions health)
    {
        meter.Gauge("broker.memory.live", "By", "The heap after the last full collection.", () => HeapGuard.LiveBytes);
        meter.Gauge(
            "broker.memory.pressure", null, "How many times traffic budgets are halved; 4 if the heap is exhausted.",
            () => pressure.Level + (pressure.IsExhausted ? 1 : 0));
        health.AddOwn("memory_pressure", Severity.Note, Describe);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval, SharedTick.Of(time));
        (long? loggedAt, bool isReported) = (null, false);
        while (await timer.WaitForNextTickAsync(stop))
        {
            state.SetPressure(pressure.IsShort, pressure.IsExhausted);
            if (Describe() is not { } problem)
            {
                if (isReported)
                    LogRecovered(logger);
                isReported = false;
            }
            else if (loggedAt is not { } at || time.GetElapsedTime(at) >= LogInterval)
            {
                (loggedAt, isReported) = (time.GetTimestamp(), true);
                LogPressure(logger, problem);
            }
        }
    }

    private string? Describe() => !pressure.IsShort ? null
        : $"Memory is low: {HeapGuard.LiveBytes >> 20} of {pressure.Limit >> 20} MiB of heap are live. Caches are "
            + "smaller, and clients may be slowed down. "
            + (state.SchemaLimit < long.MaxValue ? "The largest owners cannot add state or schemas. " : "")
            + (pressure.IsExhausted ? "Few new connections are accepted. " : "")
            + Remedy;

    [LoggerMessage(2392, LogLevel.Warning, "{Problem}")]
    private static partial void LogPressure(ILogger logger, string problem);

    [LoggerMessage(2393, LogLevel.Information, "Memory is no longer low. All budgets have their full size again.")]
    private static partial void LogRecovered(ILogger logger);
}
