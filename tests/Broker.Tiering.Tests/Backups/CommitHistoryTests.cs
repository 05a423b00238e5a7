using Broker.Model;
using Broker.Server.Transactions;

namespace Broker.Tiering.Tests.Backups;

public sealed class CommitHistoryTests
{
    private static readonly TopicPartition A = new("a", 0), B = new("b", 0);

    private readonly CommitHistory _history = new();

    [Fact]
    public void It_lists_the_partitions_of_the_commits_from_an_offset_on()
    {
        Commit(0, A, B);
        Commit(1, B);

        Assert.Equal([A, B], Since(0, end: 2)!);
        Assert.Equal([B], Since(1, end: 2)!);
        Assert.Empty(Since(2, end: 2)!);
        Assert.Null(Since(3, end: 2));
    }

    [Fact]
    public void It_knows_nothing_about_what_a_checkpoint_or_compaction_skipped()
    {
        Assert.Null(Since(4, end: 5));
        Assert.Empty(Since(5, end: 5)!);

        Commit(5, A);
        Assert.Null(Since(4, end: 6));
        Assert.Equal([A], Since(5, end: 6)!);

        Commit(8, B);
        Assert.Null(Since(7, end: 9));
        Assert.Equal([B], Since(8, end: 9)!);
    }

    [Fact]
    public void At_its_limit_it_forgets_and_says_so()
    {
        Commit(0, [.. Enumerable.Range(0, CommitHistory.MaxPartitions + 2).Select(i => new TopicPartition("a", i))]);
        Commit(1, B);

        Assert.Null(Since(0, end: 2));
        Assert.Equal([B], Since(1, end: 2)!);
    }

    private void Commit(long offset, params TopicPartition[] partitions)
    {
        _history.Advance(new Offset(offset), new Offset(offset + 1));
        _history.Committed(partitions);
    }

    private TopicPartition[]? Since(long offset, long end) => _history.Since(new Offset(offset), new Offset(end));
}
