using Broker.Server.Health;
using Broker.Server.Queues.Transient;
using Broker.Simulation.Disks;
using Broker.Simulation.Network;
using Broker.Simulation.Tests.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Channels;

/// <summary>The brokers have 4 MiB for transient queues.</summary>
[Trait("Tier", "Default")]
public sealed class TransientBacklogTests : IDisposable
{
    private const int Messages = 200;

    private readonly RoutedWorld _world = new(heapBytes: 96 << 20);
    private readonly ChannelClient _owner;
    private readonly ChannelClient _client;

    public TransientBacklogTests()
    {
        (_owner, _client) = (new(_world, 0), new(_world, 1));
        _client.Do(channel => channel.SelectConfirms());
    }

    private TransientQueues Queues => _owner.Host.Flow.Transient;

    private SimulatedFileSystem Disk => _world.World.Seat(_owner.Id).Disk;

    private string Directory =>
        Path.Combine(_owner.Host.LiveOptions.Own.DataDirectory, SpillFiles.DirectoryName);

    public void Dispose() => _world.Dispose();

    [Fact]
    public void A_paused_subscriber_gets_its_backlog_from_disk_and_holds_up_no_other()
    {
        _owner.Declare("paused", isDurable: false);
        _owner.Declare("healthy", isDurable: false);
        Array.ForEach(["paused", "healthy"], queue => _owner.BindFanout(queue));
        _owner.Do(channel => channel.SetPrefetch(1, isShared: false));
        _owner.Consume("paused");
        _client.Consume("healthy", noAck: true);
        Fill("", exchange: "amq.fanout");
        _world.Until(() => _client.Received.Count == Messages);

        Assert.DoesNotContain(false, _client.Confirmed.Values);
        Assert.InRange(Queues.Memory.Used, 0, Queues.Memory.Capacity);
        HealthCondition backlog = Assert.Single(
            _owner.Host.Health.Current(_owner.Host.Cluster.Image), each => each.Kind == "transient_queue_backlog");
        Assert.Equal("paused", Assert.Single(backlog.Resources!).Name);

        // The first message stays unacknowledged, and keeps only its own file.
        _owner.Do(channel => channel.SetPrefetch(0, isShared: false));
        _world.Until(() => _owner.Received.Count == Messages);
        for (ulong tag = 2; tag <= Messages; tag++)
            _owner.Do(channel => channel.Ack(tag, multiple: false));
        Assert.Equal(Enumerable.Range(0, Messages), NumbersOf(_owner));
        _world.Until(() => Disk.ListFiles(Directory).Count == 1);
        Assert.False(_owner.Warns("transient_queue_backlog"));
        _owner.Close();
        _world.Until(() => Disk.ListFiles(Directory).Count == 0 && (Queues.Memory.Used, Queues.Files.Bytes) == (0, 0));
    }

    [Fact]
    public void Priorities_expiry_and_purges_reach_the_messages_on_disk()
    {
        _owner.Declare("dead", isDurable: false);
        _owner.Declare(
            "q", false, ("x-max-priority", 9), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "dead"));
        _client.Send("q", "urgent", new() { Priority = 9 });
        _client.Send("q", "brief", new() { Expiration = "20000" });
        Fill("q");
        Assert.NotEmpty(Disk.ListFiles(Directory));
        _client.Send("q", "second", new() { Priority = 8 });
        _world.World.RunFor(TimeSpan.FromSeconds(21));

        Assert.Equal("brief", _client.Drain("dead"));
        Assert.Equal("urgent second", $"{Get()} {Get()}");
        Assert.Equal(Messages, _client.Run(() => _client.Connection.PurgeAsync("q")));
        _world.Until(() => (Queues.Memory.Used, Queues.Files.Bytes) == (0, 0));

        string Get() => ChannelClient.Show(_client.Get("q", noAck: true)!);
    }

    [Fact]
    public void A_burst_to_many_paused_subscribers_waits_for_the_disk()
    {
        foreach (string queue in Enumerable.Range(0, 40).Select(i => $"q{i}"))
        {
            _owner.Declare(queue, isDurable: false);
            _owner.BindFanout(queue);
        }

        _owner.Do(channel => channel.SelectConfirms());
        _owner.Send("", string.Join(' ', Enumerable.Repeat(new string('x', 50_000), 14)), exchange: "amq.fanout");
        _world.Until(() => _owner.Confirmed.Count == 14);

        Assert.DoesNotContain(false, _owner.Confirmed.Values);
        Assert.False(_owner.Warns("queue_full"));
    }

    [Fact]
    public void A_large_backlog_does_not_delay_its_own_expiry()
    {
        _owner.Declare("q", isDurable: false, ("x-message-ttl", 5000));
        Fill("q");
        _world.World.RunFor(TimeSpan.FromSeconds(1));
        Fill("q", messages: 1);
        _world.World.RunFor(TimeSpan.FromSeconds(5.5));

        Assert.Equal((0, 0), (Queues.Memory.Used, Queues.Files.Bytes));
    }

    [Fact]
    public void A_queue_that_ends_waits_for_its_dead_letters_while_they_progress()
    {
        _client.Declare("dead", isDurable: false);
        _client.Consume("dead", noAck: true);
        _owner.Declare(
            "q", false, ("x-max-length", 1), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "dead"));
        _world.World.Network.Outbound[_owner.Id] = new SlowHost(_world.World.Queue, 500_000);
        _owner.Do(channel => channel.SelectConfirms());
        for (int i = 0; i < 3 * Messages; i++)
        {
            _owner.Send("q", $"{i:0000}{new string('x', 50_000)}");
            _world.Until(() => _owner.Confirmed.Count > i);
        }

        _owner.Start(() => _owner.Host.Topology.Remover.RemoveAsync(_owner.Find("q")!));
        _world.World.RunFor(TimeSpan.FromSeconds(35));
        Assert.InRange(_client.Received.Count, 1, (3 * Messages) - 2);
        Assert.False(_owner.Warns("queue_deletion_stuck"));
        _world.Until(() => _client.Find("q") is null);

        Assert.Equal(Enumerable.Range(0, (3 * Messages) - 1), NumbersOf(_client).Distinct());
        Assert.False(_owner.Warns("queue_discards"));
    }

    [Fact]
    public void A_backlog_takes_a_third_of_the_free_disk_and_then_refuses_only_its_own_messages()
    {
        Disk.Capacity = Disk.UsedBytes + (6 << 20);
        _owner.Declare("q", isDurable: false);
        _owner.Declare("other", isDurable: false);
        Fill("q");
        int stored = _client.Confirmed.Count(each => each.Value);

        Assert.InRange(stored, 50, Messages - 1);
        Assert.InRange(Queues.Files.Bytes, 1 << 20, 2 << 20);
        Assert.True(_owner.Warns("queue_full"));
        Fill("other", messages: 15);
        Assert.Equal(stored + 15, _client.Confirmed.Count(each => each.Value));
        _client.Consume("q", noAck: true);
        _world.Until(() => _client.Received.Count == stored);
    }

    [Fact]
    public void A_corrupt_file_loses_only_its_own_messages_and_health_reports_it()
    {
        _owner.Declare("q", isDurable: false);
        Fill("q");
        Disk.FlipBit(Path.Combine(Directory, "2.spill"), 1000, 0);
        _client.Consume("q", noAck: true);
        _world.Until(() => NumbersOf(_client).Contains(Messages - 1));

        Assert.InRange(Messages - _client.Received.Count, 1, 11);
        Assert.True(_owner.Warns("queue_discards"));
        Assert.Equal($"queue_corrupt={Messages - _client.Received.Count}", _owner.Discarded());
    }

    [Fact]
    public void A_restart_deletes_the_files()
    {
        _owner.Declare("q", isDurable: false);
        Fill("q");
        string directory = Directory;
        _world.World.Seat(_owner.Id).Kill();
        Assert.NotEmpty(Disk.ListFiles(directory));
        _world.World.Seat(_owner.Id).Start();
        _world.Until(_world.World.AllReady);
        Assert.Empty(Disk.ListFiles(directory));
    }

    private static IEnumerable<int> NumbersOf(ChannelClient client) =>
        client.Received.Select(each => int.Parse(each.Message.Body.Span[..4], provider: null));

    /// <summary>Sends messages of 50 kB.</summary>
    private void Fill(string key, string exchange = "", int messages = Messages)
    {
        for (int i = 0; i < messages; i++)
        {
            int confirmed = _client.Confirmed.Count;
            _client.Send(key, $"{i:0000}{new string('x', 50_000)}", exchange: exchange);
            _world.Until(() => _client.Confirmed.Count > confirmed);
        }
    }
}
