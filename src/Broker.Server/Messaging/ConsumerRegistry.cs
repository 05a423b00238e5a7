using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Messaging;

/// <summary>One broker's use of a subscription.</summary>
/// <param name="IsChanging">A consumer is joining or deleting it.</param>
/// <param name="Definition">A hash of the consumers' topic and filter, 0 if exclusive, or null without any.</param>
internal readonly record struct Claim(bool IsChanging, long? Definition);

/// <summary>
/// The consumers of each share group across the cluster, except its Kafka members. They send no heartbeats, so each
/// broker remembers its own, and they end with it. Thread-safe.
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

    /// <summary>Raised with the group before a consumer stops counting for <see cref="HasLocal"/>. Be quick.</summary>
    public event Action<string>? Leaving;

    public StalledConsumers Stalls => stalls;

    /// <summary>Whether only memory limits the locks of a group.</summary>
    public Func<string, bool> LocksByMemory { get; init; } = static _ => false;

    /// <summary>Whether a consumer of the group is attached to this broker, even one that is not listed.</summary>
    public bool HasLocal(string group)
    {
        lock (_gate)
            return _local.ContainsKey(group);
    }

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
    /// <exception cref="MessagingException">The other brokers could not be consulted in time.</exception>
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

        throw new MessagingException(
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
        Leaving?.Invoke(key.Group);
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
