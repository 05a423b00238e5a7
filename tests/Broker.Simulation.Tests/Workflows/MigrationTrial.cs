using Broker.Client;
using Broker.Model.Acls;
using Broker.Workflows.Migration;
using Broker.Workflows.Migration.Copying;
using Broker.Workflows.Migration.Groups;

namespace Broker.Simulation.Tests.Workflows;

/// <summary>A step of the migration of two topics and a group.</summary>
internal abstract class MigrationTrial(WorkflowWorld world, string prefix) : Trial(world, prefix)
{
    protected string Orders => $"{Prefix}orders";

    protected string Group => $"{Prefix}readers";

    protected Dictionary<string, Func<Task>> TopicChanges => new()
    {
        ["create a topic"] = () => CreateAsync($"{Prefix}late"),
        ["hide a new topic"] = async () =>
        {
            await Source.HideAsync(AclResourceType.Topic, $"{Prefix}hidden");
            await CreateAsync($"{Prefix}hidden");
        },
        ["add a partition"] = () => Source.Admin.Admin.AddPartitionsAsync(Orders, 3),
    };

    protected Dictionary<string, Func<Task>> DataChanges => new(TopicChanges)
    {
        ["produce"] = () => Source.ProduceAsync(Orders, 1, 1),
        ["change a config in the source"] = () => Source.SetAsync(Orders, "retention.ms", "-1"),
        ["change a config in the target"] = () => Target.SetAsync(Orders, "max.message.bytes", "5000"),
        ["deny access in the source"] = () => Source.Admin.Acls.CreateAsync(
            [new("User:eve", AclOperation.Read, AclResourceType.Topic, Orders) { Permission = AclPermission.Deny }]),
        ["grant access in the target"] = () =>
            Target.Admin.Acls.CreateAsync([new("User:eve", AclOperation.Read, AclResourceType.Topic, Orders)]),
    };

    protected Dictionary<string, Func<Task>> GroupChanges => new()
    {
        ["commit"] = () => Source.CommitAsync(Group, Orders, 3),
        ["start a group"] = () => Source.CommitAsync($"{Prefix}late", Orders, 1),
        ["hide a new group"] = async () =>
        {
            await Source.HideAsync(AclResourceType.Group, $"{Prefix}hidden");
            await Source.CommitAsync($"{Prefix}hidden", Orders, 1);
        },
    };

    /// <summary>The topics of the target that are closed to writers.</summary>
    protected string Closed => string.Join(
        ' ',
        Target.TopicsWith(Prefix).Where(at => Target.Image.RunningCopyOf(at.Id) is not null).Select(at => at.Name));

    public override void Prepare() => World.Do(async () =>
    {
        // A migration compares every DENY, so those of earlier trials would fail this one.
        await Source.Admin.Acls.DeleteAsync([new() { Permission = AclPermission.Deny }]);
        await Target.Admin.Acls.DeleteAsync([new() { Permission = AclPermission.Deny }]);
        await Source.CreateAsync(Orders, partitions: 2);
        await Source.ProduceAsync(Orders, 0, 4);
        await CreateAsync($"{Prefix}payments");
        await Source.CommitAsync(Group, Orders, 2);
    });

    protected abstract Task<bool> RunAsync(ClusterPair clusters);

    protected override async Task<bool> RunAsync(ClientProcess process)
    {
        await using BrokerClient source = process.Connect(Source.Site);
        await using BrokerClient target = process.Connect(Target.Site);
        return await RunAsync(PairOf(source, target) with { Progress = process.Report });
    }

    protected ClusterPair PairOf(BrokerClient source, BrokerClient target) =>
        new(new(source, null, default), new(target, null, default), new([Prefix], []))
        {
            SourceRegistry = new(null, null, source.Options, source) { IgnoresVariable = true },
            TargetRegistry = new(null, null, target.Options, target) { IgnoresVariable = true },
        };

    protected async Task CreateAsync(string topic)
    {
        await Source.CreateAsync(topic);
        await Source.ProduceAsync(topic, 0, 2);
    }

    protected Task<CopyResult> CopyAsync() =>
        new TopicCopy(PairOf(Source.Admin, Target.Admin)) { EndsWhenCurrent = true }.RunAsync();

    protected void Copy() => World.Require(World.Do(CopyAsync).Problems is [], "the admin's copy fails");

    protected void CutOver(params string[] skipped)
    {
        Cutover cutover = new(PairOf(Source.Admin, Target.Admin)) { Skipped = skipped };
        World.Do(cutover.RunAsync);
        World.Require(cutover.Findings.Problems is [], string.Join("; ", cutover.Findings.Problems));
    }

    protected (string, string) Compare(Func<Cluster, Task<string>> read) =>
        (World.Do(() => read(Source)), World.Do(() => read(Target)));

    protected IEnumerable<(string, string)> CompareData() =>
    [
        (Source.Describe(Prefix), Target.Describe(Prefix)),
        Compare(cluster => cluster.ReadAsync(Prefix)),
        Compare(async cluster =>
            string.Concat((await cluster.Admin.Acls.ListAsync()).Where(at => at.ResourceName == Orders))),
    ];
}

internal sealed class CopyTrial(WorkflowWorld world, string prefix) : MigrationTrial(world, prefix)
{
    public override Dictionary<string, Func<Task>> Disturbances => TopicChanges;

    protected override async Task<bool> RunAsync(ClusterPair clusters)
    {
        CopyResult result = await new TopicCopy(clusters) { EndsWhenCurrent = true }.RunAsync();
        Array.ForEach(result.Problems, clusters.Progress);
        return result.Problems is [];
    }

    protected override string Progress() => Closed + World.Do(() => Target.ReadAsync(Prefix));

    protected override IEnumerable<(string Expected, string Actual)> Observe() => CompareData();
}

internal sealed class CutoverTrial(WorkflowWorld world, string prefix) : MigrationTrial(world, prefix)
{
    public override Dictionary<string, Func<Task>> Disturbances => new(DataChanges.Concat(GroupChanges))
    {
        ["delete a copy"] = () => Target.DeleteAsync($"{Prefix}payments"),
        ["rewind a group in the target"] = () => Target.CommitAsync(Group, Orders, 0),
    };

    public override void Prepare()
    {
        base.Prepare();
        Copy();
    }

    protected override async Task<bool> RunAsync(ClusterPair clusters)
    {
        Cutover run = new(clusters) { QuietTime = TimeSpan.FromMilliseconds(100), Timeout = TimeSpan.FromSeconds(2) };
        await run.RunAsync();
        run.Findings.Problems.ForEach(clusters.Progress);
        return run.Findings.Problems is [];
    }

    protected override string Progress() => Closed;

    protected override IEnumerable<(string Expected, string Actual)> Observe() =>
        [("", Closed), .. CompareData(), Compare(cluster => cluster.ReadOffsetsAsync(Prefix))];
}

internal sealed class CancelTrial(WorkflowWorld world, string prefix) : MigrationTrial(world, prefix)
{
    private readonly bool _keepsData = world.Queue.Chance(0.5);

    public override Dictionary<string, Func<Task>> Disturbances => new()
    {
        ["hide a copy"] = () => Target.HideAsync(AclResourceType.Topic, Orders),
        ["copy a new topic"] = async () =>
        {
            await CreateAsync($"{Prefix}late");
            await CopyAsync();
        },
    };

    public override void Prepare()
    {
        base.Prepare();
        Copy();
    }

    protected override async Task<bool> RunAsync(ClusterPair clusters)
    {
        CopyCancellation run = new(clusters.Target.Client, clusters.Selection, default) { KeepsData = _keepsData };
        string[] problems = (await run.RunAsync()).Problems;
        Array.ForEach(problems, clusters.Progress);
        return problems is [];
    }

    protected override string Progress() => Closed;

    protected override IEnumerable<(string Expected, string Actual)> Observe() =>
        [("", Closed), _keepsData ? Compare(cluster => cluster.ReadAsync(Orders)) : ("", Target.Describe(Prefix))];
}

/// <summary>It only reads, so only the changes before its start count.</summary>
internal sealed class VerifyTrial(WorkflowWorld world, string prefix) : MigrationTrial(world, prefix)
{
    public override Dictionary<string, Func<Task>> Disturbances => DataChanges;

    public override void Prepare()
    {
        base.Prepare();
        Copy();
    }

    protected override async Task<bool> RunAsync(ClusterPair clusters)
    {
        Verification run = new(clusters);
        await run.RunAsync();
        run.Findings.Problems.ForEach(clusters.Progress);
        return run.IsComplete;
    }

    protected override string Progress() => "";

    protected override IEnumerable<(string Expected, string Actual)> Observe() => CompareData();
}

internal sealed class OffsetsTrial(WorkflowWorld world, string prefix) : MigrationTrial(world, prefix)
{
    public override Dictionary<string, Func<Task>> Disturbances => GroupChanges;

    public override void Prepare()
    {
        base.Prepare();
        Copy();
        CutOver(skipped: Group);
    }

    protected override async Task<bool> RunAsync(ClusterPair clusters)
    {
        OffsetMigration run = new(clusters);
        await run.RunAsync();
        foreach (string line in run.Groups.SelectMany(at => at.Errors.Concat(at.Inexact)).Concat(run.Problems))
            clusters.Progress(line);
        return run.IsComplete;
    }

    protected override string Progress() => World.Do(() => Target.ReadOffsetsAsync(Prefix));

    protected override IEnumerable<(string Expected, string Actual)> Observe() =>
        [Compare(cluster => cluster.ReadOffsetsAsync(Prefix))];
}
