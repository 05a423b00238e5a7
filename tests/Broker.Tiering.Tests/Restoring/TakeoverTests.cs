using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration.Live;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Backups;

namespace Broker.Tiering.Tests.Restoring;

/// <summary>How a restore takes the prefix. The test writes the old cluster's claims and points.</summary>
public sealed class TakeoverTests : IDisposable
{
    private static readonly ClusterId Old = new(new Guid(1, 0, 0, new byte[8]));

    private readonly BackupSite _site = new();
    private long _points;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(24, 0, false)]
    [InlineData(24, 0, true)]
    [InlineData(-24, 0, false)]
    [InlineData(0, 600, false)]
    public async Task A_running_cluster_keeps_its_prefix_whatever_the_clocks_say(
        int hours, int claimMinutesAgo, bool writesPoint)
    {
        _site.RestoreTime = new HastyClock(TimeSpan.FromHours(hours));
        await ClaimAsync(Old);
        await WritePointAsync();
        DateClaim(claimMinutesAgo);
        ClusterRestore restore = await _site.PlanAsync("new", 1, 1, new());
        ((HastyClock)_site.RestoreTime).Pausing = () => writesPoint ? WritePointAsync() : ClaimAsync(Old);

        Assert.Contains("is still running", (await RefusalAsync(restore)).Message);

        Assert.Equal(Old, await OwnerAsync());
        Assert.False(Directory.Exists(_site.PathOf("new")));
    }

    [Theory]
    [InlineData(24, 0, true)]
    [InlineData(-24, 0, true)]
    [InlineData(0, -600, true)]
    [InlineData(-24, 600, true)]
    [InlineData(0, 0, false)]
    public async Task A_lost_cluster_is_replaced_after_one_wait(int hours, int claimMinutesAgo, bool waits)
    {
        _site.RestoreTime = new HastyClock(TimeSpan.FromHours(hours));
        await ClaimAsync(Old);
        await WritePointAsync();
        DateClaim(claimMinutesAgo);
        StoreClaim? watched = waits ? null : (await StoreOwnership.ReadAsync(_site.Archive.Store, Token)).OrThrow();
        ClusterRestore restore = await _site.PlanAsync("new", 1, 1, new() { LostOwner = watched });
        List<TimeSpan> left = [];

        await restore.RunAsync(_ => { }, left.Add, Token);

        Assert.Equal(waits, left.Count > 0);
        Assert.All(left, each => Assert.InRange(each, TimeSpan.Zero, OwnerWatch.Silence));
        Assert.Equal(restore.Plan.Record.Cluster, await OwnerAsync());
    }

    [Fact]
    public async Task A_waiting_broker_joins_the_restore_that_another_one_begins()
    {
        var clock = new HastyClock(TimeSpan.Zero);
        _site.RestoreTime = clock;
        await ClaimAsync(Old);
        await WritePointAsync();
        ClusterRestore first = await _site.PlanAsync("new", 1, 2, new() { Force = true });
        ClusterRestore second = await _site.PlanAsync("new", 2, 2, new());
        clock.Pausing = () => first.RunAsync(_ => { }, null, Token);

        await second.RunAsync(_ => { }, null, Token);

        Assert.True(first.IsComplete);
        Assert.Equal(first.Plan.Record.Cluster, second.Plan.Record.Cluster);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1L)]
    public async Task Two_brokers_share_one_restore_however_their_requests_interleave(long? point)
    {
        RestoreRequest request = new() { Force = true, Point = point };
        for (int number = 1; ; number++)
        {
            using TakeoverTests run = new();
            await run.ClaimAsync(Old);
            await run.WritePointAsync();
            ClusterRestore? other = null;
            using InterruptedStore store = new(run._site.Open(BackupSite.Bucket), number, async () =>
            {
                other = await run._site.PlanAsync("new", 2, 2, request);
                await other.RunAsync(_ => { }, null, Token);
            });

            ClusterRestore restore = await run._site.PlanAsync("new", 1, 2, request, store);
            await restore.RunAsync(_ => { }, null, Token);

            if (!store.WasInterrupted)
            {
                Assert.InRange(number, 10, 100);
                return;
            }

            Assert.Equal((number, other!.Plan.Record.Cluster), (number, restore.Plan.Record.Cluster));
            Assert.Equal(restore.Plan.Record.Cluster, await run.OwnerAsync());
        }
    }

    [Fact]
    public async Task A_late_brokers_force_does_not_replace_the_restored_cluster()
    {
        var clock = new HastyClock(TimeSpan.FromHours(24));
        _site.RestoreTime = clock;
        await WritePointAsync();
        ClusterRestore first = await _site.PlanAsync("new", 1, 2, new());
        await first.RunAsync(_ => { }, null, Token);
        ClusterId restored = first.Plan.Record.Cluster;
        await WritePointAsync(restored);
        ClusterRestore late = await _site.PlanAsync("new", 2, 2, new() { Force = true });
        clock.Pausing = () => WritePointAsync(restored);

        Assert.Contains("already runs without broker 2", (await RefusalAsync(late)).Message);
        Assert.Equal(restored, await OwnerAsync());
    }

    [Fact]
    public async Task The_latest_point_is_chosen_after_the_transfer_and_then_stays()
    {
        await ClaimAsync(Old);
        await WritePointAsync();
        var forced = new RestoreRequest { Force = true };

        // A restore dies between its record and the transfer, and the old cluster goes on for a moment.
        RestoreRecord dead = (await _site.PlanAsync("dead", 1, 2, forced)).Plan.Record;
        Assert.True(await new RestoreLog(_site.Archive.Store).TryCreateAsync(dead, Token));
        await WritePointAsync();
        ClusterRestore first = await _site.PlanAsync("new", 1, 2, forced);
        ClusterRestore second = await _site.PlanAsync("new", 2, 2, forced);
        Assert.Equal(2, first.Plan.Point.Number);

        await WritePointAsync();
        await first.RunAsync(_ => { }, null, Token);

        // A write of the fenced cluster was still in flight.
        await WritePointAsync();
        await second.RunAsync(_ => { }, null, Token);
        Assert.Equal((3, 3), (first.Plan.Point.Number, second.Plan.Point.Number));
    }

    [Fact]
    public async Task A_dead_restore_of_an_older_point_is_not_joined_by_accident()
    {
        await WritePointAsync();
        await WritePointAsync();
        RestoreRecord dead = (await _site.PlanAsync("dead", 1, 1, new() { Point = 1 })).Plan.Record;
        Assert.True(await new RestoreLog(_site.Archive.Store).TryCreateAsync(dead, Token));

        ClusterRestore restore = await _site.PlanAsync("new", 1, 1, new());

        Assert.Equal(2, restore.Plan.Point.Number);
        Assert.Contains("A restore of point 1", (await RefusalAsync(restore)).Message);
    }

    [Fact]
    public async Task A_restore_that_an_earlier_release_began_is_not_continued()
    {
        await WritePointAsync();
        RestoreRecord begun = (await _site.PlanAsync("old", 1, 2, new() { Point = 1 })).Plan.Record with { Hosts = [] };
        Assert.True(await new RestoreLog(_site.Archive.Store).TryCreateAsync(begun, Token));

        ClusterRestore restore = await _site.PlanAsync("new", 2, 2, new() { Point = 1 });
        Assert.Contains("Finish it with that release", (await RefusalAsync(restore)).Message);

        ClusterRestore forced = await _site.PlanAsync("new", 2, 2, new() { Point = 1, Force = true });
        await forced.RunAsync(_ => { }, null, Token);
        Assert.Equal(begun.Generation + 1, forced.Plan.Record.Generation);
    }

    [Fact]
    public async Task Retention_is_extended_for_a_point_of_release_1_0_and_stays_so_after_the_raise()
    {
        await WritePointAsync(time: DateTimeOffset.UtcNow.AddDays(-8));

        RestorePlan plan = (await _site.PlanAsync("new", 1, 1, new())).Plan;

        ClusterImage raised = plan.Image.Apply([new FeatureLevelRaised(FeatureLevel.Floor)], plan.Image.Index + 1);
        var options = new LiveOptions(_site.OptionsOf("new", 1, 1, "bucket"));
        Assert.True(options.At(raised).Backup.RetentionExtension > TimeSpan.FromDays(8));
    }

    public void Dispose() => _site.Dispose();

    private static Task<BackupException> RefusalAsync(ClusterRestore restore) =>
        Assert.ThrowsAsync<BackupException>(() => restore.RunAsync(_ => { }, null, Token));

    private void DateClaim(int minutesAgo) => File.SetLastWriteTimeUtc(
        _site.PathOf(BackupSite.Bucket, OwnerObjects.KeyOf(1)), DateTime.UtcNow.AddMinutes(-minutesAgo));

    private async Task ClaimAsync(ClusterId cluster) =>
        (await StoreOwnership.TransferAsync(_site.Archive.Store, cluster, Token)).ThrowIfFailed();

    private async Task<ClusterId?> OwnerAsync() =>
        (await StoreOwnership.ReadAsync(_site.Archive.Store, Token)).OrThrow()?.Cluster;

    private Task WritePointAsync(ClusterId? cluster = null, DateTimeOffset time = default)
    {
        ClusterImage image = ClusterImage.Empty.Apply([new ClusterCreated(cluster ?? Old, 9)], 1);
        var partitions = ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty;
        return _site.Archive.WritePointAsync(
            new(++_points, time, image.ClusterId, ImageCodec.Encode(image), partitions), Token);
    }
}
