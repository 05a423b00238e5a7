using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Groups.Share;
using Broker.Server.Routing;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>The times are simulated, so they are exact.</summary>
[Trait("Tier", "Default")]
public sealed class QueueExpiryTests : IDisposable
{
    private const string Name = "jobs";
    private const int ExpirySeconds = 8;

    private static readonly CreateQueueRequest Creation = new(
        Name, 1, 3, Configs: new QueuePolicies { UnusedExpiryMs = ExpirySeconds * 1000 }.ToConfigs());

    private readonly RoutedWorld _world = new();
    private readonly Destination _queue;

    // Neither the metadata leader nor the queue's leader, so only its report can keep the queue.
    private readonly BrokerId _entry;

    public QueueExpiryTests()
    {
        _world.Finish(_world.Start(MetadataLeader, QueueOperations.Create, Creation));
        Wait(2);
        _queue = new(Name, _world.World.Metadata.Image.FindTopic(Name)!.Id, 1, QueueKind.Native);
        _entry = _world.World.Seats.Select(seat => seat.Id).Except([MetadataLeader, _world.LeaderOf(_queue)]).First();
        _world.Produce(_entry, _queue, "job");
    }

    public enum Use
    {
        Fetch,
        Heartbeat,
        Peek,
        Creation,
        ShortAttachment,
    }

    private BrokerId MetadataLeader => _world.World.Metadata.Leadership.Leader;

    private bool Exists => _world.World.Metadata.Image.FindTopic(_queue.Id) is not null;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void An_unused_queue_is_deleted_with_its_parts_although_it_receives_jobs()
    {
        _world.Create("other");
        Wait(ExpirySeconds / 2);
        _world.Produce(_entry, _queue, "late");
        Assert.True(Exists);
        Wait((ExpirySeconds / 2) + 2);

        Assert.False(Exists);
        Assert.Null(_world.World.Metadata.Image.FindTopic($"{Name}.dlq"));
        Assert.Empty(_world.World.Metadata.Image.ConfigsOfGroup(Name));
        Assert.NotNull(_world.World.Metadata.Image.FindTopic("other"));
    }

    [Fact]
    public void The_idle_time_of_a_copied_queue_starts_when_its_copy_ends()
    {
        var controller = (ControllerClient)_world.World.Seat(_entry).Node!.Services!.Controller;
        Change(CopySteps.Begin(_queue.Id));
        Wait(ExpirySeconds - 3);

        Change(CopySteps.Cancel(_queue.Id));

        Wait(ExpirySeconds - 3);
        Assert.True(Exists);
        Wait(6);
        Assert.False(Exists);

        void Change(ChangeTopicCopy step) =>
            _world.Run(_entry, () => controller.ChangeAsync([step], TimeSpan.FromSeconds(10), default));
    }

    [Theory]
    [InlineData(Use.Fetch)]
    [InlineData(Use.Heartbeat)]
    [InlineData(Use.Peek)]
    [InlineData(Use.Creation)]
    [InlineData(Use.ShortAttachment)]
    public void A_use_starts_the_wait_again(Use use)
    {
        Wait(ExpirySeconds / 2);
        if (use == Use.Fetch)
            _world.Run(_entry, ReceiveAndAcceptAsync);
        else if (use == Use.Heartbeat)
            Array.ForEach([ShareHeartbeat.JoinEpoch, ShareHeartbeat.LeaveEpoch], Heartbeat);
        else if (use == Use.Peek)
            _world.Finish(_world.Start(_entry, QueueOperations.Peek, new(Name)));
        else if (use == Use.Creation)
            _world.Finish(_world.Start(_entry, QueueOperations.Create, Creation));
        else
            _world.Do(_entry, Attach().Dispose);
        AssertExpiresAfterFullWait();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_consumer_without_credit_keeps_the_queue_until_it_leaves_or_its_broker_dies(bool dies)
    {
        IDisposable consumer = Attach();
        Wait(2.5 * ExpirySeconds);
        if (dies)
            _world.World.Seat(_entry).Kill();
        else
            _world.Do(_entry, consumer.Dispose);
        AssertExpiresAfterFullWait();
    }

    [Fact]
    public void A_new_metadata_leader_does_not_expire_a_queue_early()
    {
        Wait(ExpirySeconds / 2);
        BrokerId old = MetadataLeader;
        _world.Finish(_world.Start(old, QueueOperations.Peek, new(Name)));
        _world.World.Seat(old).Kill();
        AssertExpiresAfterFullWait();
        Assert.NotEqual(old, MetadataLeader);
    }

    [Fact]
    public void A_silent_broker_keeps_the_queue()
    {
        foreach (BrokerId other in _world.World.Seats.Select(seat => seat.Id).Except([_entry]))
        {
            _world.World.Network.Cut(_entry, other);
            _world.World.Network.Cut(other, _entry);
        }

        Wait(3 * ExpirySeconds);
        Assert.True(_world.World.Metadata.Image.Brokers[_entry].Fenced);
        Assert.True(Exists);
        Assert.True(Warns());
        _world.World.Network.MendAll();
        _world.Until(() => !Exists);
        Wait(130);
        Assert.False(Warns());

        bool Warns() => _world.World.Seats.SelectMany(seat => seat.Node!.Host!.Health.Current())
            .Any(each => each.Kind == "queue_deletion_stuck");
    }

    [Fact]
    public void Removing_the_expiry_keeps_the_queue()
    {
        QueuePolicies never = new() { UnusedExpiryMs = 0 };
        _world.Finish(_world.Start(_entry, QueueOperations.Configure, new(Name, never.ToConfigs())));
        Wait(2 * ExpirySeconds);
        Assert.True(Exists);
    }

    // Concurrent deletions share the entries of the metadata log.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Many_queues_expire_or_are_deleted_at_once(bool expire)
    {
        string[] names = [.. Enumerable.Range(0, 20).Select(index => $"many-{index}")];
        RunForAll(QueueOperations.Create, name => new(name, 1, 3));
        if (expire)
            RunForAll(QueueOperations.Configure, name => new(name, Creation.Configs!));
        else
            RunForAll(QueueOperations.Delete, name => new(name));

        _world.Until(() => _world.World.Metadata.Image is { QueueDeletions.IsEmpty: true } image
            && !image.Topics.Keys.Any(name => name.StartsWith("many-", StringComparison.Ordinal)));
        Wait(1);
        Assert.True(_world.World.AllReady());
        Assert.Null(_world.World.Findings.First);

        void RunForAll<TIn, TOut>(AdminOperation<TIn, TOut> operation, Func<string, TIn> request)
            where TIn : class
            where TOut : class
        {
            var admin = _world.World.Seat(_entry).Node!.Services!.Admin;
            Task<TOut>[] calls = _world.Run(_entry, () => Task.FromResult(
                Array.ConvertAll(names, name => admin.RunAsync(Caller, operation, request(name)))));
            Array.ForEach(calls, call => _world.Finish(call));
        }
    }

    private void Wait(double seconds) => _world.World.RunFor(TimeSpan.FromSeconds(seconds));

    private void AssertExpiresAfterFullWait()
    {
        Wait(ExpirySeconds - 1);
        Assert.True(Exists, "It expired early.");
        _world.Until(() => !Exists);
    }

    private IDisposable Attach() => _world.Run(_entry, () => Task.FromResult(
        _world.World.Seat(_entry).Node!.Host!.Consumers.List(Name, "amqp", Caller, lingers: false)!));

    // Only the coordinator accepts it.
    private void Heartbeat(int epoch) => Assert.Contains(
        ErrorCode.None,
        _world.World.Seats.Select(seat => _world.Run(seat.Id, () => seat.Node!.Services!.ShareGroupService
            .HeartbeatAsync(Caller, Name, new("member", epoch, "test", "host", null, [Name]))).Error).ToArray());

    private async Task<RouteError?[]> ReceiveAndAcceptAsync()
    {
        using ICallerSession worker = _world.Open(_entry);
        FetchResult jobs = await worker.ReceiveAsync(_queue, Name, new(1, Caller.Timeout), default);
        Assert.Equal(["job"], Values(jobs));
        return await worker.SettleAsync(Name, Receipts(jobs), Settlement.Accept);
    }
}
