using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Compacting;

public sealed class CompactionBacklogTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_log_ages_until_its_due_entries_are_compacted_or_it_is_no_longer_due(bool isCompacted)
    {
        var time = new FakeTimeProvider();
        var backlog = new CompactionBacklog(time);
        var id = new PartitionId(default, 1);
        backlog.Update([(id, new CompactionNeed(new(10), 0, 100, 1))]);
        time.Advance(TimeSpan.FromHours(2));
        backlog.Compacted(id, new(9));
        backlog.Update([(id, new CompactionNeed(new(20), 0, 300, 1))]);
        Assert.Equal((300L, TimeSpan.FromHours(2)), (backlog.Bytes, backlog.Age));

        if (isCompacted)
            backlog.Compacted(id, new(10));
        else
            backlog.Update([]);

        Assert.Equal((0L, TimeSpan.Zero), (backlog.Bytes, backlog.Age));
    }
}
