using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Workflows.Deployment;
using Broker.Workflows.Migration;
using Broker.Workflows.Migration.Planning;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate plan --from SERVERS</c></summary>
internal sealed class PlanMigrationCommand : MigrateCommand
{
    private readonly Option<string> _output = new("--output", "-o")
    {
        Description = "The directory for the files",
        DefaultValueFactory = _ => "migration",
    };

    private readonly Option<bool> _overwrite = new("--overwrite") { Description = "Replace an earlier plan's files" };

    private readonly Option<string> _scan = new("--scan")
    {
        Description = "The topics to read for records that would stop MirrorMaker",
        DefaultValueFactory = _ => "compacted",
    };

    private readonly Option<long?> _recordBytes = new("--max-record-bytes")
    {
        Description = "Allow for records of this size before compression, without scanning for them",
    };

    public PlanMigrationCommand()
        : base("plan", "List what will not work, and write the setup files and MirrorMaker's configuration")
    {
        _scan.AcceptOnlyFromAmong("compacted", "all", "none");
        Options.AddAll(_output, _overwrite, _scan, _recordBytes, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(ClusterPair clusters, ParseResult parsed)
    {
        string folder = parsed.GetRequiredValue(_output);
        if (folder == "" || File.Exists(folder))
            throw new UsageException($"--output '{folder}': name a directory");
        string[] names = [MigrationPlan.MirrorFile, MigrationPlan.MirrorMakerFile, MigrationPlan.FinalFile];
        string[] paths = [.. names.Select(name => Path.Combine(folder, name))];
        if (!parsed.GetValue(_overwrite) && Array.Find(paths, File.Exists) is { } existing)
            throw new UsageException($"{existing} exists; add --overwrite, or choose another --output");

        long recordBytes = parsed.GetValue(_recordBytes) ?? 1;
        if (recordBytes is < 1 or > MigrationPlan.RecordBytesLimit)
            throw new UsageException($"--max-record-bytes {recordBytes}: use 1 to {MigrationPlan.RecordBytesLimit}");

        await clusters.CheckAsync();
        MigrationPlan plan = new(clusters) { Scan = parsed.GetRequiredValue(_scan), MaxRecordBytes = recordBytes };
        await plan.CreateAsync(
            new(MirrorConfig.Source, SourceConnection, SourceProfile), new(MirrorConfig.Target, Connection, Profile));

        if (File.Exists(paths[1]) && !AtomicFile.Has(paths[1], Encoding.UTF8.GetBytes(plan.Files[names[1]])))
            plan.Findings.Notes.Add($"{paths[1]} has changed; restart MirrorMaker");

        if (await StopsAtAsync($"write {string.Join(", ", paths)}", check => Warn(check, plan.Findings)))
        {
            ExitCode = plan.Findings.Problems is [] ? 0 : FoundProblems;
            return null;
        }

        // A standby may need the earlier files at any moment, so each is replaced whole.
        Directory.CreateDirectory(folder);
        foreach ((string name, string path) in names.Zip(paths))
        {
            // Scheduled runs can overlap.
            string temporary = $"{path}.{Path.GetRandomFileName()}";
            try
            {
                await File.WriteAllTextAsync(temporary, plan.Files[name], CancellationToken.None);
                File.Move(temporary, path, overwrite: true);
            }
            finally
            {
                File.Delete(temporary);
            }
        }

        int topics = (await clusters.TopicsAsync()).Length;
        ExitCode = plan.Findings.Problems is [] ? 0 : FoundProblems;
        return new(
            new JsonObject
            {
                ["topics"] = topics,
                ["files"] = paths.ToJson(),
                ["problems"] = plan.Findings.Problems.ToJson(),
                ["notes"] = plan.Findings.Notes.ToJson(),
            },
            Block.Of("note", plan.Findings.Notes),
            Block.Of("problem", plan.Findings.Problems),
            $"Planned {CountText.Of(topics, "topic")}; problems: {plan.Findings.Problems.Count}. Next:",
            $"  1. {Shell.Command($"broker apply {paths[2]} --yes")}",
            "  2. broker migrate copy, with the same options",
            "  3. Stop the clients, and run `broker migrate cutover`.",
            "Or with MirrorMaker, which changes the offsets:",
            $"  1. {Shell.Command($"broker apply {paths[0]} --yes")}",
            $"  2. connect-mirror-maker.sh {paths[1]}",
            "  3. Stop the clients, and repeat `broker migrate verify` until the copy is complete.",
            "  4. Stop MirrorMaker, and run `broker migrate offsets`.",
            $"  5. {Shell.Command($"broker apply {paths[2]} --yes")}");
    }
}
