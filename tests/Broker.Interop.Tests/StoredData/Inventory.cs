using System.Security.Cryptography;
using System.Text;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Configs;
using Broker.Client.SchemaRegistry;
using Broker.Model;
using static Broker.Interop.Tests.StoredData.StoredCluster;

namespace Broker.Interop.Tests.StoredData;

/// <summary>
/// Lists what a cluster stores, as sorted lines. The recordings have these lines, so their format cannot change.
/// Exchanges, policies, teams and protections are compared with the recording's setup file instead.
/// </summary>
internal sealed class Inventory(StoredCluster cluster)
{
    private readonly List<string> _lines = [];

    private BrokerClient Client => cluster.Client;

    public static string LineOf(
        RecordPosition at, DateTimeOffset time, byte[]? key, byte[]? value,
        IEnumerable<KeyValuePair<string, byte[]?>> headers) =>
        $"record {at.Partition.Topic}/{at.Partition.Partition} {at.Offset.Value:000} {time.ToUnixTimeMilliseconds()} "
        + $"{Text(key)} {Text(value)}{string.Concat(headers.Select(header => $" {header.Key}={Text(header.Value)}"))}";

    public async Task<string[]> ReadAsync()
    {
        foreach (TopicDescription topic in await Client.Admin.ListTopicsAsync(Token))
        {
            if (!topic.IsInternal && topic.Name is not (MetadataTail.Topic or ['_', ..]))
                await ReadTopicAsync(topic);
        }

        await ReadGroupsAsync();
        _lines.AddRange(
            from config in await Client.BrokerConfigs.DescribeAsync(null, Token)
            where config.Source == BrokerConfigSource.AllBrokers && Workload.ClusterConfigs.ContainsKey(config.Name)
            select $"cluster {config.Name}={config.Value}");
        if (cluster.Has(AccessLevel))
            await ReadAccessAsync();
        if (cluster.Has(StoreLevel))
            await ReadSchemasAsync();
        // A delayed exchange appends a waiting message again every hour, so QueueWorkload looks for that one.
        _lines.RemoveAll(line => line.Contains($" {QueueWorkload.DelayQueue}/", StringComparison.Ordinal));
        return [.. _lines.Order(StringComparer.Ordinal)];
    }

    /// <summary>The committed records of a partition.</summary>
    public async Task<List<ConsumedRecord<byte[], byte[]>>> ReadRecordsAsync(TopicPartition partition)
    {
        await using var consumer = Client.CreateConsumer<byte[], byte[]>(new() { Isolation = Isolation.ReadCommitted });
        await consumer.AssignAsync(
            new Dictionary<TopicPartition, StartPosition> { [partition] = StartPosition.Earliest }, Token);
        var ends = await Client.Partitions.ListOffsetsAsync(
            [partition], StartPosition.Latest, Isolation.ReadCommitted, Token);
        return await consumer.ReadUntilAsync(ends, Token).ToListAsync(Token);
    }

    private static string Text(byte[]? bytes) => bytes switch
    {
        null => "null",
        { Length: <= 40 } when bytes.All(each => each is >= 0x20 and < 0x7F) => $"'{Encoding.ASCII.GetString(bytes)}'",
        _ => $"{bytes.Length}:{Convert.ToHexStringLower(SHA256.HashData(bytes))[..16]}",
    };

    private async Task ReadTopicAsync(TopicDescription topic)
    {
        _lines.Add($"topic {topic.Name} partitions={topic.Partitions.Count}");
        await ReadConfigsAsync(ConfigResourceType.Topic, "topic", topic.Name);
        for (int partition = 0; partition < topic.Partitions.Count; partition++)
        {
            IEnumerable<ConsumedRecord<byte[], byte[]>> records = await ReadRecordsAsync(new(topic.Name, partition));
            // Each replica compacts at its own time.
            if (topic.Name == Workload.Compacted)
                records = records.Reverse().DistinctBy(record => Text(record.Key));
            _lines.AddRange(records.Select(record => LineOf(
                new(record.Partition, record.Offset), record.Timestamp, record.HasKey ? record.Key : null,
                record.IsTombstone ? null : record.Value, record.Headers)));
        }
    }

    private async Task ReadConfigsAsync(ConfigResourceType type, string kind, string name) => _lines.AddRange(
        from config in await Client.Configs.DescribeAsync(type, name, Token)
        where config.IsOverridden
        select $"{kind} {name} {config.Name}={config.Value}");

    private async Task ReadGroupsAsync()
    {
        foreach (string id in Workload.ConsumerGroups.Keys)
        {
            foreach ((TopicPartition partition, Offset offset) in await Client.Groups.ListOffsetsAsync(id, Token))
                _lines.Add($"group {id} {await PlaceAsync(partition, "offset", offset)}");
        }

        if (!cluster.Has(ShareGroupLevel))
            return;

        foreach (string id in (await Client.Queues.ListAsync(Token)).Groups.Select(queue => queue.Id))
        {
            await ReadConfigsAsync(ConfigResourceType.Group, "queue", id);
            foreach (var each in await Client.Queues.ListOffsetsAsync(id, Token))
                _lines.Add($"queue {id} {await PlaceAsync(each.Partition, "start", each.StartOffset)}");
        }
    }

    /// <summary>A position that a restore has moved past its gap is shown as the gap's first offset.</summary>
    private async Task<string> PlaceAsync(TopicPartition partition, string name, Offset? offset)
    {
        var gaps = await Client.AdminClient.FindGapsAsync([partition.Topic], Token);
        long? shown = gaps.TryGetValue(partition, out OffsetGaps? found) && found.End == offset?.Value
            ? found.All[^1].First
            : offset?.Value;
        return $"{partition.Topic}/{partition.Partition} {name}={shown}";
    }

    private async Task ReadAccessAsync() => _lines.AddRange(
    [
        .. from user in await Client.Users.ListAsync(Token)
           select $"user {user.User} {user.Mechanism} {user.Iterations}",
        .. from rotation in (await Client.Rotations.DescribeAsync(Token)).Rotations
           select $"rotation {rotation.User} {rotation.OldPasswords}",
        .. from acl in await Client.Acls.ListAsync(token: Token)
           select $"acl {acl.Permission} {acl.Principal} {acl.Host} {acl.Operation} {acl.ResourceType} "
               + $"{acl.PatternType} {acl.ResourceName}",
        .. from quota in await Client.Quotas.ListAsync(Token)
           select $"quota user={quota.Entity.User} client={quota.Entity.ClientId} {quota.Key}={quota.Value}",
    ]);

    private async Task ReadSchemasAsync()
    {
        using SchemaRegistryClient registry = cluster.ConnectToRegistry();
        foreach (string subject in await registry.ListSubjectsAsync(token: Token))
        {
            foreach (int version in await registry.ListVersionsAsync(subject, token: Token))
            {
                RegisteredSchema found = await registry.GetVersionAsync(subject, version, token: Token);
                string text = found.Schema.Text.ReplaceLineEndings(" ").Trim();
                _lines.Add($"schema {subject} {version} id={found.Id} {text}");
            }
        }
    }
}
