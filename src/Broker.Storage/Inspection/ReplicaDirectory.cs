using System.Globalization;
using Broker.Model;

namespace Broker.Storage.Inspection;

/// <summary>One replica's directory, and the group's state from that broker's vote journal.</summary>
internal sealed record ReplicaDirectory(string Path, string Partition, GroupState Known)
{
    private const int JournalReadAttempts = 3;

    public PartitionId? Id { get; private init; }

    /// <summary>What the broker will replay into the newest segment when it starts.</summary>
    public JournaledTail? Tail { get; private init; }

    /// <summary>Why the shared journal may have lost entries of this replica.</summary>
    public IReadOnlyList<string> JournalProblems { get; private init; } = [];

    /// <summary>
    /// The replicas under a path: a broker's data directory, a topic's or a partition's directory in one.
    /// </summary>
    public static IReadOnlyList<ReplicaDirectory> Find(IFileSystem files, string path)
    {
        IReadOnlyList<ReplicaDirectory> replicas = List(files, path);
        if (replicas.Count == 0 || ReadJournal(files, replicas[0].Path) is not { } journal)
            return replicas;

        return [.. replicas.Select(replica => replica with
        {
            Tail = replica.Id is { } id ? journal.Tails.GetValueOrDefault(id) : null,
            JournalProblems = journal.Problems,
        })];
    }

    // If the broker is running, a concurrent write can look like corruption.
    private static JournalContents? ReadJournal(IFileSystem files, string replica)
    {
        string root = System.IO.Path.GetFullPath(System.IO.Path.Combine(replica, "..", "..", ".."));
        for (int attempt = 1; ; attempt++)
        {
            JournalContents? journal = DataDirectory.ReadJournal(files, root);
            if (journal is not { Problems.Count: > 0 } || attempt == JournalReadAttempts)
                return journal;
        }
    }

    private static IReadOnlyList<ReplicaDirectory> List(IFileSystem files, string path)
    {
        path = System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path));
        if (!files.DirectoryExists(path))
            throw new StorageException($"{path} is not a directory");
        if (files.FileExists(System.IO.Path.Combine(path, "meta.json")))
            MissingLogs.Verify(files, path);
        string topics = System.IO.Path.Combine(path, "topics");
        if (files.DirectoryExists(topics))
        {
            using VoteJournal? journal = TryOpenVotes(files, path);
            return [.. files.ListDirectories(topics)
                .SelectMany(topic => InTopic(files, System.IO.Path.Combine(topics, topic), journal))];
        }

        IReadOnlyList<ReplicaDirectory> inTopic = InTopic(files, path, null);
        if (inTopic.Count > 0)
            return inTopic;
        return files.ListFiles(path).Any(name => name.EndsWith(Segment.LogSuffix, StringComparison.Ordinal))
            ? [At(path, null)]
            : [];
    }

    private static IReadOnlyList<ReplicaDirectory> InTopic(IFileSystem files, string topic, VoteJournal? journal) =>
        [.. files.ListDirectories(topic)
            .Where(name => int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            .Select(name => At(System.IO.Path.Combine(topic, name), journal))];

    private static ReplicaDirectory At(string path, VoteJournal? journal)
    {
        string index = System.IO.Path.GetFileName(path);
        string topic = System.IO.Path.GetFileName(System.IO.Path.GetDirectoryName(path) ?? "");
        bool isNamed = TopicId.TryParse(topic, out TopicId id)
            & int.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out int number);
        GroupState known = isNamed && journal is not null
            ? journal.Get(new PartitionId(id, number))
            : GroupState.Empty;
        return new ReplicaDirectory(path, $"{topic}/{index}", known) { Id = isNamed ? new(id, number) : null };
    }

    /// <summary>Null if the vote journal is unreadable. The logs can still be inspected, with fewer checks.</summary>
    private static VoteJournal? TryOpenVotes(IFileSystem files, string root)
    {
        try
        {
            return DataDirectory.ReadVotes(files, root);
        }
        catch (StorageException)
        {
            return null;
        }
    }
}
