using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;

namespace Broker.Client.EntityFrameworkCore.Relay;

/// <summary>What the writers, relay, health check and metrics of one outbox share in a process. Thread-safe.</summary>
internal sealed class OutboxState : IProblemSource, IDisposable
{
    private readonly TimeProvider _clock;
    private readonly Meter _meter = new(ClientTelemetry.Name);
    private readonly Counter<long> _published;
    private readonly KeyValuePair<string, object?> _tag;
    private volatile TaskCompletionSource _wake = new();
    private volatile Backlog _backlog = new(null, false);
    private long _measuredAt;

    public OutboxState(Type contextType, OutboxOptions options, TimeProvider clock)
    {
        (ContextType, Options, _clock) = (contextType, options, clock);
        Blocked = new BlockedRecords(clock);
        _measuredAt = clock.GetTimestamp();
        _tag = new("context", contextType.Name);
        _published = _meter.CreateCounter<long>("broker.client.outbox.published", "{message}", "Records published.");
        _meter.CreateObservableGauge(
            "broker.client.outbox.oldest.age", () => new Measurement<double>(OldestAge.TotalSeconds, _tag), "s",
            "Age of the oldest unpublished record, or 0.");
    }

    public Type ContextType { get; }

    public OutboxOptions Options { get; }

    public BlockedRecords Blocked { get; }

    /// <summary>The last error of each background operation that is failing.</summary>
    public ConcurrentDictionary<string, string> Failures { get; } = [];

    /// <summary>Why new records are refused, or null.</summary>
    public string? Refusal => _backlog.IsFull
        ? $"the outbox is full ({Options.MaxPendingRecords} records); restore publishing or raise MaxPendingRecords"
        : null;

    private TimeSpan OldestAge => _clock.GetUtcNow() - _backlog.Oldest ?? TimeSpan.Zero;

    public void Measured(Backlog backlog)
    {
        _backlog = backlog;
        Volatile.Write(ref _measuredAt, _clock.GetTimestamp());
    }

    public void Published(int records) => _published.Add(records, _tag);

    public void OnSaved(object? sender, SavedChangesEventArgs saved) => Wake();

    public void Wake() => _wake.TrySetResult();

    /// <summary>Completes at the next <see cref="Wake"/>. The relay calls it before it reads the table.</summary>
    public Task NextWake() => (_wake = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public IEnumerable<string> Problems()
    {
        TimeSpan age = OldestAge, silence = _clock.GetElapsedTime(Volatile.Read(ref _measuredAt));
        string?[] problems =
        [
            .. Failures.Select(failure => $"{failure.Key} failed: {failure.Value}"),
            Blocked.Problem,
            Refusal,
            age > Options.MaxPendingTime ? $"the oldest record has waited for {age.TotalSeconds:F0} s" : null,
            silence > 2 * Options.LeaseDuration ? $"the table was last read {silence.TotalSeconds:F0} s ago" : null,
        ];
        return problems.OfType<string>().Select(problem => $"outbox of {ContextType.Name}: {problem}");
    }

    public void Dispose() => _meter.Dispose();
}
