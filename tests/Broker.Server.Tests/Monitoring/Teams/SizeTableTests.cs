using Broker.Metadata;
using Broker.Model;
using Broker.Server.Monitoring.Teams;
using Broker.Server.Partitions.Teams;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Monitoring.Teams;

public sealed class SizeTableTests
{
    private readonly FakeCluster _cluster = new();
    private readonly TeamBytes _bytes;
    private readonly SizeTable _table;
    private readonly PartitionId _id;
    private PartitionSize? _local;

    public SizeTableTests()
    {
        _bytes = new(() => _cluster.Image);
        _table = new(_bytes, id => id == _id ? _local : null);
        _id = new(_cluster.AddTopic("red.eu.orders", 1).Id, 0);
        _cluster.Apply(new TeamSet(new("red.")));
    }

    [Fact]
    public void A_failover_neither_loses_nor_doubles_a_partition()
    {
        _local = new(_id, Term: -1, 90);
        Assert.Equal(90, Measure());
        _table.Apply([new(_id, Term: 1, 100)]);
        Assert.Equal(100, Measure());
        Assert.Empty(_table.ChangesSince(0));

        _local = new(_id, Term: 2, 110);
        Assert.Equal(110, Measure());
        _table.Apply([new(_id, Term: 1, 500)]);
        Assert.Equal(110, _bytes.Of(new("red.")).Bytes);
        Assert.Equal(_local, Assert.Single(_table.ChangesSince(0)));

        long reported = _table.Version;
        Measure();
        Assert.Empty(_table.ChangesSince(reported));
    }

    [Fact]
    public void Sums_follow_new_teams_and_new_and_deleted_topics()
    {
        _local = new(_id, Term: 1, 100);
        Measure();
        long generation = _table.Generation;
        _cluster.Apply(new TeamSet(new("red.eu.")));
        PartitionId added = new(_cluster.AddTopic("red.us", 2).Id, 1);
        Measure();
        _table.Apply([new(added, 1, 7), new(new(added.Topic, 2), 1, 1000)]);

        Assert.NotEqual(generation, _table.Generation);
        Assert.Equal((107L, 100L), (Measure(), Measure("red.eu.")));
        _cluster.Apply(new TopicDeleted(_id.Topic));
        Assert.Equal((7L, 0L), (Measure(), Measure("red.eu.")));
    }

    private long Measure(string team = "red.")
    {
        _table.Measure(_cluster.Image);
        return _bytes.Of(new(team)).Bytes;
    }
}
