using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;
using Broker.Model;
using Broker.Workflows.Migration.Schemas;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema import --from URL</c>: copies another registry with its ids.</summary>
internal sealed class ImportSchemasCommand : SchemaCommand
{
    private const int Failed = 1;
    private const int Conflicting = 3;
    private const string EndImport = ImportWriter.EndImport;

    /// <summary>What the target may lack after any import.</summary>
    private static readonly string[] Notes =
    [
        "registries do not list subjects that have only a config or a mode, and older ones do not list aliases; "
            + "name any config or alias with --subject",
        "modes are not copied; set them afterwards with `broker schema configure SUBJECT --mode MODE`",
    ];

    private readonly Option<string?> _from = new("--from") { Description = "The source registry, URL,…" };
    private readonly Option<string?> _fromProfile = new("--from-profile")
    {
        Description = "A properties file with the source's schema.registry.url, credentials and TLS settings",
    };

    private readonly Option<bool> _plan =
        new("--plan", "--dry-run") { Description = "Only print the changes and conflicts" };
    private readonly Option<string[]> _subjects = new("--subject")
    {
        Description = "Copy only these subjects and those that they refer to; * matches any text; may be repeated",
    };

    private readonly Option<string[]> _excluded = new("--exclude")
    {
        Description = "Leave out these subjects; * matches any text; may be repeated",
    };

    private readonly Option<bool> _skipConflicts = new("--skip-conflicts")
    {
        Description = "Copy everything that has no conflict, and list the rest",
    };

    public ImportSchemasCommand()
        : base("import", "Copy another registry with its ids, versions and configs; can be repeated") =>
        Options.AddAll(_from, _fromProfile, _plan, _subjects, _excluded, _skipConflicts);

    protected override async Task<Result?> ExecuteAsync(
        RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        ConnectionProfile? profile = parsed.GetValue(_fromProfile) is { } name ? ConnectionProfile.Open(name) : null;
        string urls = parsed.GetValue(_from) ?? profile?.RegistryUrls
            ?? throw new UsageException("name the source with --from URL, or schema.registry.url in --from-profile");
        using SchemaRegistryClient from = new(RegistryConnection.OptionsOf(urls, profile));
        ISchemaRegistryClient target = await connection.GetAsync(token);

        ImportScope scope = new(
            parsed.GetValue(_subjects) ?? [], parsed.GetValue(_excluded) ?? [], parsed.GetValue(_skipConflicts));
        RegistrySnapshot source = await RegistrySnapshot.ReadAsync(from, null, scope, token);
        ImportPlan plan = await PlanAsync(), rest = plan;
        RegistryMode? mode = await target.GetModeAsync(token: token);
        bool isReadOnly = plan.HasChanges && mode is RegistryMode.ReadOnly or RegistryMode.ReadOnlyOverride;
        if (isReadOnly)
            plan.Conflicts.Add($"the target is read-only; run {EndImport}");

        bool isBlocked = isReadOnly || (plan.Conflicts.Count > 0 && !scope.SkipsConflicts);
        bool applies = !isBlocked && !parsed.GetValue(_plan);
        List<string> failures = [];
        ImportWriter writer = new(target, token);
        if (applies && plan.HasChanges)
        {
            failures = await writer.ApplyAsync(plan, mode);
            rest = await PlanAsync();
            failures.AddRange(rest.Conflicts.Except(plan.Conflicts).Concat(rest.Changes.Intersect(plan.Changes))
                .Select(each => $"the target still differs from the source: {each}"));
        }

        LookupComparison lookups = new(from, target);
        if (applies)
            await lookups.RunAsync(rest.Shared, token);
        plan.Warnings.AddRange(lookups.Warnings);
        if (!isBlocked && (applies ? writer.ReservedId : plan.IdToReserve) is { } reserved)
            plan.Warnings.Add($"new schemas will get ids above {reserved}, to reserve the ids that are left out");
        if (mode == RegistryMode.Import)
            plan.Warnings.Add($"the target stays in IMPORT mode; end it with {EndImport}");

        foreach (string line in plan.Warnings.Select(w => $"warning: {w}").Concat(failures.Select(f => $"error: {f}")))
            await Console.Error.WriteLineAsync(line);
        ExitCode = failures.Count > 0 ? Failed : plan.Conflicts.Count + lookups.Differences.Count > 0 ? Conflicting : 0;
        JsonObject json = ToJson(plan, applies, source.LeftOut, failures, lookups);
        return isBlocked
            ? new(json, () => PrintConflicts(plan, isReadOnly ? "" : ". Add --skip-conflicts to copy the rest"))
            : new(json, () => PrintText(plan, source.LeftOut, applies ? lookups : null));

        async Task<ImportPlan> PlanAsync() =>
            new(source, await RegistrySnapshot.ReadAsync(target, source, ImportScope.All, token));
    }

    private static void PrintConflicts(ImportPlan plan, string remedy)
    {
        plan.Conflicts.ForEach(each => Console.WriteLine($"conflict: {each}"));
        Console.WriteLine($"Nothing was changed; conflicts: {plan.Conflicts.Count}{remedy}");
    }

    /// <param name="lookups">Null if the plan was not applied.</param>
    private static void PrintText(ImportPlan plan, IReadOnlyList<string> leftOut, LookupComparison? lookups)
    {
        foreach (string line in plan.Changes.Concat(plan.Conflicts.Select(each => $"skipped: {each}")))
            Console.WriteLine(line);
        Array.ForEach(Notes, each => Console.WriteLine($"note: {each}"));
        if (lookups is not null)
        {
            lookups.Differences.ForEach(each => Console.WriteLine($"difference: {each}"));
            Console.WriteLine(
                $"Looked up {CountText.Of(lookups.Count, "version")}; differences: {lookups.Differences.Count}");
        }

        Console.WriteLine(
            $"{(lookups is null ? "Would import" : "Imported")} {CountText.Of(plan.Additions.Count, "version")}; "
            + $"{CountText.Of(plan.Present, "was", "were")} already there"
            + (plan.Conflicts.Count > 0 ? $"; conflicts: {plan.Conflicts.Count}" : "")
            + (leftOut.Count > 0 ? $"; subjects left out: {leftOut.Count}" : ""));
    }

    private static JsonObject ToJson(
        ImportPlan plan, bool isApplied, IReadOnlyList<string> leftOut, List<string> failures, LookupComparison lookups)
    {
        return new()
        {
            ["applied"] = isApplied,
            ["present"] = plan.Present,
            ["imports"] = plan.Additions.Select(Describe).ToJson(),
            ["deletions"] = plan.Deletions.Select(Describe).ToJson(),
            ["levels"] = plan.Levels.Select(each => new JsonObject
            {
                ["subject"] = each.Subject,
                ["compatibility"] = SchemaDefinitions.NameOf(each.Level),
            }).ToJson(),
            ["settings"] = plan.Settings.Select(each =>
                new JsonObject { ["subject"] = each.Subject, ["name"] = each.Name, ["value"] = each.Value }).ToJson(),
            ["conflicts"] = plan.Conflicts.ToJson(),
            ["leftOut"] = leftOut.ToJson(),
            ["warnings"] = plan.Warnings.ToJson(),
            ["notes"] = Notes.ToJson(),
            ["failures"] = failures.ToJson(),
            ["lookups"] = lookups.Count,
            ["differences"] = lookups.Differences.ToJson(),
        };

        static JsonObject Describe(StoredVersion each) =>
            new() { ["subject"] = each.Entry.Subject, ["version"] = each.Entry.Version, ["id"] = each.Entry.Id };
    }
}
