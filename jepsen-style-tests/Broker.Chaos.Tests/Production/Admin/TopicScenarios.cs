using System.Text.Json.Nodes;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Restoring;
using Broker.Protocol.Messages;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class TopicScenarios
{
    private const string Retention = "retention.ms";

    public static async Task TopicsByCliAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.CliAsync($"topic create {name} -p 2", Topic(name, Create));
        await run.ExpectTopicAsync(name, 2);
        await run.CliAsync($"topic add-partitions {name} --partitions 3", Topic(name, Alter));
        await run.ExpectTopicAsync(name, 3);
        await run.CliAsync($"topic alter {name} -c {Retention}=7200000", Topic(name, AlterConfigs));
        await run.ExpectConfigAsync(ConfigResourceType.Topic, name, Retention, "7200000");
        await run.CliAsync($"topic alter {name} -c leader.racks=rack-2,rack-1", Topic(name, AlterConfigs));
        await run.ExpectConfigAsync(ConfigResourceType.Topic, name, "leader.racks", "rack-2,rack-1");
        await run.FillAsync();
        await run.CliAsync($"topic delete-records {name}-0 --before 1", Topic(name, Delete));
        await ExpectAsync(1, () => run.SumOffsetsAsync(name, StartPosition.Earliest));
        Assert.Contains(
            "already has a leader",
            await run.CliAsync($"topic accept-state-loss {name}-0", Cluster(Alter), Topic(name, Describe)));
        await run.CliAsync($"topic delete {name}", Topic(name, Delete));
        await run.ExpectTopicAsync(name, null);
    }

    public static async Task TopicsByHttpAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.HttpAsync("POST topics", new { name, partitions = 2 }, Topic(name, Create));
        await run.ExpectTopicAsync(name, 2);
        await run.HttpAsync($"PATCH topics/{name}", new { partitions = 3 }, Topic(name, Alter));
        await run.ExpectTopicAsync(name, 3);
        await run.HttpAsync(
            $"PATCH topics/{name}/configs", new { configs = Config(Retention, "7200000") }, Topic(name, AlterConfigs));
        await run.ExpectConfigAsync(ConfigResourceType.Topic, name, Retention, "7200000");
        await run.FillAsync();
        await run.HttpAsync($"POST topics/{name}/purge", new { }, Topic(name, Delete));
        await ExpectAsync(Records, () => run.SumOffsetsAsync(name, StartPosition.Earliest));
        await run.HttpAsync($"DELETE topics/{name}", null, Topic(name, Delete));
        await run.ExpectTopicAsync(name, null);
    }

    public static async Task TopicsByKafkaAsync(AdminScenario run)
    {
        (string name, ConfigResourceType type) = (run.Name, ConfigResourceType.Topic);
        await run.CreateFilledTopicAsync();
        await run.SdkAsync(
            sdk => sdk.Configs.ReplaceAsync(type, name, Config(Retention, "-1"), Token), Topic(name, AlterConfigs));
        await run.ExpectConfigAsync(type, name, Retention, "-1");
        Assert.Equal([name], await run.SdkAsync(
            sdk => sdk.Configs.ListResourcesAsync(type, Token),
            Cluster(DescribeConfigs), Topic(name, DescribeConfigs)));
        var described = await run.SendAsync(
            new DescribeTopicPartitionsRequest { Topics = { new() { Name = name } } }, Topic(name, Describe));
        Assert.Equal(Partitions, described.Topics[0].Partitions.Count);

        BrokerDescription leader = (await run.Root.Admin.DescribeClusterAsync(Token)).Brokers
            .Single(broker => broker.Id == described.Topics[0].Partitions[0].LeaderId);
        var disk = await run.SdkAsync(
            sdk => sdk.Disks.DescribeAsync(leader, Token), Cluster(Describe), Topic(name, Describe));
        Assert.Contains(run.First, disk.Replicas.Keys);
    }

    public static async Task RestoresAsync(AdminScenario run)
    {
        // Consecutive names hash to all partitions of the offsets topic, so the metadata leader must call others.
        string name = run.Name;
        string[] groups = [$"{name}.a", $"{name}.b", $"{name}.c"];
        await run.CreateFilledTopicAsync();
        foreach (string group in groups)
            await run.Root.Groups.ResetAsync(group, [new(run.First, null, new Offset(1))], Token);
        await WaitForBackupAsync(run);
        await run.Root.Admin.DeleteTopicAsync(name, Token);

        TopicRestoreRequest request = new(name) { WithGroups = true };
        TopicRestorePlan plan = await run.RunAsync(RestoreOperations.Plan, request, GrantsFor(name));
        Assert.Equal(groups, Assert.Single(plan.Topics).Groups);
        await run.RunAsync(RestoreOperations.Start, request, GrantsFor(name));
        await run.HttpAsync(
            "POST restores",
            new { topic = name, point = plan.Point, newName = $"{name}.http", withGroups = true },
            GrantsFor($"{name}.http"));
        await run.CliAsync(
            $"topic restore {name} --point {plan.Point} --as {name}.cli --with-groups --yes",
            [.. GrantsFor($"{name}.cli"), Topic($"{name}.cli", Describe)]);
        foreach (string copy in new[] { name, $"{name}.http", $"{name}.cli" })
        {
            await ExpectAsync(null, async () =>
                (await run.RunAsync(RestoreOperations.List, new(copy), Topic(copy, Describe))).Restores
                    .SingleOrDefault());
            Assert.Equal(Records, await run.SumOffsetsAsync(copy, StartPosition.Latest));
            foreach (string group in groups)
                Assert.Equal(new Offset(1), (await run.Root.Groups.ListOffsetsAsync(group, Token))[new(copy, 0)]);
        }

        Grant[] GrantsFor(string copy) =>
            [Cluster(Alter), Topic(name, Read), Topic(copy, Create), Group($"{name}.*", Read)];
    }

    public static async Task BackupPointsAsync(AdminScenario run)
    {
        await run.CreateFilledTopicAsync();
        long point = await NumberOfAsync("backup create");
        await run.Root.Restores.PlanAsync(new(run.Name) { NewName = $"{run.Name}.copy", Point = point }, Token);
        Assert.Contains($"point {point} of", await run.CliAsync($"backup list --point {point}", Cluster(Describe)));
        Assert.True(await IsPinnedAsync(point));

        await run.CliAsync($"backup unpin --point {point}", Cluster(Alter));
        Assert.False(await IsPinnedAsync(point));
        point = await NumberOfAsync("backup pin");
        Assert.True(await IsPinnedAsync(point));
        await run.RunAsync(BackupOperations.Pin, new(point, IsPinned: false), Cluster(Alter));
        Assert.False(await IsPinnedAsync(point));

        BackupProgress progress = await run.RunAsync(BackupOperations.Create, new(), Cluster(Alter));
        await ExpectAsync(true, async () =>
        {
            progress = await run.RunAsync(BackupOperations.Create, new(progress.First), Cluster(Alter));
            return progress.Point is not null;
        });
        Assert.True(await IsPinnedAsync(progress.Point!.Number));

        async Task<long> NumberOfAsync(string line) =>
            (long)JsonNode.Parse(await run.CliAsync($"{line} --format json", Cluster(Alter)))!["number"]!;

        async Task<bool> IsPinnedAsync(long number) =>
            (await run.RunAsync(BackupOperations.List, new(), Cluster(Describe))).Points
                .Any(each => each.Number == number && each.IsPinned);
    }

    /// <summary>Waits for a point that was begun after the call, and therefore has a new topic.</summary>
    public static async Task WaitForBackupAsync(AdminScenario run)
    {
        string marker = $"{run.Name}.marker";
        await run.Root.Admin.CreateTopicAsync(marker, new() { Partitions = 1 }, Token);
        await ExpectAsync(true, async () =>
        {
            try
            {
                await run.Root.Restores.PlanAsync(new(marker) { NewName = $"{marker}.copy" }, Token);
                return true;
            }
            catch (RequestException missing) when (missing.Code == ErrorCode.ResourceNotFound)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(500), Token);
                return false;
            }
        });
    }
}
