using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;
using Broker.Tiering.Tests.Manifests;
using Broker.Tiering.Uploads;
using static Broker.Tiering.Tests.Manifests.Archive;

namespace Broker.Tiering.Tests.Uploads;

public sealed class UploadCheckTests
{
    private readonly Archive _archive = new();
    private StoreResult _ownership = StoreResult.Ok;

    [Theory]
    [InlineData(5, 0, "missing")]
    [InlineData(5, 0, "truncated")]
    [InlineData(69, 0, "missing")]
    [InlineData(0, 1, "missing")]
    [InlineData(0, 1, "flipped")]
    public async Task A_lost_object_or_page_ends_the_confirmed_range_until_it_is_uploaded_again(
        int position, int level, string fault)
    {
        await _archive.AppendAsync(70);
        RemoteEntry lost = (await _archive.LiveAsync()).Where(entry => entry.Level == level).ElementAt(position);
        string key = RemoteKeys.Of(Id, lost);
        if (fault == "missing")
            _archive.Bucket.Remove(key);
        else if (fault == "truncated")
            _archive.Bucket.Set(key, _archive.Bucket.Find(key)![..^1]);
        else
            _archive.Corrupt(lost, 30);

        (Offset confirmed, MissingRange? missing) = await CheckAsync(0);
        Assert.Equal((lost.First, new MissingRange(lost.First, lost.Next, lost)), (confirmed, missing));

        Assert.True(await ReuploadAsync(missing!));
        Assert.False(await ReuploadAsync(missing!));
        await AssertCompleteAsync(0, 700);
    }

    [Fact]
    public async Task A_replica_keeps_the_records_that_a_rebuilt_manifest_lacks_and_can_add_them()
    {
        var start = new Offset(300);
        _archive.Manifest = new RemoteManifest { Start = start, End = start, Floor = start };
        await _archive.AppendAsync(50, term: 2);
        Assert.Null((await CheckAsync(300)).Missing);

        (Offset confirmed, MissingRange? missing) = await CheckAsync(100);
        Assert.Equal((100, new MissingRange(new Offset(100), start, null)), (confirmed.Value, missing));

        Assert.True(await ReuploadAsync(missing!));
        Assert.False(await ReuploadAsync(missing!));
        await AssertCompleteAsync(100, 800);
        Assert.Equal((100, 100), (_archive.Manifest.Start.Value, _archive.Manifest.Floor.Value));
        Assert.Equal([(1, 100), (2, 300)], _archive.Manifest.Epochs.Select(e => (e.Term.Value, (int)e.First.Value)));
    }

    [Fact]
    public async Task Deleted_records_are_not_uploaded_again()
    {
        await _archive.AppendAsync(50);
        _archive.Bucket.Remove(RemoteKeys.Of(Id, _archive.Manifest.Entries[0]));

        Assert.True(await ReuploadAsync((await CheckAsync(105)).Missing!, deletedBelow: 105));
        await AssertCompleteAsync(105, 500);
    }

    [Fact]
    public async Task A_check_stops_early_only_where_that_frees_a_segment()
    {
        await _archive.AppendAsync(200);

        Assert.InRange((await CheckAsync(0, usefulFrom: 0)).Confirmed.Value, 600, 700);
        Assert.InRange((await CheckAsync(0, usefulFrom: 1000)).Confirmed.Value, 1000, 1100);
    }

    [Fact]
    public async Task Nothing_is_confirmed_in_the_store_of_another_cluster()
    {
        await _archive.AppendAsync(2);
        _ownership = new StoreResult(StoreStatus.NotOwner, "claimed");

        await Assert.ThrowsAsync<StoreException>(() => CheckAsync(0));
    }

    private Task<(Offset Confirmed, MissingRange? Missing)> CheckAsync(long from, long usefulFrom = long.MaxValue) =>
        new UploadCheck(_archive.Store, new ManifestPages(_archive.Store), _ => Task.FromResult(_ownership)).RunAsync(
            Id, _archive.Manifest, new Offset(from), _archive.Manifest.End, at => at.Value >= usefulFrom, Token);

    /// <summary>The new objects have other boundaries than the lost ones.</summary>
    private async Task<bool> ReuploadAsync(MissingRange missing, long deletedBelow = 0)
    {
        ManifestDraft draft = _archive.Draft(deletedBelow);
        var reupload = new Reupload(
            Id, draft, new ObjectUploader(_archive.Store, 1, () => long.MaxValue, TimeProvider.System),
            new ManifestPages(_archive.Store),
            (from, below) => Task.FromResult<SealedObject?>(Build(from, (int)Math.Min(7, below - from))));
        bool isChanged = await reupload.RunAsync(missing, new Offset(deletedBelow), Token);
        _archive.Manifest = draft.Manifest;
        return isChanged;
    }

    private async Task AssertCompleteAsync(long start, long end)
    {
        await _archive.SweepAsync();
        await _archive.AssertOnlyLiveAsync();
        Assert.Equal((new Offset(end), null), await CheckAsync(start));
        foreach (RemoteEntry entry in (await _archive.LiveAsync()).Where(entry => !entry.IsPage))
        {
            Assert.Equal(start, entry.First.Value);
            await RemoteObjects.VerifyAsync(_archive.Store, Id, entry, Token);
            start = entry.Next.Value;
        }

        Assert.Equal(end, start);
    }
}
