using Broker.Protocol;
using Broker.Server.Routing;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Ordered groups, priorities and selectors in whole brokers.</summary>
public sealed class QueueOrderTests
{
    [Theory]
    [InlineData("d|a1 b1 b2|a2|c")]
    [InlineData("d|a1 b1|a2|b2|c", "share.ordering=key")]
    [InlineData("c|a1|a2|b1|b2|d", "share.ordering=partition")]
    [InlineData("c a1 a2 b1 b2 d", "share.ordering=none", "share.priority.enable=false")]
    public void A_new_leader_follows_groups_and_priorities(string expected, params string[] configs)
    {
        using var world = new QueueWorld(1, configs);
        world.Send("c broker-priority=0", "a1 broker-group-id=x", "a2 amqp.group-id=x broker-priority=8");
        world.Send("b1 broker-priority=high", "b2", "d broker-priority=255");
        world.EndLeader(isPlanned: false);
        Assert.Equal(expected, world.Drain());
    }

    [Fact]
    public void A_receive_without_a_wait_finds_the_job_after_many_delayed_ones()
    {
        using var world = new QueueWorld(1, "share.ordering=none", "share.priority.enable=false");
        string delayed = $"{new string('x', 400_000)} broker-delay-ms=600000";
        for (int i = 0; i < 100; i++)
            world.Send(delayed);
        world.Send("ready");

        Assert.Equal(["ready"], Values(world.Receive(world.Open(), count: 1)));
    }

    [Fact]
    public void A_lone_session_keeps_the_order_through_rollbacks()
    {
        using var world = new QueueWorld();
        world.Send("a", "b", "c");
        ICallerSession session = world.Open();
        foreach (int seconds in (int[])[0, 0, 3])
        {
            FetchResult page = world.Receive(session, seconds: seconds);
            Assert.Equal(["a", "b", "c"], Values(page));
            world.Settle(session, Settlement.Release, Receipts(page)[0]);
            world.Settle(session, Settlement.Return, Receipts(page)[1..]);
        }

        Assert.Empty(Values(world.Receive(session)));
        Assert.Equal("b c", world.Drain());
    }

    [Fact]
    public void A_session_keeps_the_order_when_several_leaders_end_its_wait()
    {
        using var world = new QueueWorld(partitions: 3);
        ICallerSession session = world.Open();
        for (int round = 0; round < 20; round++)
        {
            Task<List<Receipt>> receiving = world.Brokers.Start(world.Entry, ReceiveAsync);
            world.Wait(0.1);
            world.Send(Enumerable.Repeat("job broker-group-id=x", 9));
            List<Receipt> held = world.Brokers.Finish(receiving);

            Assert.All(held.GroupBy(each => each.Partition, each => each.Offset), of => Assert.Equal(of.Order(), of));
            world.Settle(session, Settlement.Accept, [.. held]);
        }

        async Task<List<Receipt>> ReceiveAsync()
        {
            List<Receipt> all = [];
            var one = new FetchOptions(1, TimeSpan.FromSeconds(5));
            while (all.Count < 9)
                all.AddRange(Receipts(await session.ReceiveAsync(world.Queue, "jobs", one, CancellationToken.None)));
            return all;
        }
    }

    [Fact]
    public void Unmatched_jobs_wait_and_block_nobody()
    {
        using var world = new QueueWorld();
        world.Send(Enumerable.Repeat($"{new string('x', 500)} n=1", 5000));
        world.Send("a n=10 ok=true", "b n=9.5", "c amqp.correlation-id=7", "d amqp.correlation-id=8", "e n=ten");

        Assert.Equal("a", world.Drain("n > 9 AND ok AND n LIKE '1_'"));
        Assert.Equal("d", world.Drain("JMSCorrelationID = '8' AND JMSPriority = 4"));
        Assert.Equal("b c e", world.Drain("JMSCorrelationID = '7' OR n = 9.5 OR n = 'ten'"));
        Assert.Equal(ErrorCode.InvalidRequest, world.Receive(world.Open(), selector: "n >").Error?.Code);
        Assert.Equal(5000, world.Drain().Split(' ', '|').Length);
    }

    [Fact]
    public void Many_requesters_share_a_reply_queue()
    {
        using var world = new QueueWorld(partitions: 2);
        Task<FetchResult>[] waiting =
        [
            .. from id in Enumerable.Range(0, 40)
               let options = new FetchOptions(5, TimeSpan.FromMinutes(1)) { Selector = $"JMSCorrelationID = '{id}'" }
               select world.Brokers.Start(
                   world.Entry, () => world.Open().ReceiveAsync(world.Queue, "jobs", options, CancellationToken.None)),
        ];
        world.Wait(2);
        world.Send("late amqp.correlation-id=39");
        world.Wait(0.5);
        Assert.Equal(["late"], Values(world.Brokers.Finish(Assert.Single(waiting, each => each.IsCompleted))));
    }

    [Fact]
    public void Groups_keep_their_order_in_remote_storage()
    {
        using var world =
            new QueueWorld(1, "remote.storage.enable=true", "segment.bytes=2048", "local.retention.bytes=0");
        for (int i = 0; i < 20; i++)
            world.Send($"{i} broker-group-id=x padding={new string('x', 500)}");
        world.Wait(20);
        world.EndLeader(isPlanned: true);
        Assert.Equal(string.Join('|', Enumerable.Range(0, 20)), world.Drain(seconds: 3));
    }
}
