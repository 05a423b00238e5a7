using System.CommandLine.Parsing;
using Broker.Chaos.Faults;

namespace Broker.Chaos.Commands;

/// <summary>Who is hit, as it is written on the command line: leader, metadata-leader, …</summary>
internal static class AimNames
{
    private const StringSplitOptions Tidy = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    private static readonly Dictionary<string, Aim> Known = Fault.AtBrokers.ToDictionary(NameOf);

    public static string Allowed => string.Join(", ", Known.Keys);

    public static string NameOf(Aim aim) =>
        aim == Aim.MetadataLeader ? "metadata-leader" : $"{aim}".ToLowerInvariant();

    public static Aim? Find(string name) => Known.TryGetValue(name, out Aim aim) ? aim : null;

    public static Aim[] Parse(ArgumentResult result)
    {
        string[] names = [.. result.Tokens.SelectMany(token => token.Value.Split(',', Tidy)).Distinct()];
        foreach (string name in names.Where(name => !Known.ContainsKey(name)))
        {
            result.AddError($"unknown target '{name}'; use one of {Allowed}");
        }

        return [.. names.Where(Known.ContainsKey).Select(name => Known[name])];
    }
}
