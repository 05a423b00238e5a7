namespace Broker.Amqp.Subscriptions;

/// <summary>One broker's use of a subscription.</summary>
/// <param name="IsChanging">A link is joining or deleting it.</param>
/// <param name="Definition">A hash of the consumers' topic and filter, 0 if exclusive, or null without any.</param>
internal readonly record struct Claim(bool IsChanging, long? Definition);

/// <summary>
/// Tracks which subscriptions have consumers, across brokers. A broker announces a change before it asks the others, so
/// of two concurrent changes at least one sees the other and retries. Claims end with their broker. Thread-safe.
/// </summary>
/// <param name="askPeers">Returns the claims of the other live brokers, or null if one did not respond.</param>
internal sealed class SubscriptionClaims(Func<string, Task<Claim[]?>> askPeers, TimeProvider time, Random random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly Lock _gate = new();
    private readonly HashSet<string> _changing = [];
    private readonly Dictionary<string, (int Links, long Definition)> _attached = [];

    public Claim Describe(string group)
    {
        lock (_gate)
            return new(_changing.Contains(group), _attached.TryGetValue(group, out var use) ? use.Definition : null);
    }

    /// <summary>Runs a change alone, with the definition of the current consumers or null.</summary>
    /// <exception cref="AmqpFault">The other brokers could not be consulted in time.</exception>
    public async Task ChangeAsync(string group, Func<long?, Task> change)
    {
        for (long start = time.GetTimestamp(); time.GetElapsedTime(start) < Timeout;)
        {
            bool isFirst;
            int pause;
            lock (_gate)
                (isFirst, pause) = (_changing.Add(group), random.Next(5, 100));
            if (isFirst && await TryChangeAsync(group, change))
                return;
            await Task.Delay(TimeSpan.FromMilliseconds(pause), time);
        }

        throw new AmqpFault(
            AmqpFault.ResourceLocked, $"Could not check the consumers of '{group}' on all brokers. Try again.");
    }

    /// <summary>Call it within a change.</summary>
    public void Attach(string group, long definition)
    {
        lock (_gate)
            _attached[group] = (_attached.GetValueOrDefault(group).Links + 1, definition);
    }

    public void Detach(string group)
    {
        lock (_gate)
        {
            if (_attached.Remove(group, out var use) && use.Links > 1)
                _attached[group] = (use.Links - 1, use.Definition);
        }
    }

    private async Task<bool> TryChangeAsync(string group, Func<long?, Task> change)
    {
        try
        {
            if (await askPeers(group) is not { } claims || Array.Exists(claims, claim => claim.IsChanging))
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
}
