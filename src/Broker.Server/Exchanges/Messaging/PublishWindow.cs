using Broker.Server.Queues.Messaging;
using Broker.Storage;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>Decides whether a connection may publish more. Use it in the connection's serial.</summary>
internal sealed class PublishWindow(ClientContext client, MemoryBudget budget, FlowMonitor monitor, Action changed)
{
    private const int MaxBytes = 8 << 20;

    /// <summary>A connection may have this much unwritten, even if others have filled the budget.</summary>
    private const int GuaranteedBytes = 16 << 10;

    private readonly Lease _memory = new(budget);
    private readonly Dictionary<Outbox, string> _blocked = [];
    private bool _isThrottled;

    /// <summary>
    /// While this is true, the adapter must read no further publish. It is computed only when the connection's own
    /// state changes, so that each change is reported.
    /// </summary>
    public bool IsFull { get; private set; }

    /// <summary>Why messages without confirms are waiting to be written again, or null.</summary>
    public string? BlockedReason => _blocked.Count == 0 ? null : _blocked.Values.First();

    /// <summary>Whether all messages are written, also those of closed channels.</summary>
    public bool IsEmpty => _memory.Bytes == 0;

    /// <summary>Ignores memory pressure, which must not make a closed channel abandon its messages.</summary>
    public bool IsBudgetFull => budget.Used >= budget.Capacity;

    public void Add(long bytes)
    {
        _memory.Add(bytes);
        bool wasFull = IsFull;
        IsFull = _isThrottled || _memory.Bytes >= (_memory.FairGrowth > 0 ? MaxBytes : GuaranteedBytes);
        if (IsFull != wasFull)
            changed();
    }

    /// <param name="reason">Null ends the block.</param>
    public void SetBlocked(Outbox outbox, string? reason)
    {
        if (!(reason is null ? _blocked.Remove(outbox) : _blocked.TryAdd(outbox, reason)))
            return;
        monitor.SetBlocked(outbox, reason is not null);
        changed();
    }

    /// <summary>Enforces the pause of a quota.</summary>
    public void Throttle(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero && !_isThrottled)
            client.Guard(PauseAsync(pause));
    }

    private async Task PauseAsync(TimeSpan pause)
    {
        _isThrottled = true;
        Add(0);
        await Task.Delay(pause, client.Time);
        _isThrottled = false;
        Add(0);
    }
}
