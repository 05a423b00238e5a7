using Broker.Chaos.Runs;
using Broker.Client;
using Broker.Model;
using Xunit;

namespace Broker.Chaos.Tests.Runs;

public sealed class PartitionChangesTests
{
    /// <param name="states">The leader and the ISR of a partition whose preferred replica is 1; 0 is no leader.</param>
    [Theory]
    [InlineData("1:123 1:123", "")]
    [InlineData("1:123 2:123", "failover 1")]
    [InlineData("1:123 0:123 2:23", "failover 1, left-isr 1")]
    [InlineData("2:123 1:123", "")]
    [InlineData("2:123 1:13", "failover 2, left-isr 2")]
    [InlineData("1:123 1:12 1:123", "left-isr 3")]
    public void A_return_to_the_preferred_replica_is_no_failover(string states, string expected)
    {
        PartitionChanges changes = new();

        IEnumerable<string> found = states.Split(' ')
            .SelectMany(state => changes.Update([(new TopicPartition("t", 0), Parse(state))]))
            .Select(change => $"{change.Function} {change.Broker.Value}");

        Assert.Equal(expected, string.Join(", ", found.Order()));
    }

    [Theory]
    [InlineData(4, "123", 0)]
    [InlineData(6, "423", 0)]
    [InlineData(6, "123", 1)]
    public void Stale_metadata_and_reassignments_are_no_failovers(int epoch, string replicas, int failovers)
    {
        PartitionChanges changes = new();
        TopicPartition name = new("t", 0);
        changes.Update([(name, Parse("1:123") with { LeaderEpoch = new(5) })]);

        PartitionDescription next = Parse($"2:{replicas}") with { LeaderEpoch = new(epoch), Replicas = Ids(replicas) };

        Assert.Equal(failovers, changes.Update([(name, next)]).Count);
    }

    private static PartitionDescription Parse(string state) =>
        new(0, state[0] == '0' ? BrokerId.None : Ids(state[..1])[0], default, Ids("123"), Ids(state[2..]), []);

    private static BrokerId[] Ids(string digits) => [.. digits.Select(digit => new BrokerId(digit - '0'))];
}
