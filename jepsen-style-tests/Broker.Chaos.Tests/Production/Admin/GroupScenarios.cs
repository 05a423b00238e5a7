using Broker.Chaos.Harness.Operators.Operations;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Groups;
using Broker.Model;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class GroupScenarios
{
    public static async Task GroupsAsync(AdminScenario run)
    {
        string name = run.Name;
        Grant[] toReset = [Group(name, Read), Topic(name, Read)];
        await run.CreateFilledTopicAsync();
        await CreateGroupAsync();
        await run.CliAsync($"group reset {name} --topic {name} --to latest", toReset);
        Assert.Equal(Records, await SumCommittedAsync());
        await run.HttpAsync($"POST groups/{name}/offsets/reset", new { topic = name, offset = 1 }, toReset);
        Assert.Equal(Partitions, await SumCommittedAsync());
        await run.SdkAsync(
            sdk => sdk.Groups.DeleteOffsetsAsync(name, [run.First], Token), Group(name, Delete), Topic(name, Read));
        Assert.Equal(Partitions - 1, await SumCommittedAsync());
        var listed = await run.SdkAsync(sdk => sdk.Groups.ListAsync(Token), Group(name, Describe));
        Assert.Equal(name, Assert.Single(listed.Groups).Id);

        Grant[] toForget = [Group(name, Delete), Topic(name, Read)];
        await run.CliAsync($"group delete-offsets {name} --topic {name}", toForget);
        Assert.Equal(0, await SumCommittedAsync());
        await CreateGroupAsync();
        await run.HttpAsync($"DELETE groups/{name}/offsets/{name}", null, toForget);
        Assert.Equal(0, await SumCommittedAsync());
        await CreateGroupAsync();
        string configs = await run.CliAsync(
            $"group configure {name} --config consumer.session.timeout.ms=50000", Group(name, AlterConfigs));
        Assert.Contains("50000", configs, StringComparison.Ordinal);

        await run.CliAsync($"group delete {name}", Group(name, Delete));
        Assert.Equal(0, await SumCommittedAsync());
        await CreateGroupAsync();
        await run.HttpAsync($"DELETE groups/{name}", null, Group(name, Delete));
        Assert.Equal(0, await SumCommittedAsync());

        Task CreateGroupAsync() => run.Root.Groups.ResetAsync(name, [new(run.First, null, new Offset(1))], Token);

        async Task<long> SumCommittedAsync() =>
            (await run.Root.Groups.ListOffsetsAsync(name, Token)).Values.Sum(offset => offset.Value);
    }

    public static async Task MembersAsync(AdminScenario run)
    {
        string name = run.Name;
        Grant[] grants = [Group(name, Describe), Topic(name, Describe)];
        await run.CreateFilledTopicAsync();
        await using var consumer = run.Root.CreateConsumer<string, string>(new()
        {
            GroupId = name,
            Protocol = RebalanceProtocol.Consumer,
            OffsetReset = OffsetResetPolicy.Earliest,
        });
        consumer.Subscribe([name]);
        await using var records = consumer.ReadAsync(Token).GetAsyncEnumerator(Token);
        Assert.True(await records.MoveNextAsync());

        Assert.Single((await run.SdkAsync(sdk => sdk.Groups.DescribeConsumerGroupAsync(name, Token), grants)).Members);
        Assert.Single((await run.HttpAsync($"GET groups/{name}", null, grants))["members"]!.AsArray());
        await StreamThreadsAsync(run with { Name = $"{name}-streams" });
    }

    private static async Task StreamThreadsAsync(AdminScenario run)
    {
        (string name, string changelog) = (run.Name, $"{run.Name}-changelog");
        Grant[] toDescribe = [Group(name, Describe), Topic(name, Describe), Topic(changelog, Describe)];
        await run.Root.Admin.CreateTopicAsync(name, new() { Partitions = 1 }, Token);
        await run.HttpAsync(
            $"PATCH groups/{name}/configs",
            new { configs = Config("streams.session.timeout.ms", "3600000") },
            Group(name, AlterConfigs));

        await run.SdkAsync(
            sdk => ExpectAsync(1, () => CountTasksAsync(sdk)),
            [.. toDescribe, Group(name, Read), Topic(changelog, Create)]);

        var group = await run.SdkAsync(sdk => sdk.Groups.DescribeAsync(name, Token), toDescribe);
        Assert.Equal([run.First], Assert.Single(group.Members).Assigned!);
        Assert.Contains("0_0", await run.CliAsync($"group describe {name}", toDescribe), StringComparison.Ordinal);
        var streams = (await run.HttpAsync($"GET groups/{name}", null, toDescribe))["streams"]!;
        Assert.Equal("0_0", (string?)streams["members"]![0]!["activeTasks"]![0]);
        await run.SdkAsync(sdk => sdk.Groups.RemoveMemberAsync(name, group.Members[0], Token), Group(name, Read));
        await run.SdkAsync(sdk => sdk.Groups.DeleteAsync(name, Token), Group(name, Delete));

        async Task<int> CountTasksAsync(BrokerClient sdk)
        {
            var joined = await new CoordinatorCalls(sdk.Options, sdk.Connections, sdk.AdminClient)
                .AskAsync(name, RunStreams.JoinOf(name, name, changelog), response => response.ErrorCode, Token);
            return joined.OrThrow("the join failed").ActiveTasks!.Count;
        }
    }

    public static async Task TransactionsAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.Root.Admin.CreateTopicAsync(name, new() { Partitions = 1 }, Token);
        await using (Producer fenced = await BeginAsync())
        {
            var listed = await run.SdkAsync(sdk => sdk.Transactions.ListAsync(Token), Transaction(name, Describe));
            Assert.Equal("Ongoing", Assert.Single(listed).State);
            await run.CliAsync($"transaction abort {name} --yes", Transaction(name, Write));
            await ExpectAsync(null, FindOpenAsync);
        }

        await using Producer forced = await BeginAsync();
        ProducerDescription open = (await FindOpenAsync())!;
        await run.SdkAsync(sdk => sdk.Transactions.ForceAbortAsync(open, Token), Cluster(Alter), Topic(name, Read));
        await ExpectAsync(null, FindOpenAsync);

        async Task<Producer> BeginAsync()
        {
            Producer producer =
                run.Root.CreateProducer(new() { TransactionalId = name, TransactionTimeout = TimeSpan.FromMinutes(9) });
            await producer.BeginTransactionAsync(Token);
            await producer.SendAsync(new() { Topic = name, Value = new byte[1] }, Token);
            return producer;
        }

        async Task<ProducerDescription?> FindOpenAsync() =>
            (await run.SdkAsync(sdk => sdk.Transactions.DescribeProducersAsync(run.First, Token), Topic(name, Read)))
                .SingleOrDefault(producer => producer.TransactionStart is not null);
    }
}
