using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Input;
using Broker.Cli.Output;
using Broker.Client.SchemaRegistry;

namespace Broker.Cli.Commands.Subjects;

/// <summary><c>broker schema import --from URL</c>: copies another registry with its ids.</summary>
internal sealed class ImportSchemasCommand : SchemaCommand
{
    private const int Conflicting = 3;
    private const string EndImport = "`broker schema configure --mode readwrite`";

    private readonly Option<string?> _from = new("--from") { Description = "The source registry, URL,…" };
    private readonly Option<string?> _fromProfile = new("--from-profile")
    {
        Description = "A properties file with the source's schema.registry.url, credentials and TLS settings",
    };

    private readonly Option<bool> _plan = new("--plan") { Description = "Only print the changes and conflicts" };

    public ImportSchemasCommand()
        : base("import", "Copy another registry with its ids, versions and compatibility levels; can be repeated") =>
        Options.AddAll(_from, _fromProfile, _plan);

    protected override async Task RunAsync(RegistryConnection connection, ParseResult parsed, CancellationToken token)
    {
        ConnectionProfile? profile = parsed.GetValue(_fromProfile) is { } name ? ConnectionProfile.Open(name) : null;
        string urls = parsed.GetValue(_from) ?? profile?.RegistryUrls
            ?? throw new UsageException("name the source with --from URL, or schema.registry.url in --from-profile");
        using SchemaRegistryClient from = new(RegistryConnection.OptionsOf(urls, profile));
        ISchemaRegistryClient target = await connection.GetAsync(token);

        RegistrySnapshot source = await RegistrySnapshot.ReadAsync(from, null, token);
        ImportPlan plan = new(source, await RegistrySnapshot.ReadAsync(target, source, token));
        RegistryMode? mode = await target.GetModeAsync(token: token);
        if (plan.HasChanges && mode is RegistryMode.ReadOnly or RegistryMode.ReadOnlyOverride)
            plan.Conflicts.Add($"the target is read-only; run {EndImport}");

        bool applies = plan.Conflicts.Count == 0 && !parsed.GetValue(_plan);
        if (applies && plan.HasChanges)
        {
            await ApplyAsync(plan, target, mode, token);
            Verify(new ImportPlan(source, await RegistrySnapshot.ReadAsync(target, source, token)));
        }

        if (mode == RegistryMode.Import)
            await Console.Error.WriteLineAsync($"warning: the target stays in IMPORT mode; end it with {EndImport}");
        if (IsJson(parsed))
            PrintJson(plan, applies);
        else
            PrintText(plan, applies);
        ExitCode = plan.Conflicts.Count == 0 ? 0 : Conflicting;
    }

    private static async Task ApplyAsync(
        ImportPlan plan, ISchemaRegistryClient target, RegistryMode? mode, CancellationToken token)
    {
        string step = "setting the IMPORT mode";
        bool mayBeImporting = true;
        try
        {
            try
            {
                await target.SetModeAsync(null, RegistryMode.Import, force: true, token);
            }
            catch (SchemaRegistryException e) when (!e.IsTransient)
            {
                mayBeImporting = false;
                throw;
            }

            foreach (StoredVersion version in plan.Additions)
            {
                step = $"importing {version}";
                await target.ImportAsync(version.Entry, token);
            }

            foreach (StoredVersion version in plan.Deletions)
            {
                step = $"soft-deleting {version}";
                await target.DeleteVersionAsync(version.Entry.Subject, version.Entry.Version, token: token);
            }

            foreach ((string? subject, CompatibilityLevel level) in plan.Levels)
            {
                step = $"setting the compatibility of {subject ?? "the registry"}";
                await target.SetCompatibilityAsync(subject, level, token);
            }
        }
        catch (SchemaRegistryException e)
        {
            throw new IOException($"{step} failed: {e.Message.TrimEnd('.')}. Run the import again to continue.", e);
        }
        finally
        {
            if (mayBeImporting && mode != RegistryMode.Import)
                await RestoreAsync(target, mode, step);
        }
    }

    // Not cancellable: it must also run after Ctrl-C.
    private static async Task RestoreAsync(ISchemaRegistryClient target, RegistryMode? mode, string step)
    {
        try
        {
            await target.SetModeAsync(null, mode ?? RegistryMode.ReadWrite, token: CancellationToken.None);
        }
        catch (SchemaRegistryException e)
        {
            throw new IOException(
                $"after {step}, the target may still be in IMPORT mode: {e.Message.TrimEnd('.')}. "
                + $"Run {EndImport}, then the import again.", e);
        }
    }

    private static void Verify(ImportPlan rest)
    {
        string? first = rest.Conflicts.Concat(Changes(rest)).FirstOrDefault();
        if (first is not null)
            throw new IOException($"the target still differs from the source ({first}); run the import with --plan");
    }

    private static IEnumerable<string> Changes(ImportPlan plan) =>
    [
        .. plan.Additions.Select(each => $"import {each}, id {each.Entry.Id}"),
        .. plan.Deletions.Select(each => $"soft-delete {each}"),
        .. plan.Levels.Select(each =>
            $"set {each.Subject ?? "the registry"} to {ConfigureSchemaCommand.NameOf(each.Level)}"),
    ];

    private static void PrintText(ImportPlan plan, bool isApplied)
    {
        foreach (string line in plan.Conflicts.Count > 0 ? plan.Conflicts.Select(c => $"conflict: {c}") : Changes(plan))
            Console.WriteLine(line);
        Console.WriteLine(plan.Conflicts.Count > 0
            ? $"Nothing was changed; conflicts: {plan.Conflicts.Count}"
            : $"{(isApplied ? "Imported" : "Would import")} {plan.Additions.Count} versions; "
                + $"{plan.Present} were already there");
    }

    private static void PrintJson(ImportPlan plan, bool isApplied)
    {
        Json.Print(new JsonObject
        {
            ["applied"] = isApplied,
            ["present"] = plan.Present,
            ["imports"] = plan.Additions.Select(Describe).ToJson(),
            ["deletions"] = plan.Deletions.Select(Describe).ToJson(),
            ["levels"] = plan.Levels.Select(each => new JsonObject
            {
                ["subject"] = each.Subject,
                ["compatibility"] = ConfigureSchemaCommand.NameOf(each.Level),
            }).ToJson(),
            ["conflicts"] = plan.Conflicts.ToJson(),
        });

        static JsonObject Describe(StoredVersion each) =>
            new() { ["subject"] = each.Entry.Subject, ["version"] = each.Entry.Version, ["id"] = each.Entry.Id };
    }
}
