using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>Keys, values and sizes at Kafka's limits. Changes are only validated, since brokers are shared.</summary>
internal sealed class Limits(Session session, Topics topics, Offsets offsets)
{
    private Dice Dice => session.Dice;

    public static IncrementalAlterConfigsRequest Validation(sbyte type, string name, string key, string value)
    {
        IncrementalAlterConfigsRequest request = new() { ValidateOnly = true };
        request.Resources.Add(new() { ResourceType = type, ResourceName = name });
        request.Resources[0].Configs.Add(new() { Name = key, Value = value });
        return request;
    }

    /// <summary>Like Strimzi's user operator, it also removes the entity's other quotas.</summary>
    public static AlterClientQuotasRequest Validation(string entity, string key, double value)
    {
        AlterClientQuotasRequest request = new() { ValidateOnly = true };
        var entry = request.Entries.Add();
        entry.Entity.Add(new() { EntityType = entity, EntityName = null });
        foreach (string each in KafkaLists.Quotas.Where(one => one.Entity == entity).Select(one => one.Key).Distinct())
            entry.Ops.Add(new() { Key = each, Value = value, Remove = each != key });
        return request;
    }

    public async Task ConfigAsync()
    {
        (sbyte type, string key, string value) = Dice.Pick(KafkaLists.Configs);
        string name = type switch
        {
            Configs.Topic => session.Prefix + "a",
            Configs.Group => offsets.Group.Key,
            _ => $"{session.Node}",
        };

        // The response repeats the name, and the brokers' ids differ.
        IncrementalAlterConfigsRequest request = Validation(type, name, key, value);
        session.Note("KafkaConfig", request, $"{(await session.QueryAsync(request)).Responses[0].ErrorCode}");
    }

    public Task QuotaAsync()
    {
        (string entity, string key, double value) = Dice.Pick(KafkaLists.Quotas);
        return session.SendAsync(Validation(entity, key, value));
    }

    public async Task UnsetThrottlesAsync()
    {
        DescribeConfigsRequest request = new();
        request.Resources.Add(new() { ResourceType = Configs.Broker, ResourceName = $"{session.Node}" });
        request.Resources[0].ConfigurationKeys =
            ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
        session.Note("Throttles", request, session.Text.Of((await session.QueryAsync(request)).Results[0].Configs));
    }

    public Task TopicNameAsync()
    {
        CreateTopicsRequest request = new() { ValidateOnly = true };
        string name = session.Prefix.PadRight(Dice.Pick(249, 250), 'n');
        request.Topics.Add(new() { Name = name, NumPartitions = Dice.Pick(1, 1_000), ReplicationFactor = 1 });
        return session.SendAsync(request);
    }

    /// <summary>Long group ids, and offset metadata around offset.metadata.max.bytes.</summary>
    public Task CommitAsync()
    {
        Coordinator group = session.Group(new('g', Dice.Pick(1, 255, 5_000)));
        OffsetCommitRequest request = new() { GroupId = group.Key, GenerationId = -1 };
        var topic = request.Topics.Add();
        (topic.Name, topic.TopicId) = (session.Prefix + "a", topics.IdOf(session.Prefix + "a"));
        topic.Partitions.Add(new() { CommittedOffset = 1, CommittedMetadata = new('m', Dice.Pick(4_096, 4_097)) });
        return session.SendAsync(request, group, session.Version(Protocol.ApiKey.OffsetCommit));
    }
}
