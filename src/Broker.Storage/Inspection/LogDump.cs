namespace Broker.Storage.Inspection;

/// <summary>Lists the entries of replicas offline. Changes nothing.</summary>
internal static class LogDump
{
    /// <summary>
    /// The entries of all replicas under a data, topic or partition directory, replica by replica. Each replica's
    /// problems follow its entries.
    /// </summary>
    public static IEnumerable<(string Partition, DumpedEntry? Entry, LogProblem? Problem)> Read(
        IFileSystem files, string path)
    {
        foreach (ReplicaDirectory replica in ReplicaDirectory.Find(files, path))
        {
            using var walk = new LogWalk(files, replica);
            while (walk.TryStep())
                yield return (replica.Partition, Show(walk), null);
            foreach (LogProblem problem in walk.Problems)
                yield return (replica.Partition, null, problem);
        }
    }

    private static DumpedEntry Show(LogWalk walk) => new()
    {
        Index = walk.Entry.Index.Value,
        Term = walk.Entry.Term.Value,
        Kind = walk.Entry.Kind.ToString(),
        Offset = walk.Entry.Offset.Value,
        Span = walk.Entry.OffsetSpan,
        MaxTimestamp = walk.Entry.MaxTimestamp,
        Bytes = walk.Entry.Length,
        WriterFlushed = walk.Entry.Mark.Flushed.Value,
        File = walk.File,
        Position = walk.Position,
        Detail = walk.Entry.Kind == EntryKind.RemoteManifest && ManifestHeader.Read(walk.Entry.Payload.Span) is { } one
            ? FormattableString.Invariant($"version {one.Version}, remote offsets [{one.Start}, {one.End})")
            : null,
    };
}
