using System.CommandLine;
using Broker.Workflows.Setup;

namespace Broker.Cli.Commands.Setup;

/// <summary>The options that limit <c>broker export</c> and <c>broker apply</c> to a part of the cluster.</summary>
internal sealed class ScopeOptions
{
    private static readonly string Sections = string.Join(", ", ResourceKinds.All.Select(kind => kind.Section));

    private readonly Option<string[]> _prefixes = new("--prefix")
    {
        Description = "Only resources whose names start with this; may be repeated",
    };

    private readonly Option<string[]> _only = new("--only")
    {
        Description = $"Only these sections, separated by commas: {Sections}",
    };

    public Option[] All => [_prefixes, _only];

    // An unset shell variable must not widen a prune to the whole cluster.
    public SetupScope Read(ParseResult parsed) => Parse(
        parsed.GetValue(_prefixes) is [_, ..] prefixes ? prefixes
        : parsed.GetResult(_prefixes) is { Implicit: false } ? [""]
        : [],
        parsed.GetValue(_only) ?? []);

    /// <param name="only">Lists of sections, separated by commas.</param>
    public static SetupScope Parse(string[] prefixes, string[] only)
    {
        if (prefixes.Any(prefix => prefix is "" or ['-', '-', ..] || prefix.Contains('*')))
            throw new UsageException("--prefix needs the start of a name, without '*', such as orders.");

        IEnumerable<ResourceKind> kinds =
            from list in only
            from name in list.Split(',', StringSplitOptions.TrimEntries)
            select Array.Find(ResourceKinds.All, kind => kind.Section == name)
                ?? throw new UsageException($"--only {name}: use {Sections}");
        return new(prefixes, [.. kinds]);
    }
}
