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
