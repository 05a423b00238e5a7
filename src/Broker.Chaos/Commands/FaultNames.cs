using System.CommandLine.Parsing;
using Broker.Chaos.Faults;

namespace Broker.Chaos.Commands;

/// <summary>A list of faults as it is written on the command line.</summary>
internal static class FaultNames
{
    private const string None = "none";
    private const StringSplitOptions Tidy = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    /// <summary>For --help: each with what it does.</summary>
    public static string Help => string.Join(
        '\n', FaultCatalogue.Descriptions.Select(fault => $"{fault.Name}: {fault.Description}"));

    /// <summary>Only what can be on during a whole run.</summary>
    public static string[] ParseBearable(ArgumentResult result)
    {
        string[] names = Parse(result);
        foreach (string name in names.Except(FaultCatalogue.Bearable))
        {
            string bearable = string.Join(", ", FaultCatalogue.Bearable);
            result.AddError($"'{name}' cannot be active for the whole run; use {bearable}");
        }

        return names;
    }

    public static string[] Parse(ArgumentResult result)
    {
        string[] names = [.. result.Tokens.SelectMany(token => token.Value.Split(',', Tidy)).Distinct()];
        string[] known = [.. FaultCatalogue.Descriptions.Select(fault => fault.Name)];
        foreach (string name in names.Except(known).Where(name => name != None))
        {
            result.AddError($"unknown fault '{name}'; use one of {string.Join(", ", known)}, or {None}");
        }

        return [.. names.Intersect(known)];
    }
}
