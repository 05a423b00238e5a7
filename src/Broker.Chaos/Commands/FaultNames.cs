using System.CommandLine.Parsing;
using Broker.Chaos.Faults;

namespace Broker.Chaos.Commands;

/// <summary>A list of faults as it is written on the command line.</summary>
internal static class FaultNames
{
    private const string None = "none";
    private const StringSplitOptions Tidy = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    /// <summary>For --help: each with what it does.</summary>
    public static string Help(bool hasProgram) =>
        string.Join('\n', Available(hasProgram).Select(fault => $"{fault.Name}: {fault.Description}"));

    public static IEnumerable<(string Name, string Description)> Available(bool hasProgram) =>
        FaultCatalogue.Descriptions.Concat(hasProgram ? FaultCatalogue.ProgramDescriptions : []);

    /// <summary>Only what can be on during a whole run.</summary>
    public static string[] ParseBearable(ArgumentResult result)
    {
        string[] names = Parse(result, hasProgram: false);
        foreach (string name in names.Except(FaultCatalogue.Bearable))
        {
            string bearable = string.Join(", ", FaultCatalogue.Bearable);
            result.AddError($"'{name}' cannot be active for the whole run; use {bearable}");
        }

        return names;
    }

    public static string[] Parse(ArgumentResult result, bool hasProgram)
    {
        string[] names = [.. result.Tokens.SelectMany(token => token.Value.Split(',', Tidy)).Distinct()];
        string[] known = [.. Available(hasProgram).Select(fault => fault.Name)];
        foreach (string name in names.Except(known).Where(name => name != None))
        {
            result.AddError($"unknown fault '{name}'; use one of {string.Join(", ", known)}, or {None}");
        }

        return [.. names.Intersect(known)];
    }
}
