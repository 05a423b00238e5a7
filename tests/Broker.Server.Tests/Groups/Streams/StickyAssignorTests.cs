using Broker.Model;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Streams;
using Broker.Server.Tests.Groups.Consumer;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Groups.Streams;

/// <summary>A member's process is the first letter of its id.</summary>
public sealed class StickyAssignorTests
{
    private static readonly ConsumerGroupOptions Options = TestOptions.With().Groups.Consumers;

    private Topology _topology = TestTopology.Parse("in #log");
    private ConsumerGroup _group = new("g");

    [Fact]
    public void A_new_member_takes_only_its_share_and_some_of_each_subtopology()
    {
        _topology = TestTopology.Parse("in +r; -r #log");
        Change(6, joined: ["a", "b"]);
        (PartitionSet a, PartitionSet b) = (Active("a"), Active("b"));

        Change(6, joined: ["c"]);

        Assert.True(Active("a").IsWithin(a) && Active("b").IsWithin(b));
        Assert.All(_group.Members.Keys, id => Assert.Equal([2, 2], Active(id).ByTopic().Select(each => each.Count())));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("c")]
    [InlineData("d")]
    public void The_tasks_of_a_failed_member_go_to_their_standbys(string failed)
    {
        Change(12, joined: ["a", "b", "c", "d"]);
        ConsumerGroup before = _group;

        Change(12, joined: [], failed);

        Assert.All(_group.Members.Keys, id => Assert.Empty(
            Active(id).Except<PartitionId>(before.Members[id].Target.Select(TaskIds.Active))));
    }

    [Fact]
    public void A_new_process_gets_tasks_although_no_thread_has_more_than_one()
    {
        Change(2, joined: ["a1", "a2"]);
        Change(2, joined: ["b1", "b2"]);

        Assert.Equal(1, Active("b1").Count + Active("b2").Count);
    }

    private PartitionSet Active(string member) => _group.Members[member].Target.Where(TaskIds.IsActive);

    private void Change(int partitions, string[] joined, params string[] lost) => _group = Round.Decide(
        _group,
        lost,
        [.. joined.Select(id => TestTopology.Join(id, id[..1], _topology))],
        TestTopics.Of(("in", partitions), ("r", partitions), ("log", partitions)),
        areTopicsNew: true,
        Options,
        new StreamsPolicy(MaxSize: 9, StandbyReplicas: 1, IsDelayed: false)).Group;
}
