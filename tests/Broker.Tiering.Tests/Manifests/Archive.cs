using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;
using Broker.Tiering.Uploads;

namespace Broker.Tiering.Tests.Manifests;

/// <summary>A partition's objects in memory. Each offset has 100 bytes, and its own number as the timestamp.</summary>
internal sealed class Archive
{
    public const int RecordBytes = 100;

    public static readonly PartitionId Id = new(new TopicId(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)), 0);

    private readonly Random _random = new(1);
    private readonly Clock _clock = new();

    public Archive()
    {
        Bucket = new MemoryBucket(_clock);
        Store = new MemoryStore(Bucket);
        Cluster = ClusterId.New(_random);
    }

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public MemoryBucket Bucket { get; }

    public IObjectStore Store { get; }

    public ClusterId Cluster { get; set; }

    public RemoteManifest Manifest { get; set; } = new();

    public ManifestDraft Draft(long deletedBelow = 0) => new(Manifest, Cluster, new Offset(deletedBelow), _random);

    /// <summary>Commits objects one by one.</summary>
    public async Task AppendAsync(int objects, int records = 10, int term = 1, params AbortedTransaction[] aborted)
    {
        for (int i = 0; i < objects; i++)
        {
            ManifestDraft draft = Draft();
            Upload(draft, records, term, aborted);
            await draft.SpillAsync((page, bytes) => Store.PutAsync(RemoteKeys.Of(Id, page), bytes, Token));
            Manifest = draft.Manifest;
        }
    }

    public static SealedObject Build(Offset first, int records, int term = 1, params AbortedTransaction[] aborted)
    {
        using var writer = new ObjectWriter(RecordBytes, objectBytes: 8192);
        writer.BeginEpoch(new RemoteEpoch(new Term(term), first));
        for (Offset at = first; at < first + records; at += 1)
            writer.Append(Enumerable.Repeat((byte)at.Value, RecordBytes).ToArray(), at, at.Value);
        return writer.Finish(new ObjectIndex
        {
            Partition = Id,
            First = first,
            Next = first + records,
            LastIndex = new LogIndex(first.Value + records),
            LastTerm = new Term(term),
            RetainedSince = first.Value + records - 1,
            Aborted = [.. aborted],
        });
    }

    /// <summary>Returns the object's key.</summary>
    public string Upload(ManifestDraft draft, int records = 10, int term = 1, params AbortedTransaction[] aborted)
    {
        SealedObject built = Build(draft.Manifest.End, records, term, aborted);
        RemoteEntry entry = Put(draft, built);
        draft.Append(entry, built.Index);
        return RemoteKeys.Of(Id, entry);
    }

    public async Task MergeAsync(params RemoteEntry[] sources)
    {
        ManifestDraft draft = Draft();
        draft.Replace(Put(draft, await RemoteObjects.MergeAsync(Store, Id, sources, 8192, Token)));
        Manifest = draft.Manifest;
    }

    /// <summary>Finds the garbage, and deletes it without a grace period.</summary>
    public async Task SweepAsync(RemoteManifest? manifest = null)
    {
        var collector = new GarbageCollector(Store, new ManifestPages(Store));
        (_, Garbage? found) = await collector.SweepAsync(Id, manifest ?? Manifest, null, Token);
        Assert.Null((await collector.SweepAsync(Id, manifest ?? Manifest, found, Token)).Found);
    }

    /// <summary>The objects and pages from the manifest's start on.</summary>
    public async Task<List<RemoteEntry>> LiveAsync() => await new ManifestPages(Store)
        .WalkAsync(Id, Manifest.Entries, entry => entry.Next > Manifest.Start, Token).ToListAsync(Token);

    public async Task AssertOnlyLiveAsync(params string[] others) => Assert.Equal(
        (await LiveAsync()).Select(entry => RemoteKeys.Of(Id, entry)).Concat(others).Order(StringComparer.Ordinal),
        Bucket.Keys.Order(StringComparer.Ordinal));

    public void Corrupt(RemoteEntry entry, Index position)
    {
        byte[] bytes = [.. Bucket.Find(RemoteKeys.Of(Id, entry))!];
        bytes[position] ^= 1;
        Bucket.Set(RemoteKeys.Of(Id, entry), bytes);
    }

    private RemoteEntry Put(ManifestDraft draft, SealedObject built)
    {
        RemoteEntry entry = draft.Name(built.Entry);
        Bucket.Set(RemoteKeys.Of(Id, entry), built.Bytes.ToArray());
        built.Buffer.Release();
        return entry;
    }

    /// <summary>Advances at each reading, so that objects have distinct times.</summary>
    private sealed class Clock : TimeProvider
    {
        private long _seconds;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeSeconds(++_seconds);
    }
}
