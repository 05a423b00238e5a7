using Broker.Client.Administration;
using Broker.Client.Queues;
using ConfigMap = System.Collections.Generic.Dictionary<string, string?>;

namespace Broker.Client.Kafka;

/// <summary>Replaces the unsafe defaults of a share group in Apache Kafka. Every step can be repeated.</summary>
internal static class SafeDefaults
{
    private const string DeadLetterConfig = DeadLetterConfigs.GroupConfig;
    private const string OffsetResetConfig = "share.auto.offset.reset";

    /// <returns>Whether the group has a dead-letter topic, which Kafka 4.3 does not support.</returns>
    public static async Task<bool> ApplyAsync(BrokerClient client, string group, CancellationToken token)
    {
        var configs = await client.Queues.DescribeConfigsAsync(group, token).ConfigureAwait(false);
        if (IsUnset(OffsetResetConfig, "latest"))
            await SetAsync(OffsetResetConfig, "earliest").ConfigureAwait(false);
        if (!IsUnset(DeadLetterConfig, ""))
            return configs.Any(config => config is { Name: DeadLetterConfig, Value.Length: > 0 });

        string topic = DeadLetterConfigs.DefaultNameOf(group);
        await EnsureDeadLetterTopicAsync(client, topic, token).ConfigureAwait(false);
        await SetAsync(DeadLetterConfig, topic).ConfigureAwait(false);
        return true;

        bool IsUnset(string name, string value) =>
            configs.Any(config => config.Name == name && config.Value == value && !config.IsOverridden);

        Task SetAsync(string name, string value) =>
            client.Queues.ConfigureAsync(group, new ConfigMap { [name] = value }, token);
    }

    private static async Task EnsureDeadLetterTopicAsync(BrokerClient client, string topic, CancellationToken token)
    {
        ConfigMap configs = DeadLetterConfigs.KeepingConfigs();
        TopicSettings settings = new() { Partitions = 1, Configs = configs };
        if (await client.AdminClient.TryCreateTopicAsync(topic, settings, token).ConfigureAwait(false))
            return;

        // A reader may have auto-created it, with the cluster's retention.
        if ((await client.Admin.DescribeTopicConfigsAsync(topic, token).ConfigureAwait(false)).Count == 0)
            await client.Configs.AlterAsync(ConfigResourceType.Topic, topic, configs, token).ConfigureAwait(false);
    }
}
