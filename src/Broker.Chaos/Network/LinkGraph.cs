namespace Broker.Chaos.Network;

/// <summary>Which brokers reach each other in both directions.</summary>
internal sealed class LinkGraph(int brokers, IReadOnlyCollection<Link> broken, IReadOnlyCollection<int> down)
{
    /// <summary>Every link among the brokers, ordered by source and then by target.</summary>
    public static IEnumerable<Link> AllLinks(int brokers) =>
        from source in Enumerable.Range(1, brokers)
        from target in Enumerable.Range(1, brokers)
        where source != target
        select new Link(source, target);

    /// <summary>The links from and to these brokers.</summary>
    public static Link[] LinksOf(IReadOnlyCollection<int> some, int brokers) =>
        [.. AllLinks(brokers).Where(link => some.Contains(link.From) || some.Contains(link.To))];

    public bool AreLinked(int one, int other) => one != other && !down.Contains(one) && !down.Contains(other)
        && !broken.Contains(new Link(one, other)) && !broken.Contains(new Link(other, one));

    public bool AreAllLinked(IReadOnlyCollection<int> members) =>
        members.All(one => !down.Contains(one) && members.All(other => one == other || AreLinked(one, other)));

    /// <summary>These brokers, and those that they reach directly or through others.</summary>
    public HashSet<int> ReachOf(IEnumerable<int> members)
    {
        HashSet<int> reached = [.. members];
        for (int hop = 1; hop < brokers; hop++)
            reached.UnionWith([.. Enumerable.Range(1, brokers).Where(id => reached.Any(each => AreLinked(id, each)))]);
        return reached;
    }
}
