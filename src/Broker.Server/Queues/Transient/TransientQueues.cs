using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Queues.Transient;

/// <summary>
/// The transient queues that this broker owns, and the memory that they share. A queue exists here from its first call
/// on. Thread-safe.
/// </summary>
internal sealed class TransientQueues(ProcessIncarnation process, SpillFiles files, QueueResources resources)
{
    private static readonly TimeSpan SpillPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningTime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<TopicId, TransientQueue> _queues = [];
    private Task<bool> _spilling = Task.FromResult(false);
    private bool _hasSpillFailed;
    private bool _isClosed;
    private long _fullUntil = long.MinValue;

    /// <summary>Removes an unused queue from the metadata.</summary>
    public Func<QueueDeclaration, Task> Delete { private get; set; } = static _ => Task.CompletedTask;

    public SpillFiles Files => files;

    public MemoryBudget Memory => files.Memory;

    /// <summary>Whether a write was lately refused for lack of both memory and disk space.</summary>
    public bool IsFull => resources.Deadlines.Now < Volatile.Read(ref _fullUntil);

    /// <summary>It takes the lock, so that it misses no queue that an older image is adding.</summary>
    public bool HasAny()
    {
        lock (_gate)
            return _queues.Count > 0;
    }

    public TransientQueue[] All()
    {
        lock (_gate)
            return [.. _queues.Values];
    }

    /// <summary>Applies its current policies. Null if the queue is deleted, or belongs to another process.</summary>
    public TransientQueue? Find(TopicId id)
    {
        TransientQueue? found;
        lock (_gate)
        {
            if (_queues.TryGetValue(id, out found) && !found.IsDeclared)
                return found;
            if (_isClosed || DeclarationOf(id) is not { } declared)
                return null;
            found ??= Add(declared.Topic, RulesOf(declared), declared.Principal, isDeclared: true);
            if (ReferenceEquals(found.Policies, declared.Applied))
                return found;
            (found.Policies, found.Store.Rules) = (declared.Applied, RulesOf(declared));
        }

        found.Touch();
        found.Share.Indexer.Schedule();
        return found;
    }

    /// <summary>Adds a queue that is not in the metadata, until <see cref="Remove"/>.</summary>
    public void AddUndeclared(TopicId id, string? user)
    {
        QueueDeclaration queue = new("", TopologyNames.DirectReplyTo) { Id = id, Owner = resources.Cluster.Self };
        lock (_gate)
            Add(queue.Name, RulesOf(queue), user, isDeclared: false);
    }

    public void Remove(TopicId id)
    {
        TransientQueue? queue;
        lock (_gate)
            _queues.Remove(id, out queue);
        queue?.Close();
    }

    /// <summary>Waits until the due dead letters are written or blocked, because a deletion discards them.</summary>
    public async Task AwaitLettersAsync(TopicId id)
    {
        TransientQueue? queue;
        lock (_gate)
            queue = _queues.GetValueOrDefault(id);
        if (queue is not null)
            await BacklogTrimmer.SendDueLettersAsync(queue.Share, timeout: null);
    }

    /// <summary>Completes the deletion of a queue that a client has ended, unless its broker does in time.</summary>
    public async Task DeleteIfAbandonedAsync(TransientQueue queue, TimeSpan timeout)
    {
        if (!await queue.Closed.WithinAsync(timeout, resources.Deadlines.Time, CancellationToken.None))
            await DeleteAsync(queue);
    }

    /// <summary>Frees the queues that the metadata no longer has, and applies the policies of the others.</summary>
    /// <param name="queues">Null for all. Those that this broker does not have are skipped.</param>
    public void Refresh(IEnumerable<TopicId>? queues)
    {
        TopicId[] owned;
        lock (_gate)
            owned = [.. queues?.Where(_queues.ContainsKey) ?? _queues.Keys];
        foreach (TopicId id in owned.Where(id => Find(id) is null))
            Remove(id);
    }

    public void Close()
    {
        lock (_gate)
            _isClosed = true;
        Array.ForEach(All(), queue => Remove(queue.Store.Id.Topic));
    }

    /// <summary>Makes memory free for a write, by moving backlogs to disk. Returns why that failed, or null.</summary>
    public async ValueTask<(ErrorCode Code, string Message)?> AdmitAsync(TransientQueue queue, int bytes, TimeSpan wait)
    {
        if (bytes > Memory.Capacity)
            return (ErrorCode.MessageTooLarge, $"Transient queues hold at most {Memory.Capacity} bytes.");
        if (Memory.Used + bytes <= Memory.Capacity / 2)
            return null;

        // Other writes may take the memory that one round has freed.
        Deadlines deadlines = resources.Deadlines;
        long end = deadlines.After(wait / 2);
        for (bool continues = true; continues;)
        {
            Task<bool> round;
            lock (_gate)
                round = _spilling = _spilling.IsCompleted ? SpillAsync() : _spilling;
            if (Fits(queue, bytes))
                return null;
            continues = deadlines.Until(end) is { Ticks: > 0 } left
                && await round.WithinAsync(left, deadlines.Time, CancellationToken.None) && await round;
        }

        if (Fits(queue, bytes))
            return null;
        Volatile.Write(ref _fullUntil, deadlines.After(WarningTime));
        return (ErrorCode.PolicyViolation, "Transient queues lack memory and disk space. Consume or purge them.");
    }

    private QueueRules RulesOf(QueueDeclaration queue) => resources.Cluster.Image.QueueOf(queue).Rules;

    private QueueDeclaration? DeclarationOf(TopicId id) =>
        resources.Cluster.Image.FindQueue(id)?.Declaration is { } queue && queue.Process == process ? queue : null;

    private TransientQueue Add(string name, QueueRules rules, string? user, bool isDeclared) =>
        _queues[rules.Declaration] = new(name, rules, files, resources, queue => _ = DeleteAsync(queue))
        {
            User = user,
            IsDeclared = isDeclared,
        };

    /// <summary>A user's queues count together, so that many small ones cannot take the reserve of others.</summary>
    private bool Fits(TransientQueue queue, long bytes)
    {
        long held = queue.Store.MemoryBytes;
        if (queue.User is not null && Memory.Used + bytes > Memory.Capacity)
        {
            long[] others =
                [.. from each in All() where each != queue && each.User == queue.User select each.Store.MemoryBytes];
            held = Math.Max(held, FairShare.HeldByPrincipal(held + others.Sum(), others.DefaultIfEmpty().Max(), bytes));
        }

        return FairShare.Allows(Memory.Capacity, Memory.Used, held, bytes, isExisting: true);
    }

    /// <summary>The largest backlogs go first, so the queues whose consumers keep up stay in memory.</summary>
    /// <returns>Whether it has written files, and no write has failed.</returns>
    private async Task<bool> SpillAsync()
    {
        await Task.Yield();
        if (_hasSpillFailed)
            await Task.Delay(SpillPause, resources.Deadlines.Time);
        (TransientQueue[] all, long refusals, bool hasWritten) = (All(), files.Refusals, false);
        var byUser = all.Where(each => each.Store.DiskBytes > 0).ToLookup(each => each.User);
        foreach (TransientQueue queue in all.OrderByDescending(each => each.Store.MemoryBytes))
        {
            if (Memory.Used <= Memory.Capacity / 4 || queue.Store.MemoryBytes == 0)
                break;
            long end = queue.Store.EndOf(readCommitted: false);
            long others = queue.User is null ? 0 : byUser[queue.User].Except([queue]).Sum(each => each.Store.DiskBytes);
            while (Memory.Used > Memory.Capacity / 4 && await queue.Store.SpillAsync(end, others))
                hasWritten = true;
        }

        _hasSpillFailed = files.Refusals != refusals;
        return hasWritten && !_hasSpillFailed;
    }

    private async Task DeleteAsync(TransientQueue queue)
    {
        await BacklogTrimmer.SendDueLettersAsync(queue.Share, timeout: null);
        if (queue.TryReopen())
            return;

        TopicId id = queue.Store.Id.Topic;
        for (TimeSpan pause = default; !_isClosed && DeclarationOf(id) is { } declared; pause = RetryDelay)
        {
            await Task.Delay(pause, resources.Deadlines.Time);
            await Delete(declared);
        }

        Remove(id);
    }
}
