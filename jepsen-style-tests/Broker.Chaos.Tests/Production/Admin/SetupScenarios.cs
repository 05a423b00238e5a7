using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Harness.Drills;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Network;
using Broker.Client;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Copying;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class SetupScenarios
{
    public static async Task SetupFilesAsync(AdminScenario run)
    {
        string name = run.Name;
        Grant reads = Topic($"{name}*", Describe, DescribeConfigs);
        await (run with { Input = $"topics: [{{name: {name}, partitions: 2}}]" })
            .CliAsync("apply - --yes", reads, Topic(name, Create));
        await run.ExpectTopicAsync(name, 2);
        Assert.Contains("partitions: 2", await run.CliAsync($"export --prefix {name}", reads));
        Visibility own = await run.RunAsync(AccessOperations.DescribeVisibility, new([name]), reads);
        Assert.False(own.Hidden.HasFlag(ListedKinds.Topics));
        Assert.Equal(ListedKinds.All, (await run.RunAsync(AccessOperations.DescribeVisibility, new([]), reads)).Hidden);
        var plan = await run.HttpAsync(
            "POST setup/plan", new { topics = new[] { new { name, partitions = 3 } } }, Cluster(Describe), reads,
            Topic(name, Alter));
        Assert.Contains("1 to change", $"{plan["summary"]}");
        await (run with { Input = "topics: []" })
            .CliAsync($"apply - --yes --prune --prefix {name} --accept-data-loss {name}", reads, Topic(name, Delete));
        await run.ExpectTopicAsync(name, null);
    }

    /// <summary>From a single broker, whose first record is deleted so that the offsets differ.</summary>
    public static async Task MigrationAsync(AdminScenario run)
    {
        (string name, CancellationToken token) = (run.Name, AdminScenario.Token);
        string folder = Directory.CreateDirectory(Path.Combine(run.Profile.Folder, name)).FullName;
        await using LoopbackNetwork network = new();
        await using NodeCluster old = new(folder, 1, network, [Tree.Broker], replicas: 1);
        await old.BootstrapAsync(token);
        await using BrokerClient source = BrokerClient.Create(old.Connection);
        await source.Admin.CreateTopicAsync(name, new() { Partitions = 1 }, token);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        await WriteAsync(source, 0, 1, 2);
        await source.Admin.DeleteRecordsAsync(run.First, new(1), token);
        await source.Groups.ResetAsync(name, [new(run.First, null, new(2))], token);

        Grant[] creates = [Topic(name, Describe, DescribeConfigs, Create)];
        Grant reads = Topic(name, Read, DescribeConfigs);
        await run.CliAsync($"migrate plan --from {old.Bootstrap} -o {folder}", creates);
        await run.CliAsync($"apply {folder}/mirror.yaml --yes", creates);
        await run.ExpectTopicAsync(name, 1);
        await WriteAsync(run.Root, 1, 2);
        Assert.Contains("is complete", await run.CliAsync($"migrate verify --from {old.Bootstrap}", reads));
        await run.CliAsync($"migrate offsets --from {old.Bootstrap}", reads, Group(name, Read));
        Assert.Equal(1, (await run.Root.Groups.ListOffsetsAsync(name, token))[run.First].Value);

        async Task WriteAsync(BrokerClient client, params byte[] values)
        {
            await using Producer producer = client.CreateProducer();
            foreach (byte value in values)
                await producer.SendAsync(new() { Topic = name, Value = new[] { value }, Timestamp = now }, token);
        }
    }

    public static async Task OffsetCopyAsync(AdminScenario run)
    {
        (string name, CancellationToken token) = (run.Name, AdminScenario.Token);
        string folder = Directory.CreateDirectory(Path.Combine(run.Profile.Folder, name)).FullName;
        await using LoopbackNetwork network = new();
        await using NodeCluster old = new(folder, 1, network, [Tree.Broker], replicas: 1);
        await old.BootstrapAsync(token);
        await using BrokerClient source = BrokerClient.Create(old.Connection);
        foreach (string topic in (string[])[name, $"{name}-cancelled", $"{name}-released"])
            await source.Admin.CreateTopicAsync(topic, new() { Partitions = 1 }, token);
        await using (Producer producer = source.CreateProducer())
        {
            foreach (byte value in (byte[])[0, 1, 2])
                await producer.SendAsync(new() { Topic = name, Value = new[] { value } }, token);
        }

        await source.Admin.DeleteRecordsAsync(run.First, new(1), token);
        await source.Groups.ResetAsync(name, [new(run.First, null, new(2))], token);

        Grant copies = Topic($"{name}*", Create, DescribeConfigs, Read, Write, Alter, Delete);
        await run.CliAsync($"migrate copy --from {old.Bootstrap} --until-caught-up", copies);
        await run.CliAsync($"migrate cancel --prefix {name}-cancelled --yes", Topic($"{name}*", Delete));
        await run.ExpectTopicAsync($"{name}-cancelled", null);
        CopyList listed = await run.RunAsync(CopyOperations.List, new(), Topic($"{name}-released", Describe));
        Assert.Empty(
            (await run.RunAsync(CopyOperations.Change, new(CopyAction.Release, listed.Copies), copies)).Refusals);
        await run.CliAsync(
            $"migrate cutover --from {old.Bootstrap} --exclude {name}-* --quiet-time 0", copies, Group(name, Read));
        Assert.Equal(2, (await run.Root.Groups.ListOffsetsAsync(name, token))[run.First].Value);
        await using Producer moved = run.Root.CreateProducer();
        Assert.Equal(3, (await moved.SendAsync(new() { Topic = name, Value = new byte[1] }, token)).Offset.Value);
    }
}
