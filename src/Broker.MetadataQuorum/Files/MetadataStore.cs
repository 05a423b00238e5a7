using System.Buffers;
using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>Salvages and replaces the metadata log of a stopped broker.</summary>
internal sealed class MetadataStore(IFileSystem files, TimeProvider time) : IMetadataStore
{
    private const string VotersFile = "voters";

    public StoredMetadata Read(string directory)
    {
        string kept = Path.Combine(Path.GetDirectoryName(directory)!, "damaged");
        return (files.DirectoryExists(kept) ? files.ListDirectories(kept) : [])
            .Where(name => name.StartsWith(Path.GetFileName(directory) + "-", StringComparison.Ordinal))
            .Select(name => Path.Combine(kept, name))
            .Prepend(directory)
            .Where(files.DirectoryExists)
            .Select(Salvage)
            .MaxBy(metadata => metadata.Position) ?? StoredMetadata.None;
    }

    public int ReadLevel(string directory) => files.DirectoryExists(directory) ? Salvage(directory).Image.Level : 0;

    public void Replace(string directory, BrokerId self, Incarnation incarnation, StoredMetadata metadata)
    {
        if (files.DirectoryExists(directory))
            KeptDirectories.MoveDamaged(files, directory);

        bool votes = metadata.Voters.Contains(self);
        if (votes)
            Create(directory, metadata);

        // This also flushes the parent directory.
        new BootstrapFile(files, new QuorumOptions(directory, self, incarnation, metadata.Voters))
            .Write(new BootstrapRecord(votes ? VoterStage.Begun : VoterStage.Left, incarnation, []));
    }

    private void Create(string directory, StoredMetadata metadata)
    {
        (long term, long index) = metadata.Position;
        files.CreateDirectory(directory);
        new VoterStore(files, Path.Combine(directory, VotersFile)).Save(new VoterSet([.. metadata.Voters]), index);
        new SnapshotStore(files, directory).Save(new SnapshotEntry(index, term, ImageCodec.Encode(metadata.Image)));
        new LogFiles(files, directory, time).Create();
        WholeFile.Overwrite(files, Path.Combine(directory, LogBounds.FileName), new LogBounds(index, index).Encode());
        WholeFile.Overwrite(files, Path.Combine(directory, TermAndVote.FileName), new TermAndVote(term, null).Encode());
    }

    private StoredMetadata Salvage(string directory)
    {
        var feed = new ImageFeed(keptBytes: 0);
        SnapshotEntry? snapshot = ReadSnapshot(directory);
        if (snapshot is not null)
            feed.Load(ImageCodec.Decode(new ReadOnlySequence<byte>(snapshot.Image)));

        var entries = new StoredEntries(files, directory);
        long term = snapshot?.Term ?? 0;
        (long committed, long last) = ReadBounds(directory);
        committed = Math.Max(committed, feed.Image.Index);
        List<(long, ulong)> tail = [];
        for (long index = (snapshot?.Index ?? 0) + 1; index <= last; index++)
        {
            // A lower term marks the remains of a truncated tail.
            if (entries.Read(index) is not { } entry || entry.Term < term)
                break;

            term = entry.Term;
            if (entry.IsConfiguration || entry.Payload.Length == 0)
                continue;

            feed.Apply(RecordCodec.Decode(new ReadOnlySequence<byte>(entry.Payload)), entry.Payload, index);
            if (index > committed)
                tail.Add((index, ImageHash.Of(feed.Image)));
        }

        return feed.Image.ClusterId.IsEmpty
            ? StoredMetadata.None
            : new StoredMetadata(feed.Image, term, ReadVoters(directory))
            {
                // A corrupt entry ends the log before its commit index.
                CommitIndex = Math.Min(committed, feed.Image.Index),
                Tail = [.. tail],
            };
    }

    private LogBounds ReadBounds(string directory)
    {
        long? stored = LogBounds.Decode(WholeFile.Read(files, Path.Combine(directory, LogBounds.FileName)))?.Last;
        Promises? promised = Promises.Decode(WholeFile.Read(files, Path.Combine(directory, Promises.FileName)));
        return new LogBounds(
            promised?.CommitIndex ?? 0, Math.Max(stored ?? long.MaxValue, promised?.LastIndex ?? 0));
    }

    private SnapshotEntry? ReadSnapshot(string directory)
    {
        try
        {
            return new SnapshotStore(files, directory).ReadNewest();
        }
        catch (MetadataLogDamagedException)
        {
            // The entries may still reach back to the start.
            return null;
        }
    }

    private ImmutableArray<BrokerId> ReadVoters(string directory)
    {
        try
        {
            return [.. new VoterStore(files, Path.Combine(directory, VotersFile)).Load().Voters];
        }
        catch (MetadataLogDamagedException)
        {
            return [];
        }
    }
}
