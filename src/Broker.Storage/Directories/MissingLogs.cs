using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Distinguishes a log directory that was empty, which some backup tools drop, from one whose logs are lost. A replica
/// acknowledges nothing before its first term is durable, so the vote journal lists every log that may have mattered.
/// </summary>
internal static class MissingLogs
{
    /// <summary>Checks, without writing, that topics/ exists or held no log that this broker still needs.</summary>
    /// <exception cref="DataDirectoryException">It is missing, and may have held such a log.</exception>
    public static void Verify(IFileSystem files, string root)
    {
        string topics = Path.Combine(root, "topics");
        if (files.DirectoryExists(topics))
            return;
        if (files.FileExists(topics))
        {
            throw new DataDirectoryException(
                $"{topics} is a file, or a link whose target is missing. Mount its volume, or restore the directory.");
        }

        if (EvidenceOfLogs(files, root) is { } evidence)
        {
            throw new DataDirectoryException(
                $"{topics} is missing, and {evidence}. Mount its volume, or restore the whole data directory. If it "
                + "was empty or its logs are lost, create it as an empty directory: the broker then copies the logs "
                + "from the other replicas. See `broker runbook missing-log-directories`.");
        }
    }

    /// <summary>
    /// Keeps a replica whose directory is missing from voting as if its log had always been empty. Log recovery detects
    /// the loss only if an index was recorded, and a power loss can discard those of a new log. Durable on return.
    /// </summary>
    public static void Distrust(IFileSystem files, DataDirectory directory, VoteJournal votes)
    {
        PartitionId[] missing =
        [
            .. from id in votes.Groups()
               let state = votes.Get(id)
               where MayHaveEntries(state) && !HasIndex(state) && votes.Progress.Find(id) is not { Value: > 0 }
               where !files.DirectoryExists(directory.PartitionPath(id))
               select id,
        ];
        foreach (PartitionId id in missing)
            votes.RecordUncertainTail(id, true);
        if (missing.Length > 0)
            votes.Flush();
    }

    private static string? EvidenceOfLogs(IFileSystem files, string root)
    {
        try
        {
            using VoteJournal votes = DataDirectory.ReadVotes(files, root);
            int count = votes.Groups().Select(votes.Get).Count(MayHaveEntries);
            return count == 0 ? null : $"the vote journal lists {CountText.Of(count, "replica")} in it";
        }
        catch (VoteJournalDamagedException lost)
        {
            return $"its contents are unknown, because {lost.Message}";
        }
    }

    private static bool MayHaveEntries(GroupState state) =>
        !state.IsLogForgotten && (state.Term > Term.Zero || HasIndex(state));

    private static bool HasIndex(GroupState state) => LogIndex.Max(state.Mark, state.Commit) > LogIndex.Zero;
}
