using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Uploads;

/// <summary>Uploads missing records again from a leader's log, and puts their new objects into a draft.</summary>
/// <param name="build">Builds the next object of a range; null if the log lacks its records.</param>
internal sealed class Reupload(
    PartitionId id, ManifestDraft draft, ObjectUploader uploader, ManifestPages pages,
    Func<Offset, Offset, Task<SealedObject?>> build)
{
    private readonly List<RemoteEpoch> _epochs = [];

    /// <summary>Returns false if the draft no longer lacks the records.</summary>
    /// <param name="deletedBelow">The records below it are not needed.</param>
    public async Task<bool> RunAsync(MissingRange missing, Offset deletedBelow, CancellationToken cancellation)
    {
        Offset from = Offset.Max(missing.First, deletedBelow);
        ImmutableArray<RemoteEntry> entries = draft.Manifest.Entries;
        if (from >= missing.Next || entries.IsEmpty)
            return false;

        if (missing.Entry is { } lost)
        {
            if (await ReplaceAsync(entries, lost, from, cancellation) is not { } replaced)
                return false;
            draft.ReplaceAll(replaced);
            return true;
        }

        if (entries[0].First != missing.Next)
            return false;

        // In a page, because levels never rise along a manifest.
        ImmutableArray<RemoteEntry> objects = await UploadAsync(from, missing.Next, cancellation);
        draft.Prepend(await PageAsync(objects, Math.Max(1, (int)entries[0].Level), cancellation), _epochs);
        return true;
    }

    /// <summary>Each page on the path to the lost entry is written again. Null if no path leads to it.</summary>
    private async Task<ImmutableArray<RemoteEntry>?> ReplaceAsync(
        ImmutableArray<RemoteEntry> entries, RemoteEntry lost, Offset from, CancellationToken cancellation)
    {
        RemoteEntry? old = entries.FirstOrDefault(each => each.First <= lost.First && lost.Next <= each.Next);
        ImmutableArray<RemoteEntry>? contents =
            old == lost ? await UploadAsync(from, lost.Next, cancellation)
            : old is { IsPage: true }
                ? await ReplaceAsync(await pages.ReadAsync(id, old, cancellation), lost, from, cancellation)
                : null;
        if (old is null || contents is not { } replacement)
            return null;

        if (old.IsPage)
            replacement = [await PageAsync(replacement, old.Level, cancellation)];
        int at = entries.IndexOf(old);
        return entries.RemoveAt(at).InsertRange(at, replacement);
    }

    private async Task<ImmutableArray<RemoteEntry>> UploadAsync(
        Offset from, Offset below, CancellationToken cancellation)
    {
        List<RemoteEntry> objects = [];
        while (from < below)
        {
            if (await uploader.StartAsync(draft, () => build(from, below), cancellation) is not { } started)
                throw new IOException($"The records from offset {from} on could not be read.");

            await started.Upload;
            objects.Add(started.Entry);
            _epochs.AddRange(started.Index.Epochs);
            from = started.Entry.Next;
        }

        return from == below ? [.. objects] : throw new IOException($"No batch ends at offset {below}.");
    }

    private Task<RemoteEntry> PageAsync(
        ImmutableArray<RemoteEntry> entries, int level, CancellationToken cancellation) =>
        draft.PageAsync(entries, level, (page, bytes) => uploader.PutAsync(id, page, bytes, cancellation));
}
