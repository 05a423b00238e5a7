using System.Text.Json.Nodes;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;

namespace Broker.Cli.Commands.Setup;

/// <summary>A plan as text and as JSON.</summary>
internal static class PlanOutput
{
    public static IEnumerable<string> Lines(SetupPlan plan) =>
    [
        .. plan.Changes.SelectMany(change => Lines(plan, change)),
        .. plan.Notes.Select(note => $"note: {note}"),
        .. ProblemsOf(plan).Select(problem => $"problem: {problem}"),
        plan.Changes is [] && plan.RefusedLosses.Any()
            ? "No changes, but a part of the file is not imported."
            : Summary(plan),
    ];

    public static IEnumerable<string> Failures(SetupPlan plan) =>
    [
        .. plan.Changes.Where(change => change.Error is not null).Select(change => plan.Locate(change, change.Error!)),
        .. plan.Remaining,
        $"applied {plan.Changes.Count(change => change.IsApplied)} of {plan.Changes.Length} changes; "
            + "fix the cause, and apply the file again to continue",
    ];

    public static JsonObject ToJson(SetupPlan plan) => new()
    {
        ["drift"] = plan.Changes.Any(change => !change.IsApplied) || plan.Remaining is not [],
        ["discardsData"] = plan.Changes.Any(change => change.Losses.Any()),
        ["refusedLosses"] = plan.RefusedLosses.ToJson(),
        ["changes"] = plan.Changes.Select(change => new JsonObject
        {
            ["action"] = change.Action.ToString().ToLowerInvariant(),
            ["section"] = change.Kind.Section,
            ["name"] = change.Name,
            ["line"] = change.Wanted?.Line,
            ["values"] = change.Differences.Select(each => new JsonObject
            {
                ["key"] = each.Key,
                ["from"] = each.From,
                ["to"] = each.To,
            }).ToJson(),
            ["discardsData"] = change.Losses.Any(),
            ["discards"] = change.Losses.ToJson(),
            ["warnings"] = change.Warnings.ToJson(),
            ["blocked"] = string.Join("; ", plan.BlockersOf(change)) is [_, ..] blockers ? blockers : null,
            ["applied"] = change.IsApplied,
            ["error"] = change.Error,
        }).ToJson(),
        ["notes"] = plan.Notes.Concat(ProblemsOf(plan)).ToJson(),
        ["problems"] = ProblemsOf(plan).Concat(plan.Remaining).ToJson(),
        ["summary"] = Summary(plan),
    };

    private static IEnumerable<string> ProblemsOf(SetupPlan plan) => plan.RiskyOmissions.Concat(plan.Unobserved);

    private static IEnumerable<string> Lines(SetupPlan plan, Change change)
    {
        yield return $"{"+~-"[(int)change.Action]} {change}";
        foreach ((string key, string? from, string? to) in change.Differences)
        {
            Field? field = change.Kind.FindField(key);
            yield return $"    {field?.Name ?? key}: {(change.Current is null ? "" : $"{Show(from)} -> ")}{Show(to)}";

            string Show(string? value) => value switch
            {
                null => "(default)",
                "" => "\"\"",
                _ when field?.Type.ReadNode is not null => value,
                _ => field?.Type.Write(value).ToString() ?? value,
            };
        }

        foreach (string loss in change.Losses)
            yield return $"    DISCARDS DATA: {loss}";
        foreach (string warning in change.Warnings)
            yield return $"    warning: {warning}";
        foreach (string blocker in plan.BlockersOf(change))
            yield return $"    blocked: {blocker}";
    }

    private static string Summary(SetupPlan plan)
    {
        Change[] changes = plan.Changes;
        if (changes is [])
            return $"No changes: the cluster matches the file{(plan.Unobserved is [] ? "" : " where it is visible")}.";
        int losses = changes.Count(change => change.Losses.Any());
        return $"Plan: {Count(ChangeAction.Create)} to create, {Count(ChangeAction.Update)} to change, "
            + $"{Count(ChangeAction.Delete)} to delete.{(losses > 0 ? $" {losses} of them will discard data." : "")}";

        int Count(ChangeAction action) => changes.Count(change => change.Action == action);
    }
}
