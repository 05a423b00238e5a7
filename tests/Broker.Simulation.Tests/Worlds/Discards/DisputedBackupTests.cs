using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Broker.Server.Routing;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Discards;

public sealed class DisputedBackupTests : IDisposable
{
    private static readonly BackupOptions Few = new() { Interval = TimeSpan.FromMilliseconds(600), RetainedPoints = 3 };

    private readonly RoutedWorld _world = new(isTiered: true, backup: Few);

    [Fact]
    public void Points_that_any_broker_would_keep_stay_until_a_command_lowers_their_number()
    {
        _world.Produce(new(1), _world.Create("t", isQueue: false), "a");
        BrokerId leader = _world.World.MetadataLeader, other = new(1 + (leader.Value % 3));
        _world.World.Bucket!.Backup = Few with { RetainedPoints = 1000 };
        Restart(other);
        long[] before = Points();
        long counted = Counted();
        _world.Until(() => Points()[^1] > before[^1] + 25);
        Assert.Equal(leader, _world.World.MetadataLeader);
        Assert.Equal(before[0], Points()[0]);

        _world.World.Bucket.Backup = Few;
        Restart(other);
        _world.World.RunFor(TimeSpan.FromSeconds(10));
        Assert.Equal(before[0], Points()[0]);

        ConfigChange lower = new("inherited.settings", ConfigOperation.Delete, null);
        _world.Run(leader, () => _world.World.Seat(leader).Node!.Services!.Controller.AlterBrokerConfigsAsync(
            new(BrokerId.None, false, [lower], null), false, RoutedWorld.Caller.Timeout, default));
        _world.Until(() => Points().Length <= 4 && Counted() - counted == Points()[0] - before[0]);

        long Counted() =>
            _world.World.Seat(leader).Node!.Replicas!.Discards.Gate.Log.TotalOf(DiscardReason.BackupPoints);
    }

    [Fact]
    public void A_broker_without_backups_keeps_the_objects_that_the_others_backups_need()
    {
        Destination topic = _world.Create("t", isQueue: false, replicas: 1, configs: [new("retention.ms", "15000")]);
        BrokerId leader = _world.LeaderOf(topic);
        _world.Produce(leader, topic, "needed by a backup");
        _world.Until(IsStored);
        _world.World.Bucket!.HasBackups = false;
        Restart(leader);
        _world.Until(() => _world.World.Bucket.LogStartOf(leader, new(topic.Id, 0))?.Value == 1);
        _world.World.RunFor(TimeSpan.FromSeconds(30));
        Assert.True(IsStored());

        _world.World.Bucket.HasBackups = true;
        Restart(leader);
        _world.Until(() => !IsStored());

        bool IsStored() => _world.World.Bucket!.Contains("needed by a backup"u8.ToArray());
    }

    public void Dispose() => _world.Dispose();

    private long[] Points()
    {
        var archive = new BackupArchive(new MemoryStore(_world.World.Bucket!.Objects));
        var points = archive.ListPointsAsync(CancellationToken.None).GetAwaiter().GetResult();
        return [.. points.Select(each => each.Number)];
    }

    private void Restart(BrokerId broker)
    {
        _world.World.Seat(broker).Kill();
        _world.Restart(broker);
        _world.World.RunFor(TimeSpan.FromSeconds(2));
    }
}
