using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Tests.Manifests;
using Broker.Tiering.Uploads;
using static Broker.Tiering.Tests.Manifests.Archive;

namespace Broker.Tiering.Tests.Uploads;

public sealed class GarbageCollectorTests
{
    private readonly Archive _archive = new();

    [Fact]
    public async Task Orphans_and_merged_and_expired_objects_are_deleted_but_no_upload_in_flight()
    {
        for (int i = 0; i < 12; i++)
        {
            _archive.Upload(_archive.Draft(), records: 3);
            await _archive.AppendAsync(100, records: 1);
        }

        await _archive.MergeAsync([.. _archive.Manifest.Entries[^4..]]);
        _archive.Manifest = _archive.Draft(deletedBelow: 75).Manifest;
        string inFlight = _archive.Upload(_archive.Draft());
        string unknown = RemoteKeys.PrefixOf(Id) + "notes.txt";
        _archive.Bucket.Set(unknown, [1]);

        await _archive.SweepAsync();
        await _archive.AssertOnlyLiveAsync(inFlight, unknown);
        Assert.Equal(1125 * RecordBytes, (await _archive.LiveAsync()).Where(each => !each.IsPage).Sum(e => e.Bytes));
    }

    [Fact]
    public async Task A_store_that_lists_in_no_order_keeps_no_garbage_and_loses_nothing()
    {
        _archive.Bucket.IsUnordered = true;
        await _archive.AppendAsync(1);
        for (int i = 0; i < 12; i++)
        {
            _archive.Upload(_archive.Draft(), records: 3);
            await _archive.AppendAsync(100, records: 1);
        }

        await _archive.SweepAsync();
        await _archive.AssertOnlyLiveAsync();
    }

    [Fact]
    public async Task A_deposed_leader_deletes_nothing_that_a_later_manifest_lists()
    {
        await _archive.AppendAsync(2);
        RemoteManifest stale = _archive.Manifest;
        await _archive.MergeAsync([.. stale.Entries]);
        await _archive.AppendAsync(60);

        await _archive.SweepAsync(stale);
        await _archive.AssertOnlyLiveAsync([.. stale.Entries.Select(entry => RemoteKeys.Of(Id, entry))]);
    }

    [Fact]
    public async Task What_a_recovery_gave_up_stays_until_retention_passes_it()
    {
        await _archive.AppendAsync(2);
        string lost = _archive.Upload(_archive.Draft());
        _archive.Cluster = ClusterId.New(new Random(2));
        await _archive.AppendAsync(5);

        await _archive.SweepAsync();
        await _archive.AssertOnlyLiveAsync(lost);

        _archive.Manifest = _archive.Draft(deletedBelow: 30).Manifest;
        await _archive.SweepAsync();
        await _archive.AssertOnlyLiveAsync();
    }

    [Fact]
    public async Task A_leader_that_could_not_rebuild_its_manifest_never_deletes_the_archive()
    {
        await _archive.AppendAsync(3);
        string[] archived = [.. _archive.Bucket.Keys];
        var local = new Offset(30);
        _archive.Manifest = new RemoteManifest { Start = local, End = local, Floor = local };
        await _archive.AppendAsync(3);
        _archive.Manifest = _archive.Draft(deletedBelow: 50).Manifest;

        await _archive.SweepAsync();
        await _archive.AssertOnlyLiveAsync(archived);
    }

    [Fact]
    public async Task Nothing_is_deleted_if_a_page_cannot_be_read()
    {
        await _archive.AppendAsync(50);
        _archive.Corrupt(_archive.Manifest.Entries[0], 30);

        await Assert.ThrowsAsync<CorruptObjectException>(() => _archive.SweepAsync());
        Assert.Equal(51, _archive.Bucket.Keys.Count);
    }

    [Fact]
    public async Task Only_topics_that_are_known_to_be_deleted_are_removed()
    {
        await _archive.AppendAsync(3);
        _archive.Bucket.Set(RemoteKeys.MarkerOf(Id.Topic), [1]);
        var collector = new GarbageCollector(_archive.Store, new ManifestPages(_archive.Store));
        _archive.Bucket.Set(RemoteKeys.CleanupOf(Id), [1]);

        Garbage? found = await collector.SweepTopicsAsync(topic => topic == Id.Topic, null, Token);
        Assert.Null(await collector.SweepTopicsAsync(topic => topic != Id.Topic, found, Token));
        Assert.Equal(5, _archive.Bucket.Keys.Count);
        Assert.Null(await collector.SweepTopicsAsync(topic => topic == Id.Topic, found, Token));
        Assert.Empty(_archive.Bucket.Keys);
    }

    [Fact]
    public void Garbage_waits_for_the_delay()
    {
        var time = new ManualTime { Ms = 1000 };
        var grace = new GracePeriod(TimeSpan.FromMilliseconds(500), time);
        Func<bool> isOver = grace.Begin();
        time.Ms = 1499;
        Assert.False(isOver());
        time.Ms = 1500;
        Assert.True(isOver());
    }

    private sealed class ManualTime : TimeProvider
    {
        public long Ms { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Ms;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Ms);
    }
}
