using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Network;
using Broker.Simulation.Worlds.Sites;

namespace Broker.Simulation.Tests.Workflows;

/// <summary>One cluster as its admin sees it, from whom nothing is hidden.</summary>
internal sealed class Cluster(Site site, ClientProcess admin)
{
    public Site Site => site;

    public BrokerClient Admin { get; } = admin.Connect(site);

    /// <summary>The committed metadata.</summary>
    public ClusterImage Image => site.Hosts[0].Group!.Image;

    public bool IsCaughtUp =>
        site.Hosts.All(host => host.Node?.Cluster is not { } view || view.Image.Index >= Image.Index);

    public IEnumerable<TopicImage> TopicsWith(string prefix) => Image.Topics.Values
        .Where(topic => topic.Name.StartsWith(prefix, StringComparison.Ordinal))
        .OrderBy(topic => topic.Name, StringComparer.Ordinal);

    /// <summary>The topics with their partitions and configs.</summary>
    public string Describe(string prefix) => string.Join("; ",
        from topic in TopicsWith(prefix)
        let configs = topic.Configs.Select(each => $"{each.Key}={each.Value}").Order(StringComparer.Ordinal)
        select $"{topic.Name} {topic.Partitions.Count} [{string.Join(',', configs)}]");

    public Task CreateAsync(string topic, int partitions = 1) =>
        Admin.Admin.CreateTopicAsync(topic, new() { Partitions = partitions });

    public Task SetAsync(string topic, string key, string value) =>
        Admin.Admin.AlterTopicConfigsAsync(topic, new Dictionary<string, string?> { [key] = value }, []);

    public Task DeleteAsync(string topic) => Admin.Admin.DeleteTopicAsync(topic, force: true, default);

    /// <summary>Hides a resource from the workflows.</summary>
    public Task HideAsync(AclResourceType type, string name) => Admin.Acls.CreateAsync(
    [
        new("User:ANONYMOUS", AclOperation.All, type, name)
        {
            Host = WorkflowWorld.OperatorHost,
            Permission = AclPermission.Deny,
        },
    ]);

    // The SDK's producer waits for its linger on the real clock.
    public async Task ProduceAsync(string topic, int partition, int count)
    {
        using RecordBatchBuilder batch = new();
        for (int i = 0; i < count; i++)
        {
            byte[] value = BitConverter.GetBytes(Admin.Options.Random.Next());
            batch.Append(Admin.Options.Clock.GetUtcNow().ToUnixTimeMilliseconds(), value, value);
        }

        ProduceRequest request = new() { Acks = -1, TimeoutMs = 10_000 };
        ProduceRequest.TopicProduceData data = request.TopicData.Add();
        (data.Name, data.TopicId) = (topic, Image.Topics[topic].Id);
        data.PartitionData.Add(new() { Index = partition, Records = batch.Build().ToArray() });
        for (; ; await Task.Delay(TimeSpan.FromMilliseconds(20), Admin.Options.Clock))
        {
            BrokerId leader = Image.Topics[topic].Partitions[partition].Leader;
            if (leader == BrokerId.None)
                continue;
            var response = await Admin.SendToBrokerAsync(new(leader, ClientNetwork.AddressOf(leader), null), request);
            if (response.Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None)
                return;
        }
    }

    public Task CommitAsync(string group, string topic, long offset) =>
        Admin.Groups.ResetAsync(group, [new(new(topic, 0), null, new(offset))]);

    /// <summary>Every record of the topics, with its offset.</summary>
    public async Task<string> ReadAsync(string prefix)
    {
        List<string> records = [];
        foreach (TopicPartition at in TopicsWith(prefix).SelectMany(
            topic => Enumerable.Range(0, topic.Partitions.Count), (topic, i) => new TopicPartition(topic.Name, i)))
        {
            var ends = await Admin.Partitions.ListOffsetsAsync([at], StartPosition.Latest);
            await using Consumer consumer = Admin.CreateConsumer();
            await consumer.AssignAsync(new Dictionary<TopicPartition, StartPosition> { [at] = StartPosition.Earliest });
            await foreach (ConsumedRecord record in consumer.ReadUntilAsync(ends))
                records.Add($"{at}@{record.Offset}={Convert.ToHexString(record.Value!)}");
        }

        return string.Join(' ', records);
    }

    /// <summary>The committed offsets of all groups in the topics.</summary>
    public async Task<string> ReadOffsetsAsync(string prefix)
    {
        List<string> offsets = [];
        foreach (string id in (await Admin.Groups.ListAsync()).Groups.Select(each => each.Id))
        {
            offsets.AddRange(
                from each in await Admin.Groups.ListOffsetsAsync(id)
                where each.Key.Topic.StartsWith(prefix, StringComparison.Ordinal)
                select $"{id}:{each.Key}@{each.Value}");
        }

        return string.Join(' ', offsets.Order(StringComparer.Ordinal));
    }
}
