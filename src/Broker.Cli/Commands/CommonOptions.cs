using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;

namespace Broker.Cli.Commands;

/// <summary>Options and arguments that several commands have.</summary>
internal static class CommonOptions
{
    public static string SuggestForce(string refusal) => $"{refusal}. To do it anyway, add --force.";

    public static Option<OutputFormat> Format() =>
        new("--format")
        {
            Description = "The output format",
            DefaultValueFactory = _ => OutputFormat.Text,
        };

    /// <summary>Records and exports have formats of their own, of which all but JSON count as text.</summary>
    public static OutputFormat GetFormat(this ParseResult parsed) =>
        parsed.ValueOf<Records.ConsumeFormat>("--format") == Records.ConsumeFormat.Json
        || parsed.ValueOf<Setup.ExportFormat>("--format") == Setup.ExportFormat.Json
            ? OutputFormat.Json
            : parsed.ValueOf<OutputFormat>("--format");

    /// <summary>For a command that is no <see cref="ResultCommand"/>, or that prints before it ends.</summary>
    public static void Print(this ParseResult parsed, Result result) => parsed.GetFormat().Print(result);

    /// <inheritdoc cref="Print"/>
    public static void PrintResult(this ParseResult parsed, JsonObject? json, params Block?[] text) =>
        parsed.Print(new(json, text));

    public static Argument<string> Topic() => new("topic") { Description = "The topic name" };

    public static Argument<string> Group() => new("group") { Description = "The group id" };

    /// <summary>Reads <c>1,2,3</c>; the result is sorted and has no duplicates.</summary>
    public static BrokerId[] BrokerIds(string text, string option) =>
        [.. text.Split(',', StringSplitOptions.TrimEntries)
            .Select(part => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
                ? new BrokerId(id)
                : throw new UsageException($"{option} '{text}': expected broker ids separated by commas, such as 1,2"))
            .Distinct()
            .Order()];

    /// <summary>Reads <c>name=value</c> pairs.</summary>
    public static Dictionary<string, string?> Pairs(IEnumerable<string> texts, string option)
    {
        Dictionary<string, string?> pairs = new(StringComparer.Ordinal);
        foreach (string text in texts)
        {
            int equals = text.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                throw new UsageException($"{option} {text}: expected name=value");
            }

            pairs[text[..equals]] = text[(equals + 1)..];
        }

        return pairs;
    }

    /// <summary>Reads <c>--config</c> and <c>--delete-config</c>. A deleted config has the value null.</summary>
    public static Dictionary<string, string?> Changes(string[]? configs, string[]? deleted)
    {
        Dictionary<string, string?> changes = Pairs(configs ?? [], "--config");
        foreach (string name in (deleted ?? []).Distinct())
        {
            if (!changes.TryAdd(name, null))
                throw new UsageException($"--delete-config {name}: also set by --config; use only one of them");
        }

        return changes;
    }
}
