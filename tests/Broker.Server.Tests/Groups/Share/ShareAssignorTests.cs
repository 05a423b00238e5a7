using Broker.Server.Groups.Share;
using Xunit;

namespace Broker.Server.Tests.Groups.Share;

public sealed class ShareAssignorTests
{
    [Fact]
    public void Any_previous_assignment_becomes_complete_and_balanced()
    {
        var random = new Random(1);
        for (int run = 0; run < 2_000; run++)
        {
            (int members, int partitions) = (random.Next(1, 25), random.Next(1, 12));
            int[][] previous = [.. Enumerable.Range(0, members)
                .Select(_ => Enumerable.Range(0, 12).Where(_ => random.Next(5) == 0).ToArray())];

            IReadOnlyList<(int Member, int Partition)> pairs = ShareAssignor.Assign(partitions, previous);

            int sharing = (members + partitions - 1) / partitions;
            int[] loads = [.. pairs.CountBy(pair => pair.Member).Select(count => count.Value)];
            Assert.Distinct(pairs);
            Assert.Equal(
                Enumerable.Range(0, partitions).SelectMany(index => Enumerable.Repeat(index, sharing)),
                pairs.Select(pair => pair.Partition).Order());
            Assert.Equal(members, loads.Length);
            Assert.InRange(loads.Max() - loads.Min(), 0, 1);
        }
    }

    [Fact]
    public void A_new_member_takes_only_its_own_share() => Assert.Equal(
        [(1, 0), (2, 1), (1, 2), (2, 3), (0, 4), (0, 5)], ShareAssignor.Assign(6, [[], [0, 2, 4], [1, 3, 5]]));
}
