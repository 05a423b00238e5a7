using System.Collections.Concurrent;

namespace Broker.Client.TestTime;

/// <summary>A consumer or handler whose work takes real time. Thread-safe.</summary>
internal interface IWorker
{
    /// <summary>Null if it is idle, or waits only for time. The text changes with every progress.</summary>
    Task<string?> FindWorkAsync(CancellationToken token);
}

/// <summary>A queue consumer. The brokers know whether it has work.</summary>
internal interface IQueueReader
{
    string Group { get; }

    string Member { get; }

    IReadOnlyList<string> Topics { get; }

    /// <summary>The locks that it renews by itself, each with the time for which it does that.</summary>
    IReadOnlyList<(object Lock, TimeSpan Limit)> RenewedLocks();
}

/// <summary>The open consumers and handlers of a test cluster's clients. Thread-safe.</summary>
internal sealed class Workers
{
    private readonly ConcurrentDictionary<object, bool> _all = [];

    public IEnumerable<T> OfType<T>() => _all.Keys.OfType<T>();

    public void Add(object worker) => _all[worker] = true;

    public void Remove(object worker) => _all.TryRemove(worker, out _);
}
