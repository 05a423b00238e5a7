using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using static Broker.Tiering.Tests.Manifests.Archive;

namespace Broker.Tiering.Tests.Manifests;

public sealed class ManifestTests
{
    private readonly Archive _archive = new();

    [Fact]
    public async Task The_manifest_stays_small_and_finds_every_offset_of_a_long_history()
    {
        var pages = new ManifestPages(_archive.Store);
        for (int i = 0; i < 3000; i++)
        {
            await _archive.AppendAsync(1, records: 2);
            Assert.InRange(_archive.Manifest.Entries.Length, 1, ManifestDraft.MaxObjects + ManifestDraft.PageEntries);
        }

        byte[] bytes = _archive.Manifest.ToBytes();
        RemoteManifest read = RemoteManifest.Read(bytes)!;
        Assert.Equal(bytes, read.ToBytes());
        Assert.Null(RemoteManifest.Read(bytes.AsSpan(..^1)));
        Assert.Equal(2, read.Entries[0].Level);
        Assert.Equal(5000 * RecordBytes, read.BytesBetween(new Offset(1000), read.End));
        for (long offset = 0; offset < 6000; offset += 7)
            Assert.Equal(offset / 2 * 2, (await pages.FindAsync(Id, read, new Offset(offset), Token))?.First.Value);
        Assert.Null(await pages.FindAsync(Id, read, read.End, Token));
    }

    [Fact]
    public async Task Epochs_are_kept_from_the_log_start_on()
    {
        foreach (int term in (int[])[2, 2, 5, 9])
            await _archive.AppendAsync(1, term: term);

        RemoteManifest manifest = _archive.Manifest;
        Assert.Equal((2, 5), (manifest.EpochOf(new Offset(19)).Value, manifest.EpochOf(new Offset(20)).Value));
        Assert.Equal(new EpochEnd(new Term(1), Offset.Zero), manifest.EndOfEpoch(new Term(1)));
        Assert.Equal(new EpochEnd(new Term(2), new Offset(20)), manifest.EndOfEpoch(new Term(4)));
        Assert.Null(manifest.EndOfEpoch(new Term(9)));
        Assert.Equal([5, 9], _archive.Draft(deletedBelow: 25).Manifest.Epochs.Select(epoch => epoch.Term.Value));
    }

    [Theory]
    [InlineData(0, -1, null, 0)]
    [InlineData(0, 9, null, 0)]
    [InlineData(0, 10, null, 10)]
    [InlineData(0, 455, null, 450)]
    [InlineData(0, 2000, null, 1000)]
    [InlineData(0, -1, 65_050L, 340)]
    [InlineData(335, -1, 65_000L, 350)]
    [InlineData(0, -1, -5L, 1000)]
    public async Task Retention_expires_whole_objects_also_inside_pages(
        long start, long olderThan, long? maxBytes, long expected)
    {
        await _archive.AppendAsync(100);
        Offset cut = Offset.Zero;
        await RemoteRetention.FindAsync(
            new ManifestPages(_archive.Store), Id, _archive.Manifest, new Offset(start), olderThan, maxBytes,
            next => cut = next, Token);
        Assert.Equal(expected, cut.Value);
    }

    [Fact]
    public async Task A_trickle_is_merged_without_rewriting_records_often()
    {
        long rewritten = 0;
        for (int i = 0; i < 500; i++)
        {
            await _archive.AppendAsync(1, records: 1);
            if (MergePolicy.Find(_archive.Manifest, TopicSettings.Default, 1 << 20) is not { } run)
                continue;

            rewritten += run.Sum(entry => entry.Bytes);
            await _archive.MergeAsync(run);
        }

        Assert.InRange(_archive.Manifest.Entries.Length, 1, 16);
        Assert.InRange(rewritten, 1, 8 * 500 * RecordBytes);
        Assert.Equal(500 * RecordBytes, _archive.Manifest.Entries.Sum(entry => entry.Bytes));
    }

    [Fact]
    public async Task Objects_are_not_merged_beyond_a_share_of_the_retention()
    {
        await _archive.AppendAsync(8);
        Assert.NotNull(MergePolicy.Find(_archive.Manifest, TopicSettings.Default, 8000));
        Assert.Null(MergePolicy.Find(_archive.Manifest, TopicSettings.Default, 7999));
        Assert.Null(MergePolicy.Find(_archive.Manifest, TopicSettings.Default with { RetentionMs = 500 }, 8000));
        Assert.Null(MergePolicy.Find(_archive.Manifest, TopicSettings.Default with { RetentionBytes = 60_000 }, 8000));
    }

    [Fact]
    public async Task A_lost_manifest_is_rebuilt_despite_orphans_and_a_corrupt_duplicate()
    {
        await _archive.AppendAsync(3);
        _archive.Upload(_archive.Draft(), records: 15);
        await _archive.AppendAsync(4);
        await _archive.MergeAsync([.. _archive.Manifest.Entries[..2]]);
        await _archive.MergeAsync([.. _archive.Manifest.Entries[2..4]]);
        _archive.Corrupt(_archive.Manifest.Entries[2], ^20);

        List<(RemoteEntry Entry, ObjectIndex Index)> found = await RecoverAsync(deletedBelow: 5, localStart: 55);
        Assert.Equal([0L, 20, 30, 40, 50], found.Select(each => each.Entry.First.Value));
        Assert.Equal(_archive.Manifest.Entries[0], found[0].Entry);
    }

    [Fact]
    public async Task A_rebuild_stops_at_a_missing_object_and_avoids_an_abandoned_history()
    {
        await _archive.AppendAsync(3);
        RemoteManifest restored = _archive.Manifest;
        await _archive.AppendAsync(1, records: 20);
        (_archive.Manifest, _archive.Cluster) = (restored, ClusterId.New(new Random(2)));
        await _archive.AppendAsync(2, term: 7);
        _archive.Bucket.Remove(RemoteKeys.Of(Id, restored.Entries[1]));

        List<(RemoteEntry Entry, ObjectIndex Index)> found = await RecoverAsync(deletedBelow: 0, localStart: 50);
        Assert.Equal(_archive.Manifest.Entries.Skip(2), found.Select(each => each.Entry));
    }

    [Fact]
    public async Task A_rebuild_refuses_an_object_that_overlaps_the_log_with_other_records()
    {
        await _archive.AppendAsync(2);
        await _archive.AppendAsync(1, term: 2);
        RemoteEntry[] sources = [.. _archive.Manifest.Entries];
        await _archive.MergeAsync(sources);
        foreach (RemoteEntry source in sources)
            _archive.Bucket.Remove(RemoteKeys.Of(Id, source));

        Assert.Equal(_archive.Manifest.Entries[0], Assert.Single(await RecoverAsync(0, 15, lastTerm: 2)).Entry);
        Assert.Empty(await RecoverAsync(0, 15, lastTerm: 1));
    }

    /// <param name="lastTerm">The local log has no entry of a later term.</param>
    private Task<List<(RemoteEntry Entry, ObjectIndex Index)>> RecoverAsync(
        long deletedBelow, long localStart, int lastTerm = int.MaxValue) => ManifestRecovery.FindAsync(
        _archive.Store, Id, new Offset(deletedBelow), new Offset(localStart), _archive.Manifest.End,
        index => index.LastTerm.Value <= lastTerm, Token);
}
