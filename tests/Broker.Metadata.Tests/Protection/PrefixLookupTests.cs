using Broker.Model.Acls;
using Xunit;

namespace Broker.Metadata.Tests.Protection;

/// <summary>Protections, teams and owners are found by their names, without reading the rest of the cluster.</summary>
public sealed class PrefixLookupTests
{
    private const string Queues = "queue a; queue a.dlq; queue ab; queue a:b; queue b; queue far; queue mail; "
        + $"set ab {ShareConfigTable.DeadLetterTopic} far; "
        + "exchange later x-delayed-message 'x-delayed-type':'fanout'; bind later mail; "
        + "exchange gone x-delayed-message 'x-delayed-type':'fanout'; delete-exchange gone";

    [Theory]
    [InlineData("a", "a a.dlq")]
    [InlineData("ab", "ab far")]
    [InlineData("a*", "a a-b-* a.dlq ab far")]
    [InlineData("a:b", "a-b-*")]
    [InlineData("mail", "later.delayed mail")]
    [InlineData("later", "later.delayed")]
    [InlineData("gone", "")]
    [InlineData("z*", "")]
    public void A_protection_covers_the_topics_that_it_is_found_for(string name, string expected)
    {
        ProtectionChanged protection = new(name.TrimEnd('*'), IsPrefix: name.EndsWith('*'));
        ClusterImage image = new ReviewBench(Queues).Image, guarded = image.Then(protection);

        string[] covered = [.. ProtectedNames.CoveredBy(image, protection).Order(StringComparer.Ordinal)];

        Assert.Equal(image.Topics.Keys.Where(topic => ProtectedNames.Covering(guarded, topic).Any()), covered);
        Assert.Equal(expected, string.Join(' ', covered.Select(at => at.StartsWith("a-b-") ? "a-b-*" : at)));
    }

    [Fact]
    public void The_teams_of_a_topic_are_the_same_among_many()
    {
        ClusterImage image = Crowded(50).Then(new TeamSet(new("idle7.q")), new TeamSet(new("i")));

        Assert.Equal(["i", "idle7.", "idle7.q"], image.TeamsOf("idle7.q").Select(team => team.Prefix));
        Assert.Equal(["idle7.q"], image.TopicsOf(new("idle7.")));
    }

    // Allocated bytes stand for the work, because they do not depend on the machine.
    [Fact]
    public void A_protection_reads_nothing_of_other_topics()
    {
        Assert.InRange(AllocatedBeside(1000), 1, 2 * AllocatedBeside(20));

        static long AllocatedBeside(int idle)
        {
            ClusterImage image = Crowded(idle);
            long before = 0;
            for (int run = 0; run < 2; run++)
            {
                before = GC.GetAllocatedBytesForCurrentThread();
                foreach (ProtectionChanged each in (ProtectionChanged[])[new("ab", false), new("a", true)])
                {
                    Assert.Contains("far", ProtectedNames.CoveredBy(image, each).ToArray());
                    Assert.Contains("far", ProtectedNames.DeadLettersUnder(image, each).ToArray());
                }
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void The_owners_of_a_topic_are_found_without_parsing_other_acls()
    {
        Assert.InRange(AllocatedBeside(1000), 1, 2 * AllocatedBeside(20));

        static long AllocatedBeside(int idle)
        {
            ClusterImage image = Crowded(idle);
            TopicOwners.OwnersOwn(image, "idle7.q", "idle8.q");
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.False(TopicOwners.OwnersOwn(image, "idle7.q", "idle8.q"));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static ClusterImage Crowded(int idle)
    {
        ReviewBench bench = new(Queues);
        for (int i = 0; i < idle; i++)
        {
            AclBinding grant = new($"User:{i}", AclOperation.All, AclResourceType.Topic, $"idle{i}.");
            AclBinding ofHost = grant with { ResourceName = $"{AclBinding.VirtualHostPrefix}host{i}" };
            bench.Image = bench.Run($"queue idle{i}.q").Image.Then(
                new TeamSet(new($"idle{i}.")),
                new AccessChanged([grant with { PatternType = AclPatternType.Prefixed }, ofHost], [], []));
        }

        return bench.Image;
    }
}
