using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Routing.Transient;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Messaging.Channels;

/// <summary>What becomes of messages in exchanges. The names are the labels of a metric.</summary>
internal enum FlowEvent
{
    Published,
    Unroutable,

    /// <summary>The publisher got a negative confirm or an error, or the queue drops its overflow.</summary>
    Refused,

    /// <summary>Refused after its publisher had left, which therefore does not know.</summary>
    Abandoned,
    Republished,

    /// <summary>A dead letter that no queue took, or that had gone round in a cycle.</summary>
    Discarded,
}

/// <summary>The metrics and health of exchanges and transient queues. Thread-safe.</summary>
internal sealed partial class FlowMonitor(TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningTime = TimeSpan.FromMinutes(10);

    private readonly long[] _counts = new long[(int)FlowEvent.Discarded + 1];
    private volatile Loss? _loss;
    private int _blocked;

    public bool HasBlocked => Volatile.Read(ref _blocked) > 0;

    public void Count(FlowEvent kind) => Interlocked.Increment(ref _counts[(int)kind]);

    public void AddBlocked(int change) => Interlocked.Add(ref _blocked, change);

    /// <param name="cause">With its remedy. It names no queue, because health is not filtered by ACLs.</param>
    /// <param name="detail">For the log, which gets a cause at most once a second.</param>
    public void ReportLoss(string cause, string detail = "")
    {
        if (_loss is { } last && last.Cause == cause && time.GetElapsedTime(last.At).TotalSeconds < 1)
            return;
        _loss = new(cause, time.GetTimestamp());
        LogLoss(cause, detail);
    }

    [LoggerMessage(LogLevel.Warning, "A closed channel has {Count} unconfirmed message(s) for {Queue}, which refuses "
        + "them. They are retried, and lost if this broker stops.")]
    public partial void LogLeftBehind(long count, string queue);

    public void Register(HealthConditions health, BrokerMeter meter, TransientQueues transient, MemoryBudget unwritten)
    {
        health.Add("publishers_blocked", Severity.Warning, () => Volatile.Read(ref _blocked) is > 0 and int count
            ? $"{count} publisher(s) without confirms wait for a full or unavailable queue; drain or restore it"
            : null);
        health.Add("transient_queues_full", Severity.Warning, () => transient.Describe().IsFull
            ? "transient queues have used up their memory and refuse messages; consume or purge them, or add memory"
            : null);
        health.Add("transient_dead_letters_blocked", Severity.Warning, () => transient.Describe().LetterError is null
            ? null
            : "a transient queue's dead letters wait for a full, unavailable or forbidden queue; drain or restore it");
        health.Add("exchange_discards", Severity.Warning, () =>
            _loss is { } loss && time.GetElapsedTime(loss.At) < WarningTime
                ? $"messages were discarded in the last 10 minutes: {loss.Cause}"
                : null);

        meter.Counters("broker.exchange.messages", null, "Messages in exchanges, by outcome.", () => meter.By(
            "outcome",
            Enum.GetValues<FlowEvent>().Select(kind => ($"{kind}".ToLowerInvariant(), _counts[(int)kind]))));
        meter.Gauge("broker.exchange.blocked", null, "Publishers that wait for a queue.", () => _blocked);
        meter.Gauge("broker.exchange.unwritten", "By", "Published messages not yet written.", () => unwritten.Used);
        meter.Gauge("broker.transient.queues", null, "Transient queues owned.", () => transient.Describe().Queues);
        meter.Gauge("broker.transient.memory", "By", "Messages in transient queues.", () => transient.Memory.Used);
    }

    [LoggerMessage(LogLevel.Warning, "Messages were discarded: {Cause}. {Detail}")]
    private partial void LogLoss(string cause, string detail);

    private sealed record Loss(string Cause, long At);
}
