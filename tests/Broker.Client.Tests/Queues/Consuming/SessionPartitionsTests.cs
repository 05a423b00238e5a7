using Broker.Client.Queues.Consuming;
using Broker.Protocol;
using Xunit;

namespace Broker.Client.Tests.Queues.Consuming;

public sealed class SessionPartitionsTests
{
    private readonly QueueState _state = new(ClientOptions.For("localhost:1"), new() { GroupId = "g" });
    private readonly SessionPartitions _partitions = new();
    private readonly SessionPartition _one;

    public SessionPartitionsTests()
    {
        for (int i = 0; i < 100; i++)
            _partitions.Put(new(_state, default, new("t", i)) { IsWanted = true, IsInSession = true });
        _one = _partitions.Find((default, 7))!;
        Maintain();
    }

    [Fact]
    public void Only_a_partition_with_locks_is_visited_until_they_end()
    {
        (var names, var known) = (_partitions.Names, _partitions.InSessionByKey);
        RecordLock held = new(_one, 0, 0) { Record = 0, IsRead = true, ExpiresAt = long.MaxValue };
        _one.Add(held);
        Maintain();
        Assert.Equal([_one], _partitions.Active);

        held.Acknowledge(AckType.Accept);
        _one.Apply(_one.TakeUnsent(isRenewal: false), ErrorCode.None, null, null);
        Maintain();

        Assert.Empty(_partitions.Active);
        Assert.Same(names, _partitions.Names);
        Assert.Same(known, _partitions.InSessionByKey);
    }

    [Fact]
    public void A_backoff_or_a_suspension_makes_a_partition_active()
    {
        _one.NotBefore = 5;
        Maintain();
        Assert.Equal([_one], _partitions.Active);
        _partitions.Maintain(now: 5, lastFetchAt: 5);
        Assert.Empty(_partitions.Active);

        _state.MovesLocks = true;
        _one.Suspend();
        Assert.Equal([_one], _partitions.Active);
    }

    [Fact]
    public void An_unwanted_partition_is_removed_once_the_broker_has_forgotten_it()
    {
        _one.IsWanted = false;
        Maintain();
        Assert.Equal([_one], _partitions.Active);
        Assert.Equal((100, 100), (_partitions.Names.Length, _partitions.InSessionByKey.Count));

        _one.IsInSession = false;
        Maintain();
        Assert.Empty(_partitions.Active);
        Assert.Equal((99, 99), (_partitions.Names.Length, _partitions.InSessionByKey.Count));
    }

    private void Maintain() => _partitions.Maintain(now: 0, lastFetchAt: 0);
}
