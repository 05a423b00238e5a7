using Broker.Client;
using Broker.Model;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>Decides which broker, and so which version, serves a round.</summary>
internal static class Leadership
{
    /// <summary>Makes the round's leader the preferred replica of these topics, and waits until it leads.</summary>
    public static async Task MoveAsync(Round round, Func<string, bool> isMoved)
    {
        BrokerId leader = new(round.Leader);
        await Task.WhenAll(
            from each in await ListAsync()
            where each.State.Replicas[0] != leader
            select round.Client.Admin.ReassignAsync(
                each.Name.Topic, each.State.Index, [leader, .. each.State.Replicas.Except([leader])], round.Token));
        await round.UntilAsync($"broker {leader} to lead", async () =>
        {
            TopicPartition[] others =
                [.. from each in await ListAsync() where each.State.Leader != leader select each.Name];
            try
            {
                if (others.Length > 0)
                    await round.Client.Partitions.ElectPreferredLeadersAsync(others, round.Token);
            }
            catch (RequestException)
            {
                // The replica is not preferred or in sync yet.
            }

            return others.Length == 0;
        });

        async Task<IEnumerable<(TopicPartition Name, PartitionDescription State)>> ListAsync() =>
            from topic in await round.Client.Admin.ListTopicsAsync(round.Token)
            where isMoved(topic.Name)
            from partition in topic.Partitions
            select (new TopicPartition(topic.Name, partition.Index), partition);
    }
}
