using Broker.Model;
using Broker.Protocol;
using Broker.Server.Node;
using Broker.Server.Routing;
using Broker.Server.Services;
using Broker.Simulation.Worlds.Clusters;
using Broker.Tiering.Stores;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>The store changes between an upload and the eviction of its records, in simulated time.</summary>
public sealed class EvictionTests : IDisposable
{
    private const int Count = 210;

    private readonly RoutedWorld _world = new(isTiered: true);
    private readonly Destination _topic;

    public EvictionTests()
    {
        _topic = _world.Create("events", isQueue: false, localMs: 8_000);
        foreach (int offset in Enumerable.Range(0, Count))
            _world.Produce(First, _topic, ValueAt(offset));
        _world.World.RunFor(TimeSpan.FromSeconds(2));
        Assert.NotEmpty(Bucket.KeysWith(TokenOf(Count - 1)));
        Assert.Equal([0, 0, 0], LocalStarts);
    }

    private SimulatedBucket Bucket => _world.World.Bucket!;

    private BrokerId First => _world.World.Seats[0].Id;

    private long[] LocalStarts =>
        [.. _world.World.Seats.Select(seat => Bucket.LocalStartOf(seat.Id, new(_topic.Id, 0))!.Value.Value)];

    public void Dispose() => _world.Dispose();

    [Theory]
    [InlineData(".log")]
    [InlineData(".page")]
    public void Records_that_the_store_has_lost_are_uploaded_again_before_they_are_evicted(string suffix)
    {
        string[] lost = [.. KeysOf("topics/").Where(key => key.EndsWith(suffix, StringComparison.Ordinal))];
        Assert.NotEmpty(lost);
        foreach (string key in lost.Where((_, index) => index % 10 == 0))
            Bucket.Objects.Remove(key);

        _world.Until(() => LocalStarts.Min() == Count);

        Assert.Equal(Enumerable.Range(0, Count).Select(ValueAt), _world.ReadAll(First, _topic).Select(ValueOf));
    }

    [Theory]
    [InlineData("outage", "injected error")]
    [InlineData("claimed", "belongs to cluster")]
    public async Task Every_replica_keeps_what_it_cannot_confirm_and_reports_it(string fault, string cause)
    {
        using var store = new MemoryStore(Bucket.Objects);
        if (fault == "outage")
            Bucket.ChangeFaults(faults => faults.IsDown = true);
        else
            await TransferAsync(ClusterId.New(new Random(1)));

        _world.Until(() => _world.World.Seats.All(seat => ProblemOf(seat.Id)?.Contains(cause) == true));
        Assert.Equal([0, 0, 0], LocalStarts);

        Bucket.Heal();
        if (fault == "claimed")
            await TransferAsync(_world.World.Seats[0].Cluster!.Image.ClusterId);
        _world.Until(() => LocalStarts.Min() == Count);
        Assert.All(_world.World.Seats, seat => Assert.Null(ProblemOf(seat.Id)));

        async Task TransferAsync(ClusterId owner) =>
            (await StoreOwnership.TransferAsync(store, owner, TestContext.Current.CancellationToken)).ThrowIfFailed();
    }

    [Fact]
    public void Brokers_that_restart_more_often_than_the_delay_delete_garbage_and_deleted_topics()
    {
        Bucket.DeleteDelay = TimeSpan.FromSeconds(8);
        Restart();
        (ErrorCode error, _) = _world.Run(_world.LeaderOf(_topic), () => ServicesOf(_world.LeaderOf(_topic))
            .PartitionService.DeleteRecordsAsync(Caller, new TopicPartition(_topic.Name, 0), new Offset(100), false));
        Assert.Equal(ErrorCode.None, error);
        RestartUntil(() => !Bucket.Contains(TokenOf(0)));
        Assert.True(Bucket.Contains(TokenOf(100)));

        _world.Run(First, () => ServicesOf(First).TopicService.DeleteAsync(Caller, [new TopicRef(null, _topic.Id)]));
        RestartUntil(() => !KeysOf("topics/").Any() && !KeysOf("cleanup/").Any());
    }

    private static string ValueAt(int offset) => $"<{offset}>".PadRight(1000, '.');

    private static byte[] TokenOf(int offset) => Records(ValueAt(offset))[0].Value!.Value.ToArray();

    private NodeServices ServicesOf(BrokerId broker) => _world.World.Seat(broker).Node!.Services!;

    private IEnumerable<string> KeysOf(string prefix) =>
        Bucket.Objects.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal));

    private string? ProblemOf(BrokerId broker) =>
        Bucket.HealthOf(broker).FirstOrDefault(condition => condition.Kind == "remote_eviction_blocked")?.Message;

    private void RestartUntil(Func<bool> holds)
    {
        for (int restarts = 0; !holds(); restarts++)
        {
            Assert.InRange(restarts, 0, 8);
            Restart();
        }
    }

    private void Restart()
    {
        foreach (BrokerSeat seat in _world.World.Seats)
            seat.Kill();
        foreach (BrokerSeat seat in _world.World.Seats)
            seat.Start();
        _world.Until(_world.World.AllReady);
        _world.World.RunFor(TimeSpan.FromSeconds(4));
    }
}
