using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Manifests;

/// <summary>
/// The next version of a manifest. Everything that is uploaded for it has that version in its key, so it is garbage if
/// the committed version does not list it. One caller at a time.
/// </summary>
internal sealed class ManifestDraft
{
    public const int PageEntries = 32;

    /// <summary>More than a page's worth, so that the latest objects stay where they can be merged.</summary>
    public const int MaxObjects = 48;

    public const int MaxEpochs = 1024;

    private readonly Random _random;

    /// <param name="deletedBelow">Entries that end at or below it are dropped.</param>
    public ManifestDraft(RemoteManifest basis, ClusterId cluster, Offset deletedBelow, Random random)
    {
        _random = random;
        Offset start = Offset.Max(basis.Start, deletedBelow);
        int endedEpochs = Math.Max(0, basis.Epochs.Count(epoch => epoch.First <= start) - 1);
        Manifest = basis with
        {
            Version = basis.Version + 1,
            Cluster = cluster,
            Lineage = basis.Cluster == cluster ? basis.Lineage : (ulong)random.NextInt64(),
            Start = start,
            End = Offset.Max(basis.End, start),
            Entries = basis.Entries.RemoveAll(entry => entry.Next <= start),
            Epochs = basis.Epochs[endedEpochs..],
        };
    }

    public RemoteManifest Manifest { get; private set; }

    /// <summary>Gives an object or page its unique key.</summary>
    public RemoteEntry Name(RemoteEntry entry) =>
        entry with { Lineage = Manifest.Lineage, Version = Manifest.Version, Nonce = (uint)_random.Next() };

    public void Append(RemoteEntry entry, ObjectIndex index)
    {
        if (entry.First != Manifest.End && !(Manifest.Entries.IsEmpty && entry.First < Manifest.End))
            throw new InvalidOperationException($"An object at {entry.First} does not follow offset {Manifest.End}.");

        Term last = Manifest.Epochs.IsEmpty ? new Term(-1) : Manifest.Epochs[^1].Term;
        Manifest = Manifest with
        {
            End = entry.Next,
            LastIndex = index.LastIndex,
            LastTerm = index.LastTerm,
            Entries = Manifest.Entries.Add(entry),
            Epochs = [.. Manifest.Epochs.Concat(index.Epochs.Where(epoch => epoch.Term > last)).TakeLast(MaxEpochs)],
        };
    }

    /// <summary>Replaces the entries within its range.</summary>
    public void Replace(RemoteEntry joined) => Manifest = Manifest with
    {
        Entries =
        [
            .. Manifest.Entries.Where(entry => entry.Next <= joined.First), joined,
            .. Manifest.Entries.Where(entry => entry.First >= joined.Next),
        ],
    };

    /// <param name="entries">They hold the same records as the present ones.</param>
    public void ReplaceAll(ImmutableArray<RemoteEntry> entries) => Manifest = Manifest with { Entries = entries };

    /// <summary>Extends a manifest that was rebuilt without its oldest records.</summary>
    public void Prepend(RemoteEntry page, IEnumerable<RemoteEpoch> epochs) => Manifest = Manifest with
    {
        Start = page.First,
        Floor = page.First,
        Entries = Manifest.Entries.Insert(0, page),
        Epochs = [.. epochs.Concat(Manifest.Epochs).DistinctBy(epoch => epoch.Term).TakeLast(MaxEpochs)],
    };

    /// <summary>Moves the oldest entries of each full level into a page.</summary>
    public async Task SpillAsync(Func<RemoteEntry, ReadOnlyMemory<byte>, Task> upload)
    {
        while (Manifest.Entries.GroupBy(entry => entry.Level)
            .FirstOrDefault(level => level.Count() >= (level.Key == 0 ? MaxObjects : PageEntries)) is { } full)
        {
            Replace(await PageAsync([.. full.Take(PageEntries)], full.Key + 1, upload));
        }
    }

    /// <summary>Uploads a page of consecutive entries. The manifest does not list it yet.</summary>
    public async Task<RemoteEntry> PageAsync(
        ImmutableArray<RemoteEntry> entries, int level, Func<RemoteEntry, ReadOnlyMemory<byte>, Task> upload)
    {
        byte[] bytes = ObjectTrailer.Seal(into => RemoteEntry.WriteAll(into, entries), out uint checksum);
        RemoteEntry page = Name(new RemoteEntry
        {
            First = entries[0].First,
            Next = entries[^1].Next,
            MaxTimestamp = entries.Max(entry => entry.MaxTimestamp),
            RetainedSince = entries.Max(entry => entry.RetainedSince),
            Bytes = entries.Sum(entry => entry.Bytes),
            Length = bytes.Length,
            Checksum = checksum,
            Level = (byte)level,
        });
        await upload(page, bytes);
        return page;
    }
}
