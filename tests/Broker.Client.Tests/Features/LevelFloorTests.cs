using System.Text.Json;
using Broker.Client.Features;
using Broker.Client.Health;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Features;

public sealed class LevelFloorTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void The_SDK_and_the_broker_have_the_same_floor() => Assert.Equal(FeatureLevel.Floor, LevelFloor.Level);

    [Theory]
    [InlineData(12, 12)]
    [InlineData(13, 9)]
    public async Task A_cluster_below_the_floor_gets_no_admin_request_and_no_substitute(short supported, short level)
    {
        await using ScriptedBroker broker = new() { Levels = (supported, level) };
        broker.On<AdminRequest>(ApiKey.Admin, _ => new AdminResponse { ErrorCode = ErrorCode.PolicyViolation });
        await using BrokerClient client = await broker.ConnectAsync(Token);

        foreach (Func<Task> operation in OperationsOf(client))
        {
            RequestException refusal = await Assert.ThrowsAsync<RequestException>(operation);
            Assert.Equal((ErrorCode.UnsupportedVersion, false), (refusal.Code, refusal.IsFeatureMissing));
            Assert.Contains($"at feature level {level}", refusal.Message);
            Assert.Contains("stop all brokers", refusal.Message);
        }
    }

    [Fact]
    public async Task An_operation_that_a_supported_broker_lacks_fails_with_its_remedy()
    {
        await using ScriptedBroker broker = new() { Levels = (13, 13) };
        broker.On<AdminRequest>(
            ApiKey.Admin,
            _ => new AdminResponse { ErrorCode = ErrorCode.UnsupportedVersion, ErrorMessage = "Upgrade" });
        await using BrokerClient client = await broker.ConnectAsync(Token);

        foreach (Func<Task> operation in OperationsOf(client))
            Assert.Contains(": Upgrade", (await Assert.ThrowsAsync<RequestException>(operation)).Message);
    }

    [Fact]
    public async Task A_cluster_below_the_floor_can_be_finalized_and_is_then_used_without_a_new_connection()
    {
        await using ScriptedBroker broker = new() { Levels = (13, 12) };
        broker.On<UpdateFeaturesRequest>(ApiKey.UpdateFeatures, request =>
        {
            broker.Levels = (13, request.FeatureUpdates[0].MaxVersionLevel);
            return new UpdateFeaturesResponse();
        });
        broker.On<AdminRequest>(ApiKey.Admin, _ => new AdminResponse
        {
            Body = JsonSerializer.SerializeToUtf8Bytes(new(7), QueueOperations.Trim.Response),
        });
        await using BrokerClient client = await broker.ConnectAsync(Token);
        await Assert.ThrowsAsync<RequestException>(() => client.Queues.TrimAsync("jobs", Token));

        FeatureDescription features = await client.Features.DescribeAsync(Token);
        Assert.Equal((12, 13), (features.Level, features.SupportedByAll));
        await client.Features.RaiseAsync(13, Token);

        Assert.Equal(7, await client.Queues.TrimAsync("jobs", Token));
    }

    [Theory]
    [InlineData(13, 0)]
    [InlineData(14, 5)]
    public void A_broker_without_metadata_or_of_a_later_release_is_not_refused(short supported, long metadataIndex)
    {
        ApiVersionsResponse response = new() { FinalizedFeaturesEpoch = metadataIndex };
        response.SupportedFeatures.Add(new() { Name = FeatureClient.Feature, MaxVersion = supported });
        response.FinalizedFeatures.Add(new() { Name = FeatureClient.Feature, MaxVersionLevel = 1 });

        Assert.Null(LevelFloor.FindLowerLevel(response));
    }

    /// <summary>All but the first two use Kafka's requests instead if the broker is Apache Kafka.</summary>
    private static Func<Task>[] OperationsOf(BrokerClient client) =>
    [
        () => ClusterHealthCheck.RunAsync(client, Token),
        () => client.Exchanges.SetDefaultQueueTypeAsync("/", "quorum", token: Token),
        () => client.Queues.DeleteAsync("jobs", Token),
        () => client.Queues.ListCountsAsync(token: Token),
        () => client.Queues.ApplySafeDefaultsAsync("jobs", Token),
        () => client.Balancer.SetReplicationFactorAsync("t", 2, token: Token),
    ];
}
