using System.Globalization;
using Broker.Client.Administration;
using Broker.Client.Queues;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using ConfigMap = System.Collections.Generic.Dictionary<string, string?>;

namespace Broker.Client.Fallbacks;

/// <summary>
/// Creates and deletes the parts of a queue. Every step can be repeated, and the queue's topic comes last in both
/// directions, so an interrupted call is completed by the next one.
/// </summary>
internal sealed class QueueLifecycle(BrokerClient client)
{
    public const string DeadLetterConfig = DeadLetterConfigs.GroupConfig;

    public const string QueueConfig = "broker.queue";
    private const string LimitConfig = "broker.backlog.max.bytes";
    private const string SegmentBytes = "67108864";

    private static readonly (string Name, string Kafka, string Safe)[] SafeDefaults =
        [("share.auto.offset.reset", "latest", "earliest"), ("share.retry.backoff.ms", "0", "1000")];

    public static bool IsGroupConfig(string name) => name.Split('.')[0] is "share" or "errors";

    public async Task<bool> CreateAsync(string name, QueueSettings settings, CancellationToken token)
    {
        string failed = $"queue '{name}' can't be created";
        ConfigMap ofGroup = [];
        ConfigMap ofTopic = new()
        {
            [LimitConfig] = settings.MaxBytes.ToString(CultureInfo.InvariantCulture),
            ["segment.bytes"] = SegmentBytes,
        };
        foreach ((string key, string? value) in settings.Configs.Where(config => config.Value is not null))
            (IsGroupConfig(key) ? ofGroup : ofTopic)[key] = value;
        if (!ofTopic.TryAdd(QueueConfig, "true"))
            throw new RequestException(ErrorCode.InvalidConfig, failed, $"leave out {QueueConfig}; it is always true");
        if (ofGroup.Remove(DeadLetterConfig, out string? deadLetters))
        {
            if (deadLetters == "" || deadLetters == name || deadLetters!.StartsWith("__", StringComparison.Ordinal))
                throw new RequestException(ErrorCode.InvalidConfig, failed, $"'{deadLetters}' can't take dead letters");
            await ValidateTopicAsync(deadLetters, new() { ReplicationFactor = 1 }, failed, token).ConfigureAwait(false);
        }

        TopicSettings topic = new()
        {
            Partitions = settings.Partitions,
            ReplicationFactor = settings.ReplicationFactor,
            Configs = ofTopic,
        };
        await ApacheKafka.ThrowIfKafkaAsync(client, failed, token, ErrorCode.InvalidConfig).ConfigureAwait(false);
        bool hasTopic = await ValidateTopicAsync(name, topic, failed, token).ConfigureAwait(false);
        await ValidateConfigsAsync(ConfigResourceType.Group, name, ofGroup, failed, token).ConfigureAwait(false);
        bool exists = hasTopic && await IsQueueAsync(name, token).ConfigureAwait(false);
        if (hasTopic && !exists && !settings.ConvertTopic)
        {
            throw new RequestException(
                ErrorCode.TopicAlreadyExists,
                failed,
                "a topic that is not a queue has this name; choose another, or convert the topic with "
                + $"`broker queue create {name} --convert-topic`");
        }

        if (hasTopic)
            await ValidateConfigsAsync(ConfigResourceType.Topic, name, ofTopic, failed, token).ConfigureAwait(false);

        // A reset of no partitions creates the share group, and fails if a consumer group has the id.
        await TryAsync(client.Queues.ResetAsync(name, [], token), ErrorCode.NonEmptyGroup).ConfigureAwait(false);
        string? current = (await client.Queues.DescribeConfigsAsync(name, token).ConfigureAwait(false))
            .FirstOrDefault(config => config is { Name: DeadLetterConfig, IsOverridden: true, Value.Length: > 0 })
            ?.Value;
        deadLetters = (exists ? current ?? deadLetters : deadLetters ?? current)
            ?? DeadLetterConfigs.DefaultNameOf(name);
        await EnsureDeadLetterTopicAsync(name, deadLetters, settings.ReplicationFactor, token).ConfigureAwait(false);
        if (exists)
            ofGroup.Clear();
        if (deadLetters != current)
            ofGroup[DeadLetterConfig] = deadLetters;
        await client.Queues.ConfigureAsync(name, ofGroup, token).ConfigureAwait(false);
        if (exists)
            return false;

        Task last = hasTopic
            ? client.Configs.AlterAsync(ConfigResourceType.Topic, name, ofTopic, token)
            : client.Admin.CreateTopicAsync(name, topic, token);
        return await TryAsync(last, ErrorCode.TopicAlreadyExists).ConfigureAwait(false)
            || await CreateAsync(name, settings, token).ConfigureAwait(false);
    }

    public async Task<bool> ApplySafeDefaultsAsync(string group, CancellationToken token)
    {
        var configs = await client.Queues.DescribeConfigsAsync(group, token).ConfigureAwait(false);
        ConfigMap changes = SafeDefaults.Where(each => IsUnset(each.Name, each.Kafka))
            .ToDictionary(each => each.Name, string? (each) => each.Safe);
        if (changes.Count > 0)
            await client.Queues.ConfigureAsync(group, changes, token).ConfigureAwait(false);
        if (!IsUnset(DeadLetterConfig, ""))
            return configs.Any(config => config is { Name: DeadLetterConfig, Value.Length: > 0 });

        string topic = DeadLetterConfigs.DefaultNameOf(group);
        await EnsureDeadLetterTopicAsync(group, topic, null, token).ConfigureAwait(false);
        changes = new() { [DeadLetterConfig] = topic };
        await client.Queues.ConfigureAsync(group, changes, token).ConfigureAwait(false);
        return true;

        bool IsUnset(string name, string value) =>
            configs.Any(config => config.Name == name && config.Value == value && !config.IsOverridden);
    }

    public async Task<bool> IsQueueAsync(string name, CancellationToken token)
    {
        var described = client.Admin.DescribeTopicConfigsAsync(name, token);
        return await TryAsync(described, ErrorCode.UnknownTopicOrPartition, ErrorCode.InvalidTopicException)
                .ConfigureAwait(false)
            && (await described.ConfigureAwait(false)).GetValueOrDefault(QueueConfig) == "true";
    }

    /// <summary>Returns false, and does nothing, unless the caller can see a queue of this name.</summary>
    public async Task<bool> TryDeleteAsync(string name, bool force, CancellationToken token)
    {
        Task<bool> isQueue = IsQueueAsync(name, token);
        if (!await TryAsync(isQueue, ErrorCode.TopicAuthorizationFailed).ConfigureAwait(false)
            || !await isQueue.ConfigureAwait(false))
        {
            return false;
        }

        string deadLetters = DeadLetterConfigs.DefaultNameOf(name);
        if (!force)
            await new EmptyQueueCheck(client, name, deadLetters, token).RunAsync().ConfigureAwait(false);
        await TryAsync(client.QueueClient.DeleteGroupAsync(name, token), ErrorCode.GroupIdNotFound)
            .ConfigureAwait(false);
        await client.Configs.ReplaceAsync(ConfigResourceType.Group, name, new ConfigMap(), token).ConfigureAwait(false);
        foreach (string topic in (string[])[deadLetters, name])
        {
            await TryAsync(client.Admin.DeleteTopicAsync(topic, force: true, token), ErrorCode.UnknownTopicOrPartition)
                .ConfigureAwait(false);
        }

        return true;
    }

    // A queue's name is a valid topic name, but other group ids need not be.
    private static async Task<bool> TryAsync(Task call, params ErrorCode[] expected)
    {
        try
        {
            await call.ConfigureAwait(false);
            return true;
        }
        catch (RequestException e) when (expected.Contains(e.Code))
        {
            return false;
        }
    }

    private async Task EnsureDeadLetterTopicAsync(string group, string topic, short? replicas, CancellationToken token)
    {
        ConfigMap configs = DeadLetterConfigs.NewConfigs();
        TopicSettings settings = new() { Partitions = 1, ReplicationFactor = replicas, Configs = configs };
        bool isNew = await TryAsync(client.Admin.CreateTopicAsync(topic, settings, token), ErrorCode.TopicAlreadyExists)
            .ConfigureAwait(false);
        if (isNew || topic != DeadLetterConfigs.DefaultNameOf(group))
            return;

        // A reader may have auto-created it, with the cluster's retention.
        if ((await client.Admin.DescribeTopicConfigsAsync(topic, token).ConfigureAwait(false)).Count == 0)
            await client.Configs.AlterAsync(ConfigResourceType.Topic, topic, configs, token).ConfigureAwait(false);
    }

    /// <summary>Returns whether the topic exists, and otherwise throws unless it could be created.</summary>
    private async Task<bool> ValidateTopicAsync(
        string name, TopicSettings settings, string failed, CancellationToken token)
    {
        CreateTopicsRequest request = new() { TimeoutMs = client.AdminClient.TimeoutMs, ValidateOnly = true };
        var topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions) = (name, settings.Partitions ?? -1);
        topic.ReplicationFactor = settings.ReplicationFactor ?? -1;
        foreach ((string key, string? value) in settings.Configs)
            topic.Configs.Add(new() { Name = key, Value = value });
        var result = (await client.AdminClient.AskAnyAsync(request, token).ConfigureAwait(false)).Topics.Single();
        if (result.ErrorCode == ErrorCode.TopicAlreadyExists)
            return true;
        AdminClient.ThrowIfFailed(result.ErrorCode, failed, result.ErrorMessage);
        return false;
    }

    private async Task ValidateConfigsAsync(
        ConfigResourceType type, string name, ConfigMap configs, string failed, CancellationToken token)
    {
        IncrementalAlterConfigsRequest request = new() { ValidateOnly = true };
        var resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = ((sbyte)type, name);
        foreach ((string key, string? value) in configs)
            resource.Configs.Add(new() { Name = key, Value = value });
        var result = (await client.AdminClient.AskAnyAsync(request, token).ConfigureAwait(false)).Responses.Single();
        AdminClient.ThrowIfFailed(result.ErrorCode, failed, result.ErrorMessage);
    }
}
