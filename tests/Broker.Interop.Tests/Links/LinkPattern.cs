using System.Text.RegularExpressions;
using Broker.Chaos.Network;

namespace Broker.Interop.Tests.Links;

internal enum LinkFault
{
    /// <summary>Every packet from one broker to the other is dropped.</summary>
    Drop,

    /// <summary>One broker cannot reach the other's peer port. Connections that the other one opens work.</summary>
    Dial,
}

/// <summary>A set of broken directed links. Until <see cref="Place"/>, 1 stands for the metadata leader.</summary>
internal sealed record LinkPattern(string Name, LinkFault Fault, IReadOnlyList<Link> Broken)
{
    public const string Variable = "BROKER_LINK_PATTERNS";

    /// <summary>The bits of the number, lowest first, break 1→2, 1→3, 2→1, 2→3, 3→1 and 3→2.</summary>
    public static LinkPattern OfThree(LinkFault fault, int number) => new(
        $"{fault}-{number:00}".ToLowerInvariant(), fault, [.. AllLinks(3).Where((_, bit) => (number >> bit & 1) == 1)]);

    /// <summary>Breaks two to eight of the twenty links.</summary>
    public static LinkPattern OfFive(int seed)
    {
        var random = new Random(seed);
        Link[] links = [.. AllLinks(5)];
        random.Shuffle(links);
        return new($"five-{seed:00}", seed % 2 == 0 ? LinkFault.Drop : LinkFault.Dial, links[..random.Next(2, 9)]);
    }

    /// <summary>The patterns whose name matches the regular expression in <see cref="Variable"/>.</summary>
    public static LinkPattern[] Selected(IEnumerable<LinkPattern> patterns) =>
        [.. patterns.Where(each => Regex.IsMatch(each.Name, Environment.GetEnvironmentVariable(Variable) ?? ""))];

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
        HashSet<int> reached = [.. members.Where(one => members.Any(other => AreLinked(one, other)))];
        for (int hop = 1; hop < brokers; hop++)
            reached.UnionWith([.. Enumerable.Range(1, brokers).Where(id => reached.Any(each => AreLinked(id, each)))]);
        return reached;
    }

    public override string ToString() =>
        $"{Name} ({Fault} {string.Join(' ', Broken.Select(link => $"{link.From}>{link.To}"))})";

    private static IEnumerable<Link> AllLinks(int brokers) =>
        from source in Enumerable.Range(1, brokers)
        from target in Enumerable.Range(1, brokers)
        where source != target
        select new Link(source, target);

    private bool AreLinked(int one, int other) =>
        one != other && !Broken.Contains(new Link(one, other)) && !Broken.Contains(new Link(other, one));
}
