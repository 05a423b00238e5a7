using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Cluster;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;

namespace Broker.Interop.Tests.Administration;

/// <summary>
/// Settings that are changed while brokers run (KIP-226): of one by its number, of all by the empty name, which the
/// command can say and only one of the other clients.
/// </summary>
public sealed class BrokerConfigTests(SharedCluster cluster) : IAsyncDisposable
{
    private const string MessageBytes = "message.max.bytes";
    private static readonly Dictionary<string, string> Nothing = [];

    [Fact]
    public async Task Librdkafka_changes_single_settings_of_one_broker_and_is_told_what_is_wrong()
    {
        using IAdminClient admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = cluster.Bootstrap }).Build();
        (string topic, int leader) = await CreateAsync("one-broker");
        var resource = new ConfigResource { Type = ResourceType.Broker, Name = $"{leader}" };
        await AlterAsync(MessageBytes, "5000", AlterConfigOpType.Set);
        await LargeRecord.UntilRefusedAsync(cluster.Bootstrap, topic);
        ConfigEntryResult shown = (await admin.DescribeConfigsAsync([resource]))[0].Entries[MessageBytes];
        Assert.Equal(
            ("5000", ConfigSource.DynamicBrokerConfig, false), (shown.Value, shown.Source, shown.IsReadOnly));

        await IsRefusedAsync("num.partitions", "5", "cannot be updated dynamically");
        await IsRefusedAsync("message.max.byte", "5", $"Did you mean '{MessageBytes}'?");
        await IsRefusedAsync(MessageBytes, "many", "found 'many'");
        await AlterAsync(MessageBytes, "", AlterConfigOpType.Delete);
        await LargeRecord.UntilTakenAsync(cluster.Bootstrap, topic);

        Task AlterAsync(string name, string value, AlterConfigOpType operation) => admin.IncrementalAlterConfigsAsync(
            new Dictionary<ConfigResource, List<ConfigEntry>>
            {
                [resource] = [new ConfigEntry { Name = name, Value = value, IncrementalOperation = operation }],
            });

        async Task IsRefusedAsync(string name, string value, string reason)
        {
            var refused = await Assert.ThrowsAsync<IncrementalAlterConfigsException>(
                () => AlterAsync(name, value, AlterConfigOpType.Set));
            Error error = Assert.Single(refused.Results).Error;
            Assert.Equal(ErrorCode.InvalidRequest, error.Code);
            Assert.Contains(reason, error.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task What_is_set_on_all_brokers_holds_for_each_that_has_no_value_of_its_own()
    {
        var client = (ScriptClient)StockClients.Named("python3-kafka", cluster.Bootstrap);
        (string topic, int leader) = await CreateAsync("all-brokers");
        await client.ReplaceBrokerConfigsAsync("", new Dictionary<string, string> { [MessageBytes] = "5000" });
        await LargeRecord.UntilRefusedAsync(cluster.Bootstrap, topic);
        foreach (int broker in await client.BrokersAsync())
            Assert.Equal("5000", (await client.BrokerConfigsAsync(broker))[MessageBytes]);

        JsonArray ofLeader = await RunAsync($"{leader}", "--config", $"{MessageBytes}=50000");
        Assert.Equal("50000", (string?)Assert.Single(ofLeader)!["value"]);
        await LargeRecord.UntilTakenAsync(cluster.Bootstrap, topic);
        Assert.Equal("5000", (string?)Assert.Single(await RunAsync())!["value"]);
        Assert.Empty(await RunAsync("--delete-config", MessageBytes));
    }

    /// <summary>Resets the shared cluster. This also runs after a skip, so it needs no optional client.</summary>
    public async ValueTask DisposeAsync()
    {
        var client = new ConfluentClient(cluster.Bootstrap);
        await RunAsync("--delete-config", MessageBytes);
        foreach (int broker in await client.BrokersAsync())
            await client.ReplaceBrokerConfigsAsync(broker, Nothing);
    }

    private async Task<(string Topic, int Leader)> CreateAsync(string kind)
    {
        var client = new ConfluentClient(cluster.Bootstrap);
        string topic = cluster.NewName(kind);
        await client.CreateTopicAsync(topic, 1, 3, Nothing);
        await LargeRecord.UntilTakenAsync(cluster.Bootstrap, topic);
        return (topic, Assert.Single(await client.DescribeAsync(topic)).Leader);
    }

    private async Task<JsonArray> RunAsync(params string[] arguments) => JsonNode.Parse(await ChildProcess.RunAsync(
        Tree.Executable,
        ["cluster", "config", .. arguments, "--format", "json", "--bootstrap-server", cluster.Bootstrap],
        ""))!.AsArray();
}
