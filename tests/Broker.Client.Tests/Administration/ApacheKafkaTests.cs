using Broker.Client.Health;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Administration;

/// <summary>The broker responds as Apache Kafka 4.3 does.</summary>
public sealed class ApacheKafkaTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_users_mechanisms_are_changed_one_at_a_time()
    {
        await using ScriptedBroker kafka = new() { IsApacheKafka = true };
        SortedSet<sbyte> stored = [];
        kafka.On<AlterUserScramCredentialsRequest>(ApiKey.AlterUserScramCredentials, request =>
        {
            AlterUserScramCredentialsResponse response = new();
            if (request.Upsertions.Count + request.Deletions.Count > 1)
            {
                response.Results.Add().ErrorCode = ErrorCode.DuplicateResource;
                return response;
            }

            stored.UnionWith(request.Upsertions.Select(each => each.Mechanism));
            stored.ExceptWith(request.Deletions.Select(each => each.Mechanism));
            return response;
        });
        kafka.On<DescribeUserScramCredentialsRequest>(ApiKey.DescribeUserScramCredentials, _ =>
        {
            DescribeUserScramCredentialsResponse response = new() { Results = { new() { User = "shop" } } };
            foreach (sbyte mechanism in stored)
                response.Results[0].CredentialInfos.Add().Mechanism = mechanism;
            return response;
        });
        await using BrokerClient client = await kafka.ConnectAsync(Token);

        await client.Users.SetPasswordAsync("shop", "secret", token: Token);
        Assert.Equal(2, stored.Count);

        await client.Users.DeleteAsync("shop", Token);
        Assert.Empty(stored);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_share_group_gets_the_safe_defaults_that_Kafka_has(bool hasDeadLetters)
    {
        const string DeadLetters = "errors.deadletterqueue.topic.name";
        await using ScriptedBroker kafka = new() { IsApacheKafka = true };
        kafka.On<DescribeConfigsRequest>(ApiKey.DescribeConfigs, _ =>
        {
            const sbyte Default = 5;
            DescribeConfigsResponse response = new();
            var configs = response.Results.Add().Configs;
            configs.Add(new() { Name = "share.auto.offset.reset", Value = "latest", ConfigSource = Default });
            if (hasDeadLetters)
                configs.Add(new() { Name = DeadLetters, Value = "", ConfigSource = Default });
            return response;
        });
        List<string> changes = [];
        kafka.On<IncrementalAlterConfigsRequest>(ApiKey.IncrementalAlterConfigs, request =>
        {
            changes.AddRange(request.Resources[0].Configs.Select(each => $"{each.Name}={each.Value}"));
            return new IncrementalAlterConfigsResponse { Responses = { new() } };
        });
        kafka.On<CreateTopicsRequest>(ApiKey.CreateTopics, request =>
        {
            // Kafka rejects a topic config that it does not know.
            var topic = request.Topics[0];
            bool isKnown = topic.Configs.All(each => !each.Name.StartsWith("broker.", StringComparison.Ordinal));
            kafka.Topics[topic.Name] = 1;
            return new CreateTopicsResponse
            {
                Topics = { new() { Name = topic.Name, ErrorCode = isKnown ? default : ErrorCode.InvalidConfig } },
            };
        });
        await using BrokerClient client = await kafka.ConnectAsync(Token);

        Assert.Equal(hasDeadLetters, await client.Queues.ApplySafeDefaultsAsync("jobs", Token));

        string[] expected = ["share.auto.offset.reset=earliest", $"{DeadLetters}=jobs.dlq"];
        Assert.Equal(hasDeadLetters ? expected : expected[..1], changes);
        Assert.Equal(hasDeadLetters, kafka.Topics.ContainsKey("jobs.dlq"));
    }

    [Theory]
    [InlineData(ErrorCode.None, 1)]
    [InlineData(ErrorCode.GroupIdNotFound, 0)]
    public async Task Only_a_share_group_is_deleted_as_a_queue(ErrorCode described, int expected)
    {
        await using ScriptedBroker kafka = new() { IsApacheKafka = true };
        kafka.On<ShareGroupDescribeRequest>(
            ApiKey.ShareGroupDescribe,
            _ => new ShareGroupDescribeResponse { Groups = { new() { ErrorCode = described } } });
        int deletions = 0;
        kafka.On<DeleteGroupsRequest>(ApiKey.DeleteGroups, _ =>
        {
            deletions++;
            return new DeleteGroupsResponse { Results = { new() { GroupId = "jobs" } } };
        });
        await using BrokerClient client = await kafka.ConnectAsync(Token);

        Exception? error = await Xunit.Record.ExceptionAsync(() => client.Queues.DeleteAsync("jobs", Token));

        Assert.Equal((expected, expected == 1), (deletions, error is null));
    }

    [Fact]
    public async Task Operations_that_Kafka_lacks_fail_and_name_it()
    {
        await using ScriptedBroker kafka = new() { IsApacheKafka = true };
        kafka.On<IncrementalAlterConfigsRequest>(
            ApiKey.IncrementalAlterConfigs, _ => new IncrementalAlterConfigsResponse { Responses = { new() } });
        await using BrokerClient client = await kafka.ConnectAsync(Token);
        Func<Task>[] operations =
        [
            () => client.Balancer.SetMaintenanceAsync(ScriptedBroker.Id, true, Token),
            () => client.Balancer.PauseAsync(Token),
            () => client.Balancer.SetEnabledAsync(true, Token),
            () => client.Draining.SetAsync(ScriptedBroker.Id, true, Token),
            () => client.Draining.DrainAsync(ScriptedBroker.Id, token: Token),
            () => ClusterHealthCheck.RunAsync(client, Token),
            () => ClusterHealthCheck.FindStopBlockersAsync(client, [ScriptedBroker.Id], Token),
            () => client.Queues.CreateAsync("jobs", token: Token),
            () => client.Queues.PurgeAsync("jobs", token: Token),
            () => client.Teams.ListAsync(Token),
            () => client.Protections.ListAsync(Token),
            () => client.Exchanges.ListAsync(token: Token),
            () => client.Restores.ListAsync(Token),
        ];

        foreach (Func<Task> operation in operations)
            Assert.Contains("Apache Kafka", (await Assert.ThrowsAsync<RequestException>(operation)).Message);
    }
}
