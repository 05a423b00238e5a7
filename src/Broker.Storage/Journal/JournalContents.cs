using Broker.Model;

namespace Broker.Storage;

/// <summary>What the journal files of a data directory hold. Reading changes nothing.</summary>
internal sealed class JournalContents
{
    /// <summary>The files' headers, oldest generation first. Meaningful only without problems.</summary>
    public List<JournalHeader> Headers { get; } = [];

    public SortedDictionary<PartitionId, JournaledTail> Tails { get; } = [];

    public List<string> Problems { get; } = [];

    public static JournalContents Read(IFileSystem files, string root, Incarnation owner, int fileCount)
    {
        // A log is in one writer's files at a time, so the generations of different writers need not be comparable.
        var contents = new JournalContents();
        foreach (JournalScan scan in Enumerable.Range(0, fileCount)
            .Select(number => JournalScan.Run(files, root, owner, number)).OrderBy(scan => scan.Header.Generation))
        {
            contents.Headers.Add(scan.Header);
            if (scan.Problem is { } problem)
                contents.Problems.Add(problem);
            foreach (byte[] block in scan.Blocks)
                contents.Add(block);
        }

        return contents;
    }

    private void Add(ReadOnlyMemory<byte> block)
    {
        while (block.Length > JournalRecord.Size && JournalRecord.Read(block.Span) is { Length: > 0 } record)
        {
            if (!Tails.TryGetValue(record.Group, out JournaledTail? tail))
                Tails[record.Group] = tail = new JournaledTail();
            tail.Add(record, block.Slice(JournalRecord.Size, record.Length));
            block = block[(JournalRecord.Size + record.Length)..];
        }
    }
}
