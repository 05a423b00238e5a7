using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Interleaving;
using Broker.Protocol.Messages;
using Xunit;
using static Broker.Client.Tests.Threads.MemoryCluster;

namespace Broker.Client.Tests.Threads;

public sealed class ConnectionRaceTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void Closing_races_with_disposal() => Interleavings.Explore(async run =>
    {
        MemoryCluster cluster = new(run);
        BrokerConnection connection = await ConnectAsync(cluster);

        Task closing = run.Start(() => connection.Close(new("silent")));
        run.WaitUntil(() => connection.IsBroken);
        cluster.Disconnect();
        await connection.DisposeAsync();
        await closing;

        Assert.True(Assert.Single(cluster.Connections).IsDisposed);
    });

    [Fact]
    public void A_request_gets_its_response_or_times_out() => Interleavings.Explore(seeds: 50, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        BrokerConnection connection = await ConnectAsync(cluster);

        await Task.WhenAll(Send("a"), Send("b"), Send("c"), run.Start(() => run.Time.Advance(Timeout)));

        Task Send(string key) => run.Start(async () =>
        {
            try
            {
                FindCoordinatorRequest request = new() { CoordinatorKeys = { key } };
                Assert.Equal(key, (await connection.SendAsync(request, Timeout, Never)).Coordinators[0].Key);
            }
            catch (UnreachableException)
            {
                Assert.True(connection.IsBroken);
                Assert.Equal(Timeout, run.Time.Elapsed);
            }
        });
    });

    [Fact]
    public void Requests_that_are_not_read_time_out() => Interleavings.Explore(seeds: 10, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        BrokerConnection connection = await ConnectAsync(cluster);
        cluster.Connections.Single().IsFull = true;

        UnreachableException[] errors = await Task.WhenAll(SendAsync(), SendAsync());

        Assert.All(errors, error => Assert.Contains("did not read", error.Message, StringComparison.Ordinal));

        Task<UnreachableException> SendAsync() =>
            Assert.ThrowsAsync<UnreachableException>(() => connection.SendAsync(new MetadataRequest(), Timeout, Never));
    });

    [Fact]
    public void A_write_without_acks_times_out() => Interleavings.Explore(seeds: 3, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        BrokerConnection connection = await ConnectAsync(cluster);
        cluster.Connections.Single().IsFull = true;

        await Assert.ThrowsAsync<UnreachableException>(() => connection.SendOnlyAsync(new ProduceRequest(), Never));

        Assert.True(connection.IsBroken);
    });

    [Fact]
    public void A_request_that_is_read_slowly_completes() => Interleavings.Explore(seeds: 3, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        BrokerConnection connection = await ConnectAsync(cluster);
        cluster.Connections.Single().Transmit = bytes => Task.Delay(Timeout * bytes / 400_000, run.Time, Never);
        FindCoordinatorRequest request = new();
        for (int i = 0; i < 40; i++)
            request.CoordinatorKeys.Add(new string('k', 30_000));

        FindCoordinatorResponse response = await connection.SendAsync(request, Timeout, Never);

        Assert.Equal(request.CoordinatorKeys[0], response.Coordinators[0].Key);
        Assert.True(run.Time.Elapsed > 2 * Timeout);
    });

    [Fact]
    public void Older_metadata_does_not_replace_newer() => Interleavings.Explore(seeds: 150, scenario: async run =>
    {
        MemoryCluster cluster = new(run);
        MetadataCache metadata = cluster.Client.MetadataCache;
        await ConnectAsync(cluster);
        int incarnation = 0;
        cluster.Broker.Waits = _ =>
        {
            cluster.Broker.TopicId = IdOf(++incarnation);
            return false;
        };

        await Task.WhenAll(metadata.RefreshAsync(["t"], Never), metadata.RefreshAsync(["missing"], Never));

        Assert.Equal(IdOf(2), metadata.Current.IdOf("t"));
        Assert.Equal(["missing"], metadata.Current.Errors.Keys);
    });

    [Fact]
    public void A_late_response_does_not_wait_for_metadata() => Interleavings.Explore(seeds: 10, scenario: async run =>
    {
        MemoryCluster cluster = new(run) { Broker = { IsSilent = true } };
        BrokerClient client = cluster.Client;
        TaskCompletionSource<int> response = new();
        Task<int> watched = new LeaderWatch(client.Options, client.Connections, client.MetadataCache)
            .WaitAsync(cluster.Broker.Address, [Partition], TimeSpan.Zero, _ => response.Task, Never);

        await run.Together(() => run.Time.Advance(client.Options.SilenceLimit), run.WaitUntilIdle);
        Assert.Single(cluster.Connections);
        response.SetResult(1);
        run.WaitUntilIdle();

        Assert.True(watched.IsCompletedSuccessfully);
    });

    private static Task<BrokerConnection> ConnectAsync(MemoryCluster cluster) =>
        cluster.Client.Connections.GetAsync(cluster.Broker.Address, Never);
}
