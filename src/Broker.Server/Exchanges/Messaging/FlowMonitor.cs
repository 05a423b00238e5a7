using System.Collections.Immutable;
using Broker.Server.Discarding;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Queues.Transient;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Exchanges.Messaging;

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
}

/// <summary>The metrics and health of exchanges and transient queues. Thread-safe.</summary>
internal sealed partial class FlowMonitor(ExchangeTraffic traffic, DiscardLog discards, ILogger logger)
{
    private readonly long[] _counts = new long[(int)FlowEvent.Republished + 1];
    private ImmutableHashSet<Outbox> _blocked = [];

    public ExchangeTraffic Traffic => traffic;

    public bool HasBlocked => !Volatile.Read(ref _blocked).IsEmpty;

    public void Count(FlowEvent kind) => Interlocked.Increment(ref _counts[(int)kind]);

    public void SetBlocked(Outbox outbox, bool isBlocked) =>
        ImmutableInterlocked.Update(ref _blocked, all => isBlocked ? all.Add(outbox) : all.Remove(outbox));

    [LoggerMessage(LogLevel.Warning, "A closed channel has {Count} unconfirmed message(s) for {Queue}, which refuses "
        + "them. They are retried, and lost if this broker stops.")]
    public partial void LogLeftBehind(long count, string queue);

    public void Register(HealthConditions health, BrokerMeter meter, TransientQueues transient, MemoryBudget unwritten)
    {
        health.Add(
            "publishers_blocked", Severity.Warning,
            () => Volatile.Read(ref _blocked).Count is > 0 and int count
                ? $"{count} publisher(s) without confirms wait for a full or unavailable queue; drain or restore it"
                : null,
            (_, _) => _blocked.Select(each => Queue(each.Target.Name)).OrderBy(each => each.Name));
        health.Add(
            "queue_full", Severity.Warning,
            () => transient.IsFull
                ? "transient queues lack memory and disk space, and refuse messages; consume or purge them"
                : null,
            (_, _) => from queue in transient.All()
                      let messages = queue.Share.Describe().Backlog
                      where messages > 0
                      orderby messages descending
                      select Queue(queue.Store.Topic, $"{messages} messages"));
        health.Add(
            "transient_queue_backlog", Severity.Note,
            () => Backlogs().Count() is > 0 and int count
                ? $"{count} transient queue(s) have a backlog that was moved to disk; resume or close their consumers"
                : null,
            (_, _) => Backlogs().OrderByDescending(each => each.DiskBytes)
                .Select(each => Queue(each.Topic, $"{(each.DiskBytes >> 20) + 1} MiB on disk")));
        meter.Counters("broker.exchange.messages", null, "Messages in exchanges, by outcome.", () => meter.By(
            "outcome",
            Enum.GetValues<FlowEvent>().Select(kind => ($"{kind}".ToLowerInvariant(), _counts[(int)kind]))
                .Append(("discarded", discards.TotalOf(DiscardReason.Unroutable)))));
        meter.Gauge("broker.exchange.blocked", null, "Publishers that wait for a queue.", () => _blocked.Count);
        meter.Gauge("broker.exchange.unwritten", "By", "Published messages not yet written.", () => unwritten.Used);
        meter.Gauge("broker.transient.queues", null, "Transient queues owned.", () => transient.All().Length);
        meter.Gauge("broker.transient.memory", "By", "Messages in transient queues.", () => transient.Memory.Used);
        meter.Gauge("broker.transient.disk", "By", "Files of transient queues.", () => transient.Files.Bytes);

        static Affected Queue(string name, string? note = null) => new(Affected.Queue, name, Note: note);

        IEnumerable<LocalStore> Backlogs() =>
            from queue in transient.All()
            where queue.Store.DiskBytes > 0 && queue.Share.Describe() is var state && state.Backlog > state.InFlight
            select queue.Store;
    }
}
