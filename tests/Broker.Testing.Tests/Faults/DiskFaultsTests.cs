using System.Diagnostics;
using Broker.Client;
using Broker.Storage;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests.Faults;

public sealed class DiskFaultsTests
{
    [Fact]
    public async Task A_slow_disk_delays_acknowledgements()
    {
        await using TestCluster cluster = await StartAsync(1);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        using (cluster[1].SlowDisk(TimeSpan.FromMilliseconds(10)))
            await SendAsync(producer, "a");

        Task sending;
        using (cluster[1].SlowDisk(TimeSpan.FromHours(1)))
        {
            sending = SendAsync(producer, "b");
            await AssertBlockedAsync(sending);
        }

        await sending;
        Assert.Equal(["a", "b"], await ReadAsync(cluster));
    }

    [Fact]
    public async Task A_leader_with_a_hung_disk_is_replaced_and_recovers()
    {
        await using TestCluster cluster = await StartAsync(3, setting: "disk.stall.timeout.ms=1000");
        await WriteAsync(cluster, "a");
        TestBroker leader = await cluster.WaitForLeaderAsync(Topic, token: Token);

        using (leader.HangDisk())
        {
            await WriteAsync(cluster, "b");
            Assert.NotSame(leader, await cluster.WaitForLeaderAsync(Topic, token: Token));
            Assert.True(leader.IsRunning);
        }

        await cluster.Brokers.First(broker => broker != leader).KillAsync();
        await WriteAsync(cluster, "c");
        Assert.Equal(["a", "b", "c"], await ReadAsync(cluster));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1 << 20)]
    public async Task A_full_disk_refuses_records_until_it_is_freed(int reserve)
    {
        await using TestCluster cluster = await StartAsync(1, setting: $"disk.reserve.bytes={reserve}");
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        await SendAsync(producer, "a");

        Task sending;
        using (cluster[1].FillDisk())
        {
            sending = SendAsync(producer, "b");
            await AssertBlockedAsync(sending);
            Assert.Equal(["a"], await ReadAsync(cluster));
        }

        await sending;
        Assert.Equal(["a", "b"], await ReadAsync(cluster));
    }

    [Fact]
    public async Task A_power_loss_discards_exactly_the_unflushed_writes()
    {
        IFileSystem? files = null;
        await using TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions
            {
                Brokers = 1,
                ConfigureEnvironment = (_, environment) => environment with { Files = files = environment.Files },
            },
            Token);
        string root = Path.GetDirectoryName(cluster[1].Options.DataDirectory)!;
        (string before, string after) = (Path.Combine(root, "before"), Path.Combine(root, "after"));
        byte[] flushed = new byte[10_000];
        new Random(1).NextBytes(flushed);
        files!.CreateDirectory(before);
        using (IFile file = files.Open(Path.Combine(before, "file"), FileMode.CreateNew))
        {
            file.Write(flushed, 0);
            file.Flush();
            file.Write(new byte[200], 4000);
            files.Rename(before, after);
            file.Write([new byte[5000], new byte[5000]], 4100);
        }

        using (IFile file = files.Open(Path.Combine(after, "new"), FileMode.CreateNew))
            file.Write(flushed, 0);

        await cluster[1].KillAsync();
        Assert.Equal(14_100, new FileInfo(Path.Combine(after, "file")).Length);
        await cluster[1].CutPowerAsync();

        Assert.Equal(flushed, await File.ReadAllBytesAsync(Path.Combine(after, "file"), Token));
        Assert.Empty(await File.ReadAllBytesAsync(Path.Combine(after, "new"), Token));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_power_loss_takes_acknowledged_records_only_from_relaxed_topics(int brokers)
    {
        var options = new TestClusterOptions
        {
            Brokers = brokers,
            ConfigureEnvironment = (_, environment) => environment with
            {
                Replicas = environment.Replicas with { RelaxedFlushInterval = TimeSpan.FromHours(1) },
            },
        };
        await using TestCluster cluster = await TestCluster.StartAsync(options, Token);
        Dictionary<string, string?> configs = new() { ["broker.durability"] = "relaxed" };
        await cluster.CreateTopicAsync("relaxed", new TopicSettings { Configs = configs }, Token);
        await cluster.CreateTopicAsync(Topic, token: Token);
        await WriteAsync(cluster, "a");

        // A replica flushes the entry of an election, and with it any record that it receives at the same time.
        await WriteAsync(cluster, "first", "relaxed");
        await UntilAllStoreAsync(cluster, "first");
        await WriteAsync(cluster, "unflushed", "relaxed");
        Assert.Equal(["first", "unflushed"], await ReadAsync(cluster, "relaxed"));

        await cluster.CutPowerAsync();
        await cluster.HealAsync(Token);
        await WriteAsync(cluster, "later", "relaxed");

        Assert.Equal(["a"], await ReadAsync(cluster));
        Assert.Matches("^(first,)?later$", string.Join(',', await ReadAsync(cluster, "relaxed")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_is_disposed_while_every_fault_is_active(bool keepsData)
    {
        string? data = keepsData ? Directory.CreateTempSubdirectory("broker-faults-").FullName : null;
        TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { DataDirectory = data }, Token);
        await cluster.CreateTopicAsync(Topic, token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer(new ProducerOptions { CloseTimeout = TimeSpan.Zero });
        await SendAsync(producer, "a");
        Task lost = cluster.LoseProduceResponseAsync("payments", Token);
        cluster[1].HangDisk();
        cluster[2].SlowDisk(TimeSpan.FromHours(1));
        cluster[3].FillDisk();
        cluster.DelayClients(TimeSpan.FromHours(1));
        await AssertBlockedAsync(SendAsync(producer, "b"));
        cluster.PartitionClients();
        cluster[2].Pause();
        await cluster[3].IsolateAsync();

        await cluster.DisposeAsync();

        Assert.All(await Task.WhenAll(cluster.Brokers.Select(broker => broker.Exited)), Assert.Null);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => lost);
        Assert.Throws<InvalidOperationException>(cluster[1].Pause);
        Assert.Equal(keepsData, Directory.Exists(cluster[1].Options.DataDirectory));
        if (data is not null)
            Directory.Delete(data, recursive: true);
    }

    private static async Task UntilAllStoreAsync(TestCluster cluster, string value)
    {
        long began = Stopwatch.GetTimestamp();
        while (!cluster.Brokers.All(Stores))
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < TimeSpan.FromMinutes(1), $"A broker lacks '{value}'.");
            await Task.Delay(10, Token);
        }

        bool Stores(TestBroker broker) => Directory
            .GetFiles(Path.Combine(broker.Options.DataDirectory, "topics"), "*.log", SearchOption.AllDirectories)
            .Any(path => File.ReadAllText(path).Contains(value, StringComparison.Ordinal));
    }
}
