using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Client.Voters;

namespace Broker.Chaos.Faults;

/// <summary>The members of a partition or of the metadata quorum.</summary>
/// <param name="MinInSync">The number that a write needs, if that is more than a majority.</param>
internal sealed record RaftGroup(IReadOnlyList<int> Members, int MinInSync = 1)
{
    public int Quorum => Math.Max((Members.Count / 2) + 1, MinInSync);
}

/// <summary>Decides whether faults leave every Raft group a healthy majority (docs/start/availability.md).</summary>
/// <remarks>Brokers are numbered by <see cref="NodeCluster.PositionOf"/>, which is the same at every site.</remarks>
internal sealed class RaftGroups(int brokers, IReadOnlyList<RaftGroup> groups)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    /// <summary>For an unknown placement: any three brokers may be a group.</summary>
    public static RaftGroups AnyThree(int brokers, int minInSync = 1) => new(
        brokers, [.. Subsets([.. Enumerable.Range(1, brokers)], 3).Select(three => new RaftGroup(three, minInSync))]);

    /// <param name="isChecked">Selects the topics that must stay available, besides the internal ones.</param>
    /// <returns>Null if the cluster does not respond.</returns>
    public static async Task<RaftGroups?> DescribeAsync(
        NodeCluster cluster, Func<string, bool> isChecked, int minInSync)
    {
        await using BrokerClient client = BrokerClient.Create(cluster.Connection with
        {
            ConnectTimeout = RequestTimeout,
            RequestTimeout = RequestTimeout,
            OperationTimeout = RequestTimeout,
        });
        try
        {
            QuorumDescription quorum = await client.Quorum.DescribeAsync();
            IEnumerable<RaftGroup> partitions =
                from topic in await client.Admin.ListTopicsAsync()
                where topic.IsInternal || isChecked(topic.Name)
                from partition in topic.Partitions
                select new RaftGroup([.. partition.Replicas.Select(id => cluster.PositionOf(id.Value))], minInSync);
            int[] voters = [.. quorum.Voters.Select(voter => cluster.PositionOf(voter.Broker.Value))];
            return voters.Length == 0 ? null : new RaftGroups(cluster.Nodes.Count, [new(voters), .. partitions]);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            return null;
        }
    }

    /// <summary>
    /// Whether each group has a healthy majority, and links connect these majorities. Without such links, transactions
    /// that span them are not promised.
    /// </summary>
    public bool AreHealthy(IReadOnlyCollection<Impairment> active)
    {
        Link[] broken = [.. active.SelectMany(each => each.Links)];
        IEnumerable<int[]> cases = [[]];
        foreach (Impairment each in active)
            cases = cases.SelectMany(down => Subsets([.. each.Among], each.Count).Select(Plus(down)));
        return cases.All(down => AreHealthy(new LinkGraph(brokers, broken, down)));

        static Func<int[], int[]> Plus(int[] down) => more => [.. down, .. more];
    }

    private static IEnumerable<int[]> Subsets(int[] all, int size) => size == 0
        ? [[]]
        : all.SelectMany((first, at) => Subsets(all[(at + 1)..], size - 1).Select(rest => (int[])[first, .. rest]));

    private bool AreHealthy(LinkGraph graph)
    {
        int[]?[] majorities =
        [
            .. groups.Select(group => Subsets([.. group.Members], Math.Min(group.Quorum, group.Members.Count))
                .FirstOrDefault(graph.AreAllLinked)),
        ];
        return Array.TrueForAll(majorities, each => each is not null && graph.ReachOf(majorities[0]!).Overlaps(each));
    }
}
