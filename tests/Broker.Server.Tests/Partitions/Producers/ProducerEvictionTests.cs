using Broker.Model;
using Broker.Server.Partitions.Producers;
using Xunit;

namespace Broker.Server.Tests.Partitions.Producers;

public sealed class ProducerEvictionTests
{
    private readonly ProducerTable _table = new();
    private LogIndex _last;

    [Fact]
    public void Only_the_older_finished_producers_of_single_use_ids_are_evicted()
    {
        const int Idempotent = 1, Reopened = 2, Numbered = 3, Uncommitted = 4;
        _table.Appended(Batch(Idempotent) with { IsTransactional = false }, _last += 1, 0);
        End(Reopened);
        _table.Appended(Batch(Reopened), _last += 1, 0);
        End(Numbered, number: 1);
        for (int producer = 5; producer <= 8; producer++)
            End(producer);
        _table.Committed(_last);
        End(Uncommitted);

        Assert.Equal(2, _table.EvictSingleUse());

        Assert.Equal([5, 6], Enumerable.Range(1, 8).Where(producer => !_table.Contains(new ProducerId(producer))));
        Assert.Equal(ProducerId.None, _table.Forgotten);
    }

    [Fact]
    public void A_marker_alone_does_not_establish_a_sequence()
    {
        End(1);
        Assert.True(_table.MayLackSequence(Batch(1)));

        _table.Appended(Batch(1), _last += 1, 0);
        Assert.False(_table.MayLackSequence(Batch(1)));
    }

    private static ProducerBatch Batch(int producer) =>
        new(new ProducerId(producer), 0, 0, 1, Offset.Zero, 0) { IsTransactional = true };

    private void End(int producer, long? number = null) =>
        _table.Ended(new ProducerId(producer), 0, 1, number, _last += 1, now: producer);
}
