using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands;

/// <summary>The option <c>--dry-run</c>, and the report of a command that has no plan of its own to print.</summary>
internal static class DryRun
{
    public const string OptionName = "--dry-run";

    public static Option<bool> Option() => new(OptionName)
    {
        Description = "Validate the change, print what would happen, and change nothing",
    };

    public static bool IsDryRun(this ParseResult parsed) => parsed.ValueOf<bool>(OptionName);

    /// <summary>For a command that only prints its plan without an option such as <c>--yes</c>.</summary>
    public static bool IsConfirmed(this ParseResult parsed, Option<bool> confirmation) =>
        parsed.GetValue(confirmation) && !parsed.IsDryRun();

    /// <param name="action">Completes "would", as in "delete topic 'orders'".</param>
    /// <returns>The exit code.</returns>
    public static int Print(ParseResult parsed, string action, ChangeReview? review = null)
    {
        review ??= new([], []);
        string[] discards = [.. review.Discards.Select(each => each.Description)];
        string?[] warnings =
            [.. review.Warnings, review.InUse, review.Owner is null ? null : $"it belongs to {review.Owner}"];
        JsonObject json = new()
        {
            ["dryRun"] = true,
            ["action"] = action,
            ["discards"] = discards.ToJson(),
            ["warnings"] = review.Warnings.ToJson(),
            ["inUse"] = review.InUse,
            ["owner"] = review.Owner,
            ["refusal"] = review.Refusal,
        };
        parsed.PrintResult(json,
        [
            $"would {action}",
            .. discards.Select(loss => $"DISCARDS DATA: {loss}"),
            .. warnings.OfType<string>().Select(warning => $"warning: {warning}"),
            review.Refusal is null ? "Nothing was changed." : $"refused: {review.Refusal}",
        ]);
        return review.Refusal is null ? 0 : 1;
    }

    /// <summary>Changes of configs, for an action.</summary>
    public static string Describe(IReadOnlyDictionary<string, string?> changes) => string.Join(
        ", ", changes.Select(each => each.Value is null ? $"reset {each.Key}" : $"set {each.Key}={each.Value}")
            .DefaultIfEmpty("change nothing"));
}
