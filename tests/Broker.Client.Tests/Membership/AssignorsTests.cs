using Broker.Client.Membership;
using Broker.Model;
using Xunit;

namespace Broker.Client.Tests.Membership;

public sealed class AssignorsTests
{
    [Fact]
    public void Ranges_are_contiguous_and_static_members_come_first()
    {
        ClassicMember[] members = [new("a", null, ["t"], [], -1), new("b", "static", ["t"], [], -1)];

        var plan = Assignors.Assign(Assignors.Range, members, new() { ["t"] = 5 });

        Assert.Equal([0, 1, 2], plan["b"].Select(each => each.Partition));
        Assert.Equal([3, 4], plan["a"].Select(each => each.Partition));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Sticky_assignment_converges_without_taking_an_owned_partition(bool sameTopics)
    {
        Random random = new(1);
        Dictionary<string, int> counts = new() { ["x"] = 13, ["y"] = 4, ["z"] = 7, ["missing"] = 0 };
        List<ClassicMember> members = [];
        for (int step = 0; step < 200; step++)
        {
            members.RemoveAll(_ => random.Next(6) == 0);
            members.Add(new($"m{step}", null, [.. counts.Keys.Where(_ => sameTopics || random.Next(2) == 0)], [], 0));
            for (int round = 0; round < (sameTopics ? 2 : 6); round++)
            {
                var plan = Assignors.Assign(Assignors.CooperativeSticky, members, counts);
                Assert.All(members, member => Assert.Empty(
                    members.Where(other => other != member).SelectMany(o => o.Owned).Intersect(plan[member.Id])));
                members = [.. members.Select(member => member with { Owned = [.. plan[member.Id]] })];
            }

            TopicPartition[] all = [.. members.SelectMany(member => member.Owned)];
            Assert.Distinct(all);
            Assert.Equal(members.SelectMany(member => member.Topics).Distinct().Sum(t => counts[t]), all.Length);
            Assert.All(members, member => Assert.Subset(member.Topics, member.Owned.Select(p => p.Topic).ToHashSet()));
            if (sameTopics)
                Assert.InRange(members.Max(m => m.Owned.Length) - members.Min(m => m.Owned.Length), 0, 1);
        }
    }
}
