using System.Diagnostics.Metrics;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Server.Configuration;
using Broker.Server.Routing;
using Broker.Simulation.Disks;
using Broker.Simulation.Metadata;
using Broker.Simulation.Network;
using Broker.Simulation.Tests.Worlds.Channels;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Time;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Broker.Tiering.Stores;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Memory;

/// <summary>Repeats an activity, and requires that no field of a broker holds more memory after each round.</summary>
public sealed class LeakTests : IDisposable
{
    private const int Rounds = 5;
    private const int ToleranceBytes = 1024;

    /// <summary>These have a fixed limit, which the tests do not reach.</summary>
    private static readonly string[] Bounded =
    [
        "Interval.Latencies", "TrafficHistory._ring", "TopicTraffic._topics", "ElectionHistory._ring",
        "ElectionHistory._counts", "EarlyMessages._order",

        // The names and ids of the latest deleted topics.
        "PartitionNames._deleted", "ClusterImage.DeletedTopics", "ReplicaReconciler._forgotten", "BackupPoint.Metadata",

        // The names of the latest created topics. TopicChangeTests reaches that limit.
        "TopicChange._previous",
    ];

    private static readonly FetchOptions Briefly = new(10, TimeSpan.FromMilliseconds(500));

    private readonly RoutedWorld _world =
        new(seed: 4, isTiered: true, backup: new BackupOptions { Interval = TimeSpan.FromSeconds(5) });

    public void Dispose() => _world.Dispose();

    [Fact]
    public void An_idle_cluster_does_not_grow()
    {
        _world.Create("jobs");

        AssertLevel(() => _world.World.RunFor(TimeSpan.FromSeconds(20)));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Polls_that_time_out_leave_nothing_behind()
    {
        Destination queue = _world.Create("jobs", partitions: 3);
        BrokerId broker = _world.LeaderOf(queue);
        ICallerSession session = _world.Open(broker);

        AssertLevel(() =>
        {
            for (int i = 0; i < 30; i++)
                Assert.Empty(RoutedWorld.Values(_world.Run(broker, () => ReceiveAsync(session, queue))));
        });
    }

    [Fact]
    public void Finished_jobs_and_closed_sessions_leave_nothing_behind()
    {
        Destination queue = _world.Create("jobs", partitions: 3);

        AssertLevel(() =>
        {
            for (int i = 0; i < 60; i++)
                RunJob(new BrokerId(1 + (i % 3)), queue);
        });
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(true)]
    [InlineData(false)]
    public void Closed_channels_and_their_reply_queues_leave_nothing_behind(bool isDurable)
    {
        int created = 0;

        AssertLevel(() =>
        {
            for (int i = 0; i < 24; i++)
            {
                ChannelClient consumer = new(_world, i % 3), publisher = new(_world, (i + 1) % 3);
                string queue = isDurable ? "jobs" : $"replies-{created++}";
                consumer.Declare(queue, isDurable);
                consumer.BindFanout(queue);
                consumer.Consume(queue);
                publisher.Send(queue, "a b");
                consumer.Expect("a b");
                consumer.Do(channel => channel.Ack(2, multiple: true));
                foreach (ChannelClient client in new[] { publisher, consumer })
                {
                    client.Close();
                    client.Wait(_ => client.Connection.Topology.CloseAsync());
                }
            }

            _world.World.RunFor(TimeSpan.FromSeconds(16));
        });
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Deleted_queues_leave_only_their_names_and_ids_behind()
    {
        (BrokerId broker, int created) = (new BrokerId(1), 0);

        AssertLevel(() =>
        {
            for (int i = 0; i < 8; i++)
            {
                Destination queue = _world.Create($"jobs-{created++}", partitions: 3);
                RunJob(broker, queue);
                _world.Finish(_world.Start(broker, QueueOperations.Delete, new(queue.Name)));
            }

            _world.World.RunFor(TimeSpan.FromSeconds(16));
        });
    }

    private static Task<FetchResult> ReceiveAsync(ICallerSession session, Destination queue) =>
        session.ReceiveAsync(queue, queue.Name, Briefly, CancellationToken.None);

    // JSON metadata is static, and grows whenever another test of the process first serializes a type.
    internal static HeapCensus CensusOf(BrokerSeat seat) => new(
        [seat.Node!, .. seat.Life.Timers],
        found => found is World or Machine or EventQueue or Life or Meter or Thread or SimulatedBucket or MemoryBucket
            or MetadataGroup or SimulatedFileSystem or Inode or SimulatedNetwork or ClientNetwork or Direction
            or ClientEnd or ExecutionContext or JsonTypeInfo or JsonSerializerOptions or JsonSerializerContext);

    private void RunJob(BrokerId broker, Destination queue) => Assert.Null(Assert.Single(_world.Run(broker, async () =>
    {
        using ICallerSession session = _world.Open(broker);
        Assert.Null((await session.ProduceAsync(queue, RoutedWorld.Records("job")))[0].Error);
        Receipt[] receipts = [];
        while (receipts.Length == 0)
            receipts = RoutedWorld.Receipts(await ReceiveAsync(session, queue));
        return await session.SettleAsync(queue.Name, receipts, Settlement.Accept);
    })));

    private void AssertLevel(Action round)
    {
        HeapCensus[] brokers = [];
        List<Dictionary<string, long>> samples = [];

        // Pools and caches fill during the first rounds, which looks like growth.
        round();
        for (int i = 0; i < Rounds; i++)
        {
            round();

            // A weak table reuses the entries of deleted partitions only after a collection.
            GC.Collect();
            brokers = [.. _world.World.Seats.Select(CensusOf)];
            samples.Add(brokers.SelectMany(census => census.Sizes)
                .AggregateBy(each => each.Field, 0L, (sum, each) => sum + each.Bytes).ToDictionary());
        }

        string[] leaks =
        [
            .. from field in samples[^1].Keys.Except(Bounded)
               let bytes = samples.ConvertAll(sample => sample.GetValueOrDefault(field))
               where bytes.Zip(bytes.Skip(1)).Count(pair => pair.Second > pair.First) >= Rounds - 2
               where Math.Min(bytes[^1], bytes[^2]) > Math.Max(bytes[0], bytes[1]) + ToleranceBytes
               let paths = brokers.SelectMany(census => census.PathsTo(field)).CountBy(path => path)
               select $"{string.Join(", ", bytes)} bytes in {field}: {paths.MaxBy(each => each.Value).Key}",
        ];
        Assert.True(leaks.Length == 0, string.Join('\n', leaks));
    }
}
