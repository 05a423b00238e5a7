using System.Text.Json.Nodes;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Lag;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class QueueScenarios
{
    private const string DeliveryLimit = "share.delivery.count.limit";

    public static async Task QueuesByCliAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.CliAsync($"queue create {name} -p {Partitions}", ToCreate(name));
        foreach ((string command, string limit) in new[] { ("alter", "7"), ("configure", "8") })
        {
            await run.CliAsync($"queue {command} {name} -c {DeliveryLimit}={limit}", Group(name, AlterConfigs));
            await run.ExpectConfigAsync(ConfigResourceType.Group, name, DeliveryLimit, limit);
        }

        await FillDeadLettersAsync(run);
        Assert.Contains("no receiver", await run.CliAsync($"queue release {name}", Group(name, Read)));
        await run.CliAsync($"queue redrive {name}", ToRedrive(name));
        await SettleAsync(run, Records, "accept");
        await run.FillAsync();
        await run.CliAsync($"queue reset {name} --topic {name} --to latest --accept-data-loss {name}", ToWork(name));
        await ExpectBacklogAsync(run, 0);
        await run.FillAsync();
        string jobs = await run.CliAsync($"queue peek {name}", ToPeek(name));
        Assert.Equal(Records, jobs.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.Contains($"purged {Records} ", await run.CliAsync($"queue purge {name}", ToWork(name)));
        await run.CliAsync($"queue delete {name}", ToDelete(name));
        await ExpectDeletedAsync(run);
    }

    public static async Task QueuesByHttpAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.HttpAsync("POST queues", new { name, partitions = Partitions }, ToCreate(name));
        await run.HttpAsync(
            $"PATCH groups/{name}/configs", new { configs = Config(DeliveryLimit, "7") }, Group(name, AlterConfigs));
        await run.ExpectConfigAsync(ConfigResourceType.Group, name, DeliveryLimit, "7");
        await FillDeadLettersAsync(run);
        await run.HttpAsync($"POST queues/{name}/redrive", new { }, ToRedrive(name));
        await SettleAsync(run, Records, "accept");
        await run.FillAsync();
        await run.HttpAsync($"POST queues/{name}/offsets/reset", new { topic = name, to = "latest" }, ToWork(name));
        await ExpectBacklogAsync(run, 0);
        await run.FillAsync();
        JsonNode page = await run.HttpAsync($"GET queues/{name}/jobs", null, ToPeek(name));
        JsonNode purge = await run.HttpAsync($"POST queues/{name}/purge", new { }, ToWork(name));
        JsonNode release = await run.HttpAsync($"POST queues/{name}/release", new { }, Group(name, Read));
        Assert.Equal(
            (Records, Records, 0), (page["records"]!.AsArray().Count, (int)purge["purged"]!, (int)release["jobs"]!));
        await run.HttpAsync($"DELETE queues/{name}", null, ToDelete(name));
        await ExpectDeletedAsync(run);
    }

    public static async Task QueuesByOperationAsync(AdminScenario run)
    {
        string name = run.Name;
        Assert.True((await run.RunAsync(QueueOperations.Create, new(name, Partitions), ToCreate(name))).Created);
        await FillDeadLettersAsync(run);
        QueueUsage usage = await run.RunAsync(
            QueueOperations.DescribeUsage, new(name), Group(name, Describe), Topic($"{name}.dlq", Describe));
        Assert.Equal(Records, usage.DeadLetters);
        LagList lags = await run.RunAsync(LagOperations.List, new(name), Group(name, Describe), Topic(name, Describe));
        Assert.All(lags.Groups, each => Assert.Equal(name, each.Group));
        Assert.Equal(new(0, 0), await run.RunAsync(QueueOperations.Release, new(name, 1000), Group(name, Read)));
        await run.RunAsync(
            QueueOperations.RedriveRecord, new(name, 0, 0), Group(name, Read, DescribeConfigs),
            Topic($"{name}.dlq", Read), Topic(name, Write));
        await SettleAsync(run, 1, "accept");
        for (RedriveResponse? step = null; step is not { IsComplete: true };)
            step = await run.RunAsync(QueueOperations.Redrive, new(name, Cursor: step?.Cursor), ToRedrive(name));
        await SettleAsync(run, Records - 1, "accept");
        await run.FillAsync();
        Assert.Equal(new(name), await run.RunAsync(QueueOperations.DescribeName, new(name), Topic(name, Describe)));
        QueuePage listed =
            await run.RunAsync(QueueOperations.List, new(Id: name), Group(name, Describe), Topic(name, Describe));
        Assert.Equal(Records, Assert.Single(listed.Queues).Backlog);
        Assert.Equal(Records, (await run.RunAsync(QueueOperations.Peek, new(name), ToPeek(name))).Jobs.Count);
        Assert.Equal(Records, (await run.RunAsync(QueueOperations.Purge, new(name), ToWork(name))).Purged);
        Assert.True((await run.RunAsync(QueueOperations.Delete, new(name), ToDelete(name))).WasQueue);
        await ExpectDeletedAsync(run);
    }

    /// <summary>The dead-letter topic returns with the redrive's group, even without <c>--with-groups</c>.</summary>
    public static async Task QueueRestoreAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.Root.Queues.CreateAsync(name, new() { Partitions = Partitions }, Token);
        await FillDeadLettersAsync(run);
        await run.Root.Queues.RedriveAsync(name, null, Token);
        await TopicScenarios.WaitForBackupAsync(run);
        await run.Root.Queues.DeleteAsync(name, force: true, Token);

        await run.CliAsync(
            $"topic restore {name} --yes",
            [Cluster(Alter), .. ToCreate(name), Topic($"{name}.dlq", Read), Group($"{name}.redrive", Read)]);
        await SettleAsync(run, Records, "reject");
        await ExpectDeadLettersAsync(run);
    }

    public static async Task ShareGroupsAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.CreateFilledTopicAsync();
        await run.RunAsync(
            QueueOperations.ApplySafeDefaults, new(name), Group(name, AlterConfigs), Topic(name, Read),
            Topic($"{name}.dlq", Create, Write));
        await SettleAsync(run, Records, "reject");
        await ExpectDeadLettersAsync(run);
        Assert.Empty((await run.SdkAsync(sdk => sdk.Queues.DescribeAsync(name, Token), Group(name, Describe))).Members);
        Assert.NotEmpty(await run.SdkAsync(
            sdk => sdk.Queues.ListOffsetsAsync(name, Token), Group(name, Describe), Topic(name, Describe)));
        await run.CliAsync($"queue delete {name} --topic {name}", Group(name, Delete), Topic(name, Read));
        Assert.Empty(await run.Root.Queues.ListOffsetsAsync(name, Token));
    }

    public static Grant[] ToCreate(string name) =>
        [Group(name, Read, AlterConfigs), Topic(name, Create, Read), Topic($"{name}.dlq", Create, Write)];

    public static Grant[] ToWork(string name) => [Group(name, Read), Topic(name, Read)];

    public static Grant[] ToDelete(string name) =>
        [Group(name, Delete, AlterConfigs), Topic(name, Delete), Topic($"{name}.dlq", Delete)];

    public static Task ExpectDeadLettersAsync(AdminScenario run) => ExpectAsync<long?>(
        Records, async () => (await run.Root.Queues.DescribeUsageAsync(run.Name, Token))!.DeadLetters);

    public static Task ExpectBacklogAsync(AdminScenario run, long? backlog) => ExpectAsync(
        backlog, async () => (await run.Root.Queues.ListOffsetsAsync(run.Name, Token)).Sum(each => each.Backlog));

    public static Task ExpectDeletedAsync(AdminScenario run) =>
        Task.WhenAll(run.ExpectTopicAsync(run.Name, null), run.ExpectTopicAsync($"{run.Name}.dlq", null));

    private static Grant[] ToPeek(string name) => [Group(name, Describe), Topic(name, Read)];

    private static Grant[] ToRedrive(string name) =>
    [
        Group(name, Describe, DescribeConfigs), Topic($"{name}.dlq", Read), Topic(name, Write),
        Group($"{name}.redrive", Read), Transaction($"{name}.redrive", Write),
    ];

    private static async Task FillDeadLettersAsync(AdminScenario run)
    {
        await run.FillAsync();
        await SettleAsync(run, Records, "reject");
        await ExpectDeadLettersAsync(run);
    }

    private static Task SettleAsync(AdminScenario run, int count, string outcome)
    {
        (string name, int settled) = (run.Name, 0);
        return ExpectAsync(count, async () =>
        {
            JsonNode batch = await run.HttpAsync(
                $"POST queues/{name}/receive", new { topic = name, limit = 100, waitMs = 2000 }, ToWork(name));
            string[] receipts = [.. batch["records"]!.AsArray().Select(record => (string)record!["receipt"]!)];
            if (receipts.Length > 0)
                await run.HttpAsync($"POST queues/{name}/acknowledge", new { receipts, outcome }, ToWork(name));
            return settled += receipts.Length;
        });
    }
}
