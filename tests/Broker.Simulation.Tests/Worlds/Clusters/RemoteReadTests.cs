using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions.Remote;
using Broker.Server.Routing;
using Broker.Simulation.Clients;
using Broker.Simulation.Worlds.Clusters;
using Broker.Tiering.Objects;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Reads of evicted records through the router that HTTP and AMQP use, in simulated time.</summary>
public sealed class RemoteReadTests : IDisposable
{
    private const int Evicted = 200;
    private const long EarliestLocal = -4;

    private static readonly FetchOptions Now = new(1000, TimeSpan.Zero);

    private readonly RoutedWorld _world = new(isTiered: true);

    private SimulatedBucket Bucket => _world.World.Bucket!;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_cold_read_without_a_wait_returns_everything_and_downloads_in_parallel()
    {
        (Destination topic, BrokerId entry) = CreateEvicted("events", isQueue: false);
        Bucket.ChangeFaults(faults => faults.Latency = TimeSpan.FromMilliseconds(50));
        Assert.InRange(Bucket.Objects.Keys.Count, 40, int.MaxValue);
        long started = _world.World.Queue.Now;

        Assert.Equal([ValueAt(0)], Values(Read(entry, topic, Now with { MaxRecords = 1 }, new ReadPosition(0, 0))));
        Assert.Equal(Enumerable.Range(0, Evicted + 10).Select(ValueAt), _world.ReadAll(entry, topic).Select(ValueOf));

        // One object after the other, each with its index, would take over four seconds.
        Assert.InRange(TimeSpan.FromTicks(_world.World.Queue.Now - started).TotalSeconds, 0.1, 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_outage_is_reported_and_delays_no_local_partition(bool hangs)
    {
        (Destination topic, BrokerId entry) = CreateEvicted("events", isQueue: false, partitions: 4);
        Bucket.ChangeFaults(faults => (faults.IsHung, faults.IsDown) = (hangs, !hangs));
        foreach (int partition in (int[])[1, 2, 3])
        {
            Produce(entry, topic, partition, "local");
            long started = _world.World.Queue.Now;
            Assert.Equal(["local"], Values(Read(entry, topic, Now, new(0, 0), new(partition, 0))));
            Assert.InRange(TimeSpan.FromTicks(_world.World.Queue.Now - started).TotalMilliseconds, 0, 100);
        }

        Assert.Equal(ErrorCode.KafkaStorageError, Read(entry, topic, Now, new ReadPosition(0, 0)).Error?.Code);
        Bucket.Heal();
        Assert.Equal(ValueAt(0), Values(Read(entry, topic, Now, new ReadPosition(0, 0)))[0]);
    }

    [Fact]
    public void The_lookups_of_one_request_time_out_together_when_the_store_hangs()
    {
        (Destination topic, BrokerId entry) = CreateEvicted("events", isQueue: false);
        List<IncomingRecord> records = _world.ReadAll(entry, topic);

        // The cache expires meanwhile.
        _world.World.RunFor(TimeSpan.FromSeconds(32));
        Bucket.ChangeFaults(faults => faults.IsHung = true);
        var request = new ListOffsetsRequest();
        ListOffsetsRequest.ListOffsetsTopic wanted = request.Topics.Add();
        wanted.Name = topic.Name;
        IEnumerable<long> timestamps = Enumerable.Range(0, 128).Select(offset => records[offset].Timestamp);
        foreach (long timestamp in timestamps.Append(EarliestLocal))
        {
            ListOffsetsRequest.ListOffsetsPartition part = wanted.Partitions.Add();
            (part.Timestamp, part.CurrentLeaderEpoch) = (timestamp, -1);
        }

        // A download fails after 3 to 4 seconds, and each group of 32 lookups needs other objects.
        BrokerId leader = _world.LeaderOf(topic);
        var client = new KafkaClient("client", _world.World.ClientNetwork, [leader], _world.World.Findings);
        ListOffsetsResponse? response = null;
        Task done = client.Begin(
            async () => response = await client.TryAskAsync(leader, request, 8, TimeSpan.FromSeconds(8)));
        _world.Until(() => done.IsCompleted);

        Assert.NotNull(response);
        Assert.Equal(
            Enumerable.Repeat(ErrorCode.KafkaStorageError, 128).Append(ErrorCode.None),
            response.Topics[0].Partitions.Select(part => part.ErrorCode));
    }

    [Theory]
    [InlineData("flipped")]
    [InlineData("truncated")]
    [InlineData("missing")]
    public void A_lost_object_is_named_and_never_skipped_until_it_is_restored(string fault)
    {
        (Destination topic, BrokerId entry) = CreateEvicted("events", isQueue: false);
        byte[] token = Records(ValueAt(50))[0].Value!.Value.ToArray();
        var intact = Bucket.KeysWith(token).ToDictionary(key => key, key => Bucket.Objects.Find(key)!);
        foreach ((string key, byte[] bytes) in intact)
        {
            byte[] changed = fault == "truncated" ? bytes[..^1] : [.. bytes];
            changed[bytes.AsSpan().IndexOf(token)] ^= (byte)(fault == "flipped" ? 1 : 0);
            if (fault == "missing")
                Bucket.Objects.Remove(key);
            else
                Bucket.Objects.Set(key, changed);
        }

        ReadPosition[] position = [new(0, 0)];
        FetchResult page;
        while ((page = Read(entry, topic, Now with { SkipsDeleted = true }, position)).Error is null)
            Assert.InRange(position[0].Offset, 1, 50);

        Assert.Equal(ErrorCode.CorruptMessage, page.Error.Code);
        string lost = Assert.Single(intact.Keys, key => page.Error.Message.Contains(key, StringComparison.Ordinal));
        Assert.Contains(lost, HealthOf(topic), StringComparison.Ordinal);

        Bucket.Objects.Set(lost, intact[lost]);
        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Read(entry, topic, Now, position);
        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(Evicted + 10, _world.ReadAll(entry, topic).Count);
        Assert.Null(HealthOf(topic));
    }

    [Fact]
    public void A_replica_that_lost_its_votes_does_not_take_evicted_records_for_deleted()
    {
        (Destination topic, BrokerId follower) = CreateEvicted("events", isQueue: false);
        BrokerSeat seat = _world.World.Seat(follower);
        seat.Stop();
        _world.Until(() => !seat.IsUp);
        foreach (string name in seat.Disk.ListFiles("/data/votes"))
            seat.Disk.Lose($"/data/votes/{name}");
        _world.World.Forgot(follower);

        seat.Start();
        _world.Until(() => seat.IsReady && seat.Counts(new PartitionId(topic.Id, 0)));

        Assert.Equal(Offset.Zero, Bucket.LogStartOf(follower, new PartitionId(topic.Id, 0)));
    }

    [Fact]
    public void A_queue_delivers_remote_jobs_in_order()
    {
        (Destination queue, BrokerId entry) = CreateEvicted("jobs", isQueue: true);
        Bucket.ChangeFaults(faults => faults.Latency = TimeSpan.FromMilliseconds(50));

        Assert.Equal(Enumerable.Range(0, Evicted + 10).Select(ValueAt), Receive(entry, queue, Evicted + 10));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void During_an_outage_a_queue_delivers_its_local_jobs_first_and_loses_none(bool hangs)
    {
        (Destination queue, BrokerId entry) = CreateEvicted("jobs", isQueue: true);
        Bucket.ChangeFaults(faults => (faults.IsHung, faults.IsDown) = (hangs, !hangs));
        Produce(entry, queue, 0, "local");
        int local = Evicted + 11 - (int)LocalStart(entry, queue);

        List<string> jobs = Receive(entry, queue, local);
        Assert.Equal("local", jobs[^1]);
        Bucket.Heal();
        jobs.AddRange(Receive(entry, queue, Evicted + 11 - local));

        Assert.Equal(Enumerable.Range(0, Evicted + 10).Select(ValueAt).Append("local").Order(), jobs.Order());
    }

    [Fact]
    public void A_queue_passes_a_lost_object_and_a_new_leader_delivers_its_jobs_once_it_is_restored()
    {
        (Destination queue, BrokerId entry) = CreateEvicted("jobs", isQueue: true);
        (string key, byte[] intact) = Lose(50);
        RemoteEntry lost = RemoteKeys.Parse(key)!;
        int[] waiting = [.. Enumerable.Range((int)lost.First.Value, (int)(lost.Next - lost.First))];

        Assert.Equal(
            Enumerable.Range(0, Evicted + 10).Except(waiting).Select(ValueAt),
            Receive(entry, queue, Evicted + 10 - waiting.Length));

        BrokerId leader = _world.LeaderOf(queue);
        _world.World.Seat(leader).Kill();
        Bucket.Objects.Set(key, intact);
        _world.World.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal(waiting.Select(ValueAt), Receive(entry, queue, waiting.Length));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_unreadable_dead_letter_stays_pending_and_does_not_block_later_ones(bool hangs)
    {
        Destination letters = _world.Create("jobs.dlq", isQueue: false, localMs: 600_000);
        Destination queue = _world.Create("jobs", localMs: 5_000);
        (BrokerId entry, _) = _world.FollowersOf(queue);
        foreach (int offset in Enumerable.Range(0, 100))
            Produce(entry, queue, 0, ValueAt(offset));
        using ICallerSession session = _world.Open(entry);
        List<Receipt> receipts = [];
        while (receipts.Count < 100)
            receipts.AddRange(Receipts(ReceivePage()));
        _world.World.RunFor(TimeSpan.FromSeconds(8));
        Assert.Equal(100, LocalStart(entry, queue));

        (string key, byte[] intact) = Lose(30);
        Bucket.ChangeFaults(faults => faults.IsHung = hangs);
        Produce(entry, queue, 0, ValueAt(100));
        Receipt[] rejected = [receipts[30], receipts[80], .. Receipts(ReceivePage())];
        Assert.All(
            _world.Run(entry, () => session.SettleAsync(queue.Name, rejected, Settlement.Reject)), Assert.Null);
        _world.World.RunFor(TimeSpan.FromSeconds(hangs ? 2.5 : 1));
        Assert.Equal(hangs ? [ValueAt(100)] : [ValueAt(80), ValueAt(100)], DeadLetters());
        _world.Until(() => Bucket.HealthOf(_world.LeaderOf(queue)).Any(each => each.Kind == "dead_letters_blocked"));

        Bucket.Objects.Set(key, intact);
        Bucket.Heal();
        _world.World.RunFor(TimeSpan.FromSeconds(8));
        Assert.Equal([ValueAt(100), ValueAt(30), ValueAt(80)], DeadLetters().Order(StringComparer.Ordinal));

        FetchResult ReceivePage() =>
            _world.Run(entry, () => session.ReceiveAsync(queue, queue.Name, Now, CancellationToken.None));

        string[] DeadLetters() => [.. _world.ReadAll(entry, letters).Select(ValueOf)];
    }

    private static string ValueAt(int offset) => $"<{offset}>".PadRight(1000, '.');

    private (string Key, byte[] Bytes) Lose(int offset)
    {
        string key = Assert.Single(Bucket.KeysWith(Records(ValueAt(offset))[0].Value!.Value.ToArray()));
        byte[] bytes = Bucket.Objects.Find(key)!;
        Bucket.Objects.Remove(key);
        return (key, bytes);
    }

    private string? HealthOf(Destination topic) => Bucket.HealthOf(_world.LeaderOf(topic))
        .FirstOrDefault(condition => condition.Kind == "remote_object_corrupt")?.Message;

    private (Destination Topic, BrokerId Entry) CreateEvicted(string name, bool isQueue, int partitions = 1)
    {
        Destination topic = _world.Create(name, partitions, isQueue);
        (BrokerId entry, _) = _world.FollowersOf(topic);
        foreach (int offset in Enumerable.Range(0, Evicted + 10))
            Produce(entry, topic, 0, ValueAt(offset));
        _world.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.InRange(LocalStart(entry, topic), Evicted, Evicted + 10);
        return (topic, entry);
    }

    private long LocalStart(BrokerId entry, Destination topic) =>
        _world.Run(entry, () => _world.Open(entry).FindOffsetsAsync(topic, EarliestLocal)).Value![0].Offset;

    private void Produce(BrokerId entry, Destination topic, int partition, string value)
    {
        OutgoingRecord[] records = [Records(value)[0] with { Partition = partition }];
        Assert.Null(_world.Run(entry, () => _world.Open(entry).ProduceAsync(topic, records))[0].Error);
    }

    private FetchResult Read(BrokerId entry, Destination topic, FetchOptions options, params ReadPosition[] from) =>
        _world.Run(entry, () => _world.Open(entry).ReadAsync(topic, from, options, CancellationToken.None));

    private List<string> Receive(BrokerId entry, Destination queue, int count) => _world.Run(entry, async () =>
    {
        using ICallerSession session = _world.Open(entry);
        List<string> jobs = [];
        while (jobs.Count < count)
        {
            FetchResult page = await session.ReceiveAsync(queue, queue.Name, Now, CancellationToken.None);
            Assert.NotEmpty(Values(page));
            jobs.AddRange(Values(page));
            Assert.All(await session.SettleAsync(queue.Name, Receipts(page), Settlement.Accept), Assert.Null);
        }

        return jobs;
    });
}
