using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Restoring;
using Broker.Tiering.Tests.Stores;
using Broker.Tiering.Uploads;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Tiering.Tests.Retaining;

public sealed class BackupSweepTests
{
    private static readonly ClusterImage Image = ClaimingCluster.NewImage(FeatureLevel.Newest);

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryBucket _bucket;
    private readonly BackupArchive _archive;
    private PointRetention _retention = new(2);

    public BackupSweepTests() => _archive = new BackupArchive(new MemoryStore(_bucket = new(_time)));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_last_complete_point_stays_as_long_as_a_retained_point_carries_a_partition()
    {
        await WriteAsync(1, lastComplete: null);
        await WriteAsync(2, lastComplete: null);
        for (int number = 3; number <= 6; number++)
            await WriteAsync(number, lastComplete: 2);
        AssertHolds(2, 5, 6);

        await WriteAsync(7, lastComplete: null);
        AssertHolds(2, 6, 7);

        await WriteAsync(8, lastComplete: null);
        AssertHolds(7, 8);
    }

    [Fact]
    public async Task A_store_that_lists_in_no_order_has_the_same_latest_point_and_keeps_no_garbage()
    {
        _bucket.IsUnordered = true;
        for (int i = 0; i < 2 * ObjectPage.MaxObjects; i++)
            await _archive.WriteAsync(i % 2 == 0 ? 1 : 100, Guid.NewGuid(), new byte[1], Token);
        for (int number = 1; number <= 12; number++)
        {
            await WriteAsync(number, lastComplete: null);
            Assert.Equal(number, await _archive.LatestNumberAsync(Token));
        }

        Assert.Equal([11, 12, 100], _bucket.Keys.Select(BackupObject.PointOf).OfType<long>().Distinct());
    }

    [Fact]
    public async Task Points_thin_out_with_age_and_the_bucket_holds_exactly_their_objects()
    {
        (_retention, var random) = (new(2, Hours: 3, Days: 2), new Random(1));
        List<BackupObject> shared = [];
        for (int number = 1; number <= 4 * 48; number++, _time.Advance(TimeSpan.FromMinutes(30)))
        {
            shared.RemoveAll(_ => random.Next(20) == 0);
            shared.Add(await _archive.WriteAsync(number, Guid.NewGuid(), new byte[1], Token));
            await WriteAsync(number, null, [.. shared]);
            if (number == 10)
                await new PointPins(_archive).PinAsync(await _archive.ReadPointAsync(10, Token), Token);
        }

        await AssertOnlyAsync(10, 49, 97, 145, 185, 187, 189, 191, 192);
        BackupPoint oldest = await _archive.ReadPointAsync(189, Token);
        await BackupErasure.RunAsync(
            _archive, oldest, (await BackupErasure.PlanAsync(_archive, oldest, Token)).Deleted, Token);
        await AssertOnlyAsync(10, 189, 191, 192);

        async Task AssertOnlyAsync(params long[] numbers)
        {
            Assert.Equal(numbers, (await _archive.ListPointsAsync(Token)).Select(each => each.Number));
            Assert.Empty(await VanishedAsync());
            BackupPoint[] points = await Task.WhenAll(numbers.Select(each => _archive.ReadPointAsync(each, Token)));
            Assert.Equal(
                points.SelectMany(point => point.Objects).Select(each => each.Key).ToHashSet(),
                _bucket.Keys.Where(key => BackupObject.PointOf(key) is not null).ToHashSet());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pin_that_races_with_a_sweep_either_fails_or_keeps_the_whole_point(bool isRestore)
    {
        HashSet<bool> outcomes = [];
        for (int request = 1; request <= 14; request++)
        {
            await WriteAsync(2 * request, null);
            BackupPoint point = await _archive.ReadPointAsync(null, Token);
            await WriteAsync(point.Number + 1, null);
            Exception? refusal = null;
            var store = new InterruptedStore(_archive.Store, request, async () =>
                refusal = await Record.ExceptionAsync(() => isRestore
                    ? new PointPins(_archive).HoldAsync(point, new(Guid.NewGuid()), Token)
                    : new PointPins(_archive).PinAsync(point, Token)));

            await BackupSweep.RunAsync(new(store), await _archive.ReadPointAsync(null, Token), new(1), Token);
            outcomes.Add(refusal is null);
            Assert.Equal(refusal is null, _bucket.Find(BackupArchive.KeyOf(point.Number)) is not null);
            Assert.Equal(refusal is null, _bucket.Find(point.Objects.Single().Key) is not null);
        }

        Assert.Equal(2, outcomes.Count);
    }

    [Fact]
    public void An_upgraded_cluster_keeps_history_by_default_too()
    {
        ClusterImage upgraded = ClaimingCluster.NewImage(9) with { Level = FeatureLevel.Newest };
        Assert.Equal(new(120, 24, 7), Of(new()));
        Assert.Equal(new(5), Of(new() { RetainedPoints = 5 }));
        Assert.Equal(new(120, 24, 3), Of(new() { RetainedDays = 3 }));

        PointRetention Of(BackupOptions options) => PointRetention.Of(options, upgraded) with { InUse = [] };
    }

    [Theory]
    [InlineData(null, 1 << 20, true)]
    [InlineData("-1", 1 << 20, true)]
    [InlineData("10", 10, true)]
    [InlineData("0", 0, false)]
    public void A_cluster_downloads_its_backup_and_limits_small_uploads_by_default(string? set, long rate, bool limits)
    {
        using var site = new Backups.BackupSite();
        site.Settings.Clear();
        if (set is not null)
        {
            site.Settings["backup.verify.bytes.per.second"] = set;
            site.Settings["remote.log.small.uploads.per.minute"] = set;
        }

        BrokerOptions options = site.OptionsOf("unused", 1, 1, "bucket");
        var quiet = new QuietPartitions(options.RemoteLog, hasBackups: true, _time);
        quiet.Update(DiskPressure.None);
        Assert.Equal((rate, limits), (options.Backup.VerifyBytesPerSecond, quiet.MustWait(1)));
    }

    [Fact]
    public async Task A_restore_that_no_point_knows_yet_keeps_its_point_for_an_hour()
    {
        await WriteAsync(1, null);
        await new PointPins(_archive).HoldAsync(await _archive.ReadPointAsync(1, Token), new(Guid.NewGuid()), Token);
        await WriteAsync(2, null);
        await WriteAsync(3, null);
        var plan = await BackupErasure.PlanAsync(_archive, await _archive.ReadPointAsync(3, Token), Token);
        Assert.Equal([1], plan.Pinned);

        _time.Advance(TimeSpan.FromHours(1));
        await WriteAsync(4, null);
        AssertHolds(3, 4);
    }

    [Fact]
    public async Task Superseded_points_stay_for_a_week_and_do_not_count_against_the_limit_of_pins()
    {
        const int Last = PointPins.MaxPins + 2;
        (_retention, var pins, var superseded) = (new(Last), new PointPins(_archive), new SupersededPoints(_archive));
        for (int number = 1; number <= Last; number++)
            await WriteAsync(number, null);
        await superseded.PinAsync(await superseded.PlanAsync(1, Token), Token);
        await pins.PinAsync(await _archive.ReadPointAsync(3, Token), Token);
        await pins.UnpinAsync(4, Token);

        _retention = new(1);
        _time.Advance(SupersededPoints.Lifetime);
        await WriteAsync(Last + 1, null);
        Assert.Equal([2, 3, .. Enumerable.Range(5, Last - 3)], await NumbersAsync());

        _time.Advance(TimeSpan.FromSeconds(1));
        await WriteAsync(Last + 2, null);
        Assert.Equal([3, Last + 2], await NumbersAsync());
        Assert.Equal([3], await pins.ListAsync(Token));

        async Task<IEnumerable<int>> NumbersAsync() =>
            (await _archive.ListPointsAsync(Token)).Select(each => (int)each.Number);
    }

    [Fact]
    public async Task A_vanished_point_is_found_until_it_would_have_expired()
    {
        _retention = new(2, Hours: 1);
        for (int number = 1; number <= 5; number++)
            await WriteAsync(number, null);
        _bucket.Remove(BackupArchive.KeyOf(1));
        _bucket.Remove(BackupArchive.KeyOf(4));
        Assert.Equal([1, 4], await VanishedAsync());
        await WriteAsync(6, null);
        Assert.Equal([1], await VanishedAsync());

        _time.Advance(TimeSpan.FromHours(2));
        await WriteAsync(7, null);
        Assert.Empty(await VanishedAsync());
        await _archive.WritePointAsync(await _archive.ReadPointAsync(7, Token) with { Number = 9 }, Token);
        Assert.Equal([8], await VanishedAsync());
    }

    private async Task<IEnumerable<long>> VanishedAsync() =>
        (await new ExpectedPoints(_archive).FindVanishedAsync(await _archive.ListPointsAsync(Token), Token))
            .Select(each => each.Number);

    private void AssertHolds(params long[] points) => Assert.Equal(
        points.Select(each => new BackupObject(each, Guid.Empty, 0, 0).Key).Concat(points.Select(BackupArchive.KeyOf)),
        _bucket.Keys.Except([ExpectedPoints.Key]));

    // Each point has one object of its own.
    private async Task WriteAsync(long number, long? lastComplete, params BackupObject[] shared)
    {
        var partition = new PartitionBackup
        {
            Id = default,
            First = new(1),
            Last = new(0),
            LastTerm = Term.Zero,
            EndOffset = Offset.Zero,
            Segments = [new SegmentCopy(default, [.. shared])],
            SnapshotObject = await _archive.WriteAsync(number, Guid.Empty, new byte[1], Token),
        };
        var partitions = ImmutableSortedDictionary<PartitionId, PartitionBackup>.Empty.Add(partition.Id, partition);
        var point = new BackupPoint(number, default, default, ImageCodec.Encode(Image), partitions)
        {
            LastComplete = lastComplete,
        };
        await _archive.WritePointAsync(point, Token);
        await BackupSweep.RunAsync(_archive, point, _retention, Token);
    }
}
