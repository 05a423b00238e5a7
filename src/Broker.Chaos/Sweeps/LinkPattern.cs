using System.Collections.Immutable;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Network;

namespace Broker.Chaos.Sweeps;

/// <summary>A set of broken directed links. Until <see cref="Place"/>, 1 stands for the metadata leader.</summary>
internal sealed record LinkPattern(string Name, LinkFault Fault, IReadOnlyList<Link> Broken)
{
    private const int PatternsOfFive = 24;

    /// <summary>The bits of the number, lowest first, break 1→2, 1→3, 2→1, 2→3, 3→1 and 3→2.</summary>
    public static LinkPattern OfThree(LinkFault fault, int number) => new(
        $"{fault}-{number:00}".ToLowerInvariant(),
        fault,
        [.. LinkGraph.AllLinks(3).Where((_, bit) => (number >> bit & 1) == 1)]);

    /// <summary>Breaks two to eight of the twenty links.</summary>
    public static LinkPattern OfFive(int seed)
    {
        var random = new Random(seed);
        Link[] links = [.. LinkGraph.AllLinks(5)];
        random.Shuffle(links);
        return new($"five-{seed:00}", seed % 2 == 0 ? LinkFault.Drop : LinkFault.Dial, links[..random.Next(2, 9)]);
    }

    /// <summary>The patterns of a sweep whose names start with one of the prefixes, or all if there is none.</summary>
    /// <param name="prefixes">Each may be a list with commas.</param>
    /// <exception cref="ClusterException">A prefix selects nothing.</exception>
    public static ImmutableArray<LinkPattern> Select(int brokers, IEnumerable<string> prefixes)
    {
        LinkPattern[] all = [.. AllOf(brokers)];
        string[] wanted = [.. prefixes.SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries))];
        if (Array.Find(wanted, prefix => prefix == "" || !all.Any(each => each.IsSelectedBy(prefix))) is { } unknown)
        {
            throw new ClusterException($"--sweep: {brokers} brokers have no pattern '{unknown}'; use drop-00 to "
                + "drop-63 or dial-00 to dial-63, or five-NN with --nodes 5. --sweep --dry-run lists them");
        }

        return [.. all.Where(pattern => wanted.Length == 0 || wanted.Any(pattern.IsSelectedBy))];
    }

    /// <summary>Swaps broker 1 with the actual metadata leader.</summary>
    public LinkPattern Place(int leader)
    {
        return this with { Broken = [.. Broken.Select(link => new Link(Swap(link.From), Swap(link.To)))] };

        int Swap(int broker) => broker == 1 ? leader : broker == leader ? 1 : broker;
    }

    /// <summary>
    /// The brokers that a healthy majority of three replicas or voters reaches, directly or through other brokers.
    /// Empty if they have no healthy majority.
    /// </summary>
    public IReadOnlySet<int> ReachOf(IReadOnlyList<int> members, int brokers)
    {
        LinkGraph graph = new(brokers, Broken, down: []);
        return graph.ReachOf(members.Where(one => members.Any(other => graph.AreLinked(one, other))));
    }

    /// <summary>Whether any three brokers keep a healthy majority.</summary>
    public bool LeavesMajority(int brokers) => RaftGroups.AnyThree(brokers).AreHealthy([new Impairment(0, [], Broken)]);

    public override string ToString() => Broken.Count == 0
        ? $"{Name} (no broken link)"
        : $"{Name} ({string.Join(' ', Broken.Select(link => $"{link.From}>{link.To}"))})";

    // A probe needs every partition, so five brokers get only the patterns that leave each of them a majority.
    private static IEnumerable<LinkPattern> AllOf(int brokers) => brokers == 3
        ? from fault in (LinkFault[])[LinkFault.Drop, LinkFault.Dial]
          from number in Enumerable.Range(0, 64)
          select OfThree(fault, number)
        : Enumerable.Range(0, 100).Select(OfFive).Where(pattern =>
        pattern.LeavesMajority(brokers)).Take(PatternsOfFive);

    private bool IsSelectedBy(string prefix) => Name.StartsWith(prefix, StringComparison.Ordinal);
}
