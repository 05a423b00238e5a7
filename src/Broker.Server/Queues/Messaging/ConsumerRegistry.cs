using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Messaging;

/// <summary>One broker's use of a subscription.</summary>
/// <param name="IsChanging">A consumer is joining or deleting it.</param>
/// <param name="Definition">A hash of the consumers' topic and filter, 0 if exclusive, or null without any.</param>
internal readonly record struct Claim(bool IsChanging, long? Definition);

/// <summary>
/// Who consumes a queue, for lists, deletion, expiry and health. Each broker records its own AMQP and HTTP consumers,
/// which send no heartbeats and end with it, and this class combines the records of all. Thread-safe.
/// </summary>
internal sealed class ConsumerRegistry(
    BrokerId self, IConsumerPeers peers, StalledConsumers stalls, TimeProvider time, RandomIds random)
{
    private const int MaxListed = 10_000;
    private const int MaxReported = 1_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Linger = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, (int Consumers, long LeftAt)> _listed = [];
    private readonly Dictionary<string, int> _local = [];
    private readonly HashSet<string> _changing = [];
    private readonly Dictionary<string, (int Consumers, long Definition)> _attached = [];
    private long _sweptAt = time.GetTimestamp();

    /// <summary>When this broker last saw a queue in use, which includes the heartbeats of Kafka members.</summary>
    public QueueUses Uses { get; init; } = new(time);

    /// <inheritdoc cref="IConsumerPeers.Running"/>
    public (BrokerId Id, ProcessIncarnation Process)[] Running => peers.Running;

    public StalledConsumers Stalls => stalls;

    /// <summary>Whether only memory limits the locks of a group.</summary>
    public Func<string, bool> LocksByMemory { get; init; } = static _ => false;

    /// <summary>Whether a consumer of the group is attached to this broker, even one that is not listed.</summary>
    public bool HasLocal(string group)
    {
        lock (_gate)
            return _local.ContainsKey(group);
    }

    /// <summary>For each expiring queue, the time since any broker saw it in use; 0 while it has a consumer.</summary>
    /// <returns>Null if a broker that may have consumers did not respond.</returns>
    public async Task<long[]?> IdleMsAsync(string[] queues, CancellationToken stop)
    {
        long[] idle = IdleMsHere(queues);
        Task<long[]?>[] calls =
            [.. from each in Running where each.Id != self select peers.QueryIdleMsAsync(each.Id, queues, stop)];
        foreach (Task<long[]?> call in calls)
        {
            if (await call is not { } reported)
                return null;
            idle = [.. idle.Zip(reported, Math.Min)];
        }

        return idle;
    }

    public long[] IdleMsHere(string[] queues) =>
        Array.ConvertAll(queues, queue => HasLocal(queue) ? 0 : Uses.IdleMsOf(queue));

    /// <returns>Null if the broker did not respond.</returns>
    public async Task<StallReport?> QueryStallsAsync(BrokerId broker, StallQuery query) =>
        broker == self ? stalls.Query(query) : await peers.QueryStallsAsync(broker, query);

    /// <summary>Counts a consumer until the result is disposed, and lists it unless the list is full.</summary>
    /// <param name="lingers">It stays for another minute, because it makes no request while it works.</param>
    public IDisposable List(string group, string protocol, in CallContext caller, bool lingers)
    {
        Key key = new(group, protocol, caller.ClientId, caller.Address, lingers);
        lock (_gate)
        {
            Sweep();
            _local[group] = _local.GetValueOrDefault(group) + 1;
            bool isListed = _listed.TryGetValue(key, out var entry) || _listed.Count < MaxListed;
            if (isListed)
                _listed[key] = (entry.Consumers + 1, 0);
            return new Listing(this, key, isListed);
        }
    }

    public async Task<QueueReceiver[]> FindAsync(string group)
    {
        IEnumerable<QueueReceiver> all = FindLocal(group).Concat(await peers.FindAsync(group));
        return [.. all.OrderBy(each => each.ClientId, StringComparer.Ordinal).ThenBy(each => each.Broker)];
    }

    public QueueReceiver[] FindLocal(string group)
    {
        lock (_gate)
        {
            Sweep();
            return [.. _listed.Where(each => each.Key.Group == group).Take(MaxReported).Select(each =>
                new QueueReceiver(
                    each.Key.Protocol, each.Key.ClientId, each.Key.Host, self.Value, each.Value.Consumers))];
        }
    }

    public Claim Describe(string group)
    {
        lock (_gate)
            return new(_changing.Contains(group), _attached.TryGetValue(group, out var use) ? use.Definition : null);
    }

    /// <summary>
    /// Runs a change alone, with the definition of the current consumers or null. A broker announces a change before it
    /// asks the others, so of two concurrent changes at least one sees the other and retries.
    /// </summary>
    /// <exception cref="AdminException">The other brokers could not be consulted in time.</exception>
    public async Task ChangeAsync(string group, Func<long?, Task> change)
    {
        for (long start = time.GetTimestamp(); time.GetElapsedTime(start) < Timeout;)
        {
            bool isFirst;
            lock (_gate)
                isFirst = _changing.Add(group);
            if (isFirst && await TryChangeAsync(group, change))
                return;
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(5, 100)), time);
        }

        throw new AdminException(
            ErrorCode.NonEmptyGroup, $"Could not check the consumers of '{group}' on all brokers. Try again.");
    }

    /// <summary>Call it within a change.</summary>
    public void Attach(string group, long definition)
    {
        lock (_gate)
            _attached[group] = (_attached.GetValueOrDefault(group).Consumers + 1, definition);
    }

    public void Detach(string group)
    {
        lock (_gate)
        {
            if (_attached.Remove(group, out var use) && use.Consumers > 1)
                _attached[group] = (use.Consumers - 1, use.Definition);
        }
    }

    private async Task<bool> TryChangeAsync(string group, Func<long?, Task> change)
    {
        try
        {
            if (await peers.DescribeAsync(group) is not { } claims || Array.Exists(claims, claim => claim.IsChanging))
                return false;
            await change(claims.Append(Describe(group)).Max(claim => claim.Definition));
            return true;
        }
        finally
        {
            lock (_gate)
                _changing.Remove(group);
        }
    }

    private void Sweep()
    {
        if (time.GetElapsedTime(_sweptAt) < SweepInterval)
            return;
        _sweptAt = time.GetTimestamp();
        foreach ((Key key, (int consumers, long leftAt)) in _listed)
        {
            if (consumers == 0 && time.GetElapsedTime(leftAt) >= Linger)
                _listed.Remove(key);
        }
    }

    private void Unlist(Key key, bool isListed)
    {
        Uses.Touch(key.Group);
        lock (_gate)
        {
            if (--_local[key.Group] == 0)
                _local.Remove(key.Group);
            if (!isListed)
                return;
            _listed.Remove(key, out var entry);
            if (entry.Consumers > 1 || key.Lingers)
                _listed[key] = (entry.Consumers - 1, time.GetTimestamp());
        }
    }

    private readonly record struct Key(string Group, string Protocol, string ClientId, string Host, bool Lingers);

    private sealed class Listing(ConsumerRegistry registry, Key key, bool isListed) : IDisposable
    {
        public void Dispose() => registry.Unlist(key, isListed);
    }
}
