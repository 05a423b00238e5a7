using Broker.Cli.Commands;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Cli.Input;

/// <summary>Refuses a record whose own timestamp is so old that its topic would delete it at once.</summary>
internal sealed class RetentionCheck(BrokerClient client, string topic)
{
    private Task<(string Config, long Ms)?>? _lifetime;

    /// <exception cref="FormatException">The record would be deleted.</exception>
    public async ValueTask RequireKeptAsync(DateTimeOffset timestamp, CancellationToken token)
    {
        if (await (_lifetime ??= FindLifetimeAsync(token)) is (var config, var ms)
            && (DateTimeOffset.UtcNow - timestamp).TotalMilliseconds >= ms)
        {
            throw new FormatException(new NamedLoss(
                topic,
                $"the record is from {timestamp:u}, and '{topic}' deletes it at once, unless you raise its {config} "
                + $"of {Units.Milliseconds.Format(ms)} or remove the timestamp").Refusal);
        }
    }

    private async Task<(string Config, long Ms)?> FindLifetimeAsync(CancellationToken token)
    {
        try
        {
            Dictionary<string, string?> configs = await ReadTopicConfigsAsync(token);
            if (configs.GetValueOrDefault(TopicConfigTable.MessageTimestampType) == "LogAppendTime")
                return null;
            if (configs.GetValueOrDefault(QueueConfigs.IsQueue) != "true")
            {
                bool deletes = configs.GetValueOrDefault(TopicConfigTable.CleanupPolicy)?.Contains("delete") == true;
                return deletes ? LimitOf(configs, TopicConfigTable.RetentionMs) : null;
            }

            // Retention deletes no unfinished job, and a dead-letter topic keeps the expired ones.
            configs = await ReadAsync(ConfigResourceType.Group, token);
            return string.IsNullOrEmpty(configs.GetValueOrDefault(ShareConfigTable.DeadLetterTopic))
                && LimitOf(configs, ShareConfigTable.RecordTtlMs) is { Ms: > 0 } ttl
                ? ttl
                : null;
        }
        catch (RequestException e)
            when (e.Code is ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed)
        {
            // A producer needs no permission to describe configs.
            await Console.Error.WriteLineAsync(
                $"warning: cannot check that '{topic}' keeps records with these timestamps: {e.Message}");
            return null;
        }
    }

    private static (string Config, long Ms)? LimitOf(Dictionary<string, string?> configs, string key) =>
        DataLoss.Limit(configs.GetValueOrDefault(key)) is < long.MaxValue and long ms ? (key, ms) : null;

    private async Task<Dictionary<string, string?>> ReadTopicConfigsAsync(CancellationToken token)
    {
        try
        {
            return await ReadAsync(ConfigResourceType.Topic, token);
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnknownTopicOrPartition)
        {
            // The first write may create the topic, with the cluster's defaults.
            return await new Preflight(client, token).CreateTopicAsync(topic, new());
        }
    }

    private async Task<Dictionary<string, string?>> ReadAsync(ConfigResourceType type, CancellationToken token) =>
        (await client.Configs.DescribeAsync(type, topic, token)).ToDictionary(each => each.Name, each => each.Value);
}
