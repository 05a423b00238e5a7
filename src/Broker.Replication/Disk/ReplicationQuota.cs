using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Rate limits for throttled replicas: one budget for each broker as a leader, and one for each as a follower, counting
/// the traffic that this broker controls. Any thread.
/// </summary>
internal sealed class ReplicationQuota(TimeProvider time)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, ByteThrottle> _leaders = [];
    private readonly Dictionary<BrokerId, ByteThrottle> _followers = [];

    /// <summary>The debt of a low rate lasts long after that rate is removed.</summary>
    private long? _refusedAt;

    /// <summary>The bytes per second for a replica that leads; null if it is not throttled.</summary>
    public Func<PartitionId, BrokerId, long?> LeaderRate { get; set; } = (_, _) => null;

    /// <summary>The bytes per second for a replica that follows; null if it is not throttled.</summary>
    public Func<PartitionId, BrokerId, long?> FollowerRate { get; set; } = (_, _) => null;

    /// <summary>For how long some budget has kept refusing transfers.</summary>
    public TimeSpan LimitedFor
    {
        get
        {
            lock (_gate)
                return _refusedAt is { } at && time.GetElapsedTime(at) <= ByteThrottle.RetryGap ? Longest() : default;

            TimeSpan Longest() => _leaders.Values.Concat(_followers.Values).Max(budget => budget.LimitedFor);
        }
    }

    /// <summary>Charges a transfer to the budgets that apply, unless one of them is used up.</summary>
    public bool TryCharge(PartitionId partition, BrokerId leader, BrokerId follower, long bytes)
    {
        (long? leaderRate, long? followerRate) = (LeaderRate(partition, leader), FollowerRate(partition, follower));
        lock (_gate)
        {
            ByteThrottle? sending = BudgetOf(_leaders, leader, leaderRate);
            ByteThrottle? receiving = BudgetOf(_followers, follower, followerRate);
            if (sending?.Wait > TimeSpan.Zero || receiving?.Wait > TimeSpan.Zero)
            {
                _refusedAt = time.GetTimestamp();
                return false;
            }

            sending?.Spent(bytes);
            receiving?.Spent(bytes);
            return true;
        }
    }

    /// <summary>Waits until the transfer can be charged. Polls, because the rates may change meanwhile.</summary>
    internal async Task ChargeAsync(
        PartitionId partition, BrokerId leader, BrokerId follower, long bytes, CancellationToken token)
    {
        while (!TryCharge(partition, leader, follower, bytes))
            await Task.Delay(RetryInterval, time, token);
    }

    private ByteThrottle? BudgetOf(Dictionary<BrokerId, ByteThrottle> budgets, BrokerId broker, long? rate)
    {
        if (rate is not { } bytesPerSecond)
            return null;
        if (!budgets.TryGetValue(broker, out ByteThrottle? budget))
            budgets[broker] = budget = new ByteThrottle(bytesPerSecond, time);
        budget.BytesPerSecond = bytesPerSecond;
        return budget;
    }
}
