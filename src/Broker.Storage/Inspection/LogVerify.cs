namespace Broker.Storage.Inspection;

/// <summary>Verifies replicas offline, and compares the replicas of each partition. Changes nothing.</summary>
internal static class LogVerify
{
    /// <param name="files">The file system that holds the directories.</param>
    /// <param name="paths">Brokers' data directories, or topics' or partitions' directories in them.</param>
    /// <param name="newView">
    /// Creates the view of one replica's keys. Compacted replicas must agree on the last record of each key. If null,
    /// keys are not compared.
    /// </param>
    public static VerifyReport Run(
        IFileSystem files, IReadOnlyList<string> paths, Func<IKeyedView>? newView = null)
    {
        List<ReplicaDirectory> replicas = [.. paths.SelectMany(path => ReplicaDirectory.Find(files, path))];
        List<ReplicaReport> reports = [];
        List<PartitionComparison> comparisons = [];
        foreach (IGrouping<string, ReplicaDirectory> partition in replicas
            .GroupBy(replica => replica.Partition, StringComparer.Ordinal)
            .OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            using var comparing = new ReplicaComparer(files, [.. partition], newView);
            comparing.Run();
            reports.AddRange(comparing.Reports());
            if (partition.Count() > 1)
                comparisons.Add(comparing.Comparison(partition.Key));
        }

        return new VerifyReport { Replicas = reports, Partitions = comparisons };
    }
}
