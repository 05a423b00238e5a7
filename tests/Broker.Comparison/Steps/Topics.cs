using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>The topics of a sequence. It starts with "a", which has two partitions, and "b", which has one.</summary>
internal sealed class Topics(Session session)
{
    private const int TimeoutMs = 30_000;
    private const string MarkerConfig = "consumer.heartbeat.interval.ms";

    private static readonly TopicId Unknown = new(new Guid("11111111-1111-4111-8111-111111111111"));

    private readonly Dictionary<string, TopicId> _ids = [];
    private int _barriers;

    private Dice Dice => session.Dice;

    // Outside the prefix, so that neither the sequence's lists nor its ACLs include it.
    private string Marker => $"marker-{session.Prefix}";

    /// <summary>Mostly a topic that exists.</summary>
    public string Any() => session.Prefix + Dice.Mostly(Dice.Pick("a", "a", "b"), "c");

    /// <summary>One or two topics, each with some partitions, most of which exist.</summary>
    public (string Name, TopicId Id, int[] Partitions)[] Some() =>
    [
        .. from name in Dice.Some(Any(), Any()).Distinct()
           select (name, IdOf(name), Dice.Mostly(name.EndsWith('a') ? Dice.Some(0, 0, 1) : [0], [2], [0, 2])),
    ];

    /// <summary>The last known id, also after a deletion.</summary>
    public TopicId IdOf(string name) => _ids.GetValueOrDefault(name, Unknown);

    public async Task SetUpAsync()
    {
        CreateTopicsRequest request = new() { Topics = { Creation("a", 2), Creation("b", 1) } };
        foreach (var topic in request.Topics)
            topic.Configs.Add(new() { Name = "max.message.bytes", Value = "2000" });
        await session.QueryAsync(request);
        await Session.UntilAsync(async () => await LearnAsync() == 2, "the topics exist");
    }

    public async Task TearDownAsync()
    {
        DeleteTopicsRequest request = new() { TimeoutMs = TimeoutMs };
        request.TopicNames.AddRange(_ids.Keys);
        await session.QueryAsync(request, version: 5);
        if (_barriers > 0)
            await SetMarkerAsync(null);
    }

    /// <summary>
    /// Waits until the broker has applied all metadata changes, which Kafka does after it responds. A marker can be
    /// visible before the changes that came with it have taken effect, so there are two.
    /// </summary>
    public async Task SettleAsync()
    {
        for (int i = 0; i < 2; i++)
        {
            string value = $"{5_000 + ++_barriers}";
            await SetMarkerAsync(value);
            DescribeConfigsRequest request = new()
            {
                Resources = { new() { ResourceType = Configs.Group, ResourceName = Marker } },
            };
            request.Resources[0].ConfigurationKeys = [MarkerConfig];
            await Session.UntilAsync(
                async () => (await session.QueryAsync(request)).Results[0].Configs.Any(each => each.Value == value),
                "the broker has the latest metadata");
        }

        await LearnAsync();
    }

    public async Task CreateAsync()
    {
        CreateTopicsRequest request = new() { ValidateOnly = Dice.Chance(15) };
        foreach (string name in Dice.Some("c", "c", "c", "a", "b", "no good"))
        {
            var topic = Creation(name, Dice.Between(1, 2));
            if (Dice.Chance(25))
            {
                // Only invalid counts, since a valid one would place the topic on any broker.
                topic.Assignments.Clear();
                (topic.NumPartitions, topic.ReplicationFactor) =
                    Dice.Pick<(int, short)>((0, 1), (-2, 1), (1, 0), (1, -2), (1, 99));
            }
            else if (Dice.Chance(20))
            {
                Dice.Pick<Action>(
                    () => topic.NumPartitions = 1,
                    () => topic.Assignments[0].PartitionIndex = 5,
                    () => topic.Assignments[0].BrokerIds.Add(session.Node),
                    () => topic.Assignments[0].BrokerIds.Clear(),
                    () => topic.Assignments[0].BrokerIds[0] = new(9_999))();
            }
            else if (Dice.Chance(50))
            {
                (string key, string? value) = Configs.OfTopic(Dice);
                topic.Configs.Add(new() { Name = key, Value = value });
            }

            request.Topics.Add(topic);
        }

        await session.SendAsync(request);
        await SettleAsync();
    }

    public async Task DeleteAsync()
    {
        short version = session.Version(ApiKey.DeleteTopics);
        DeleteTopicsRequest request = new() { TimeoutMs = TimeoutMs };
        foreach (string name in Dice.Some(Any(), Any()).Distinct())
        {
            if (version < 6)
                request.TopicNames.Add(name);
            else
                request.Topics.Add(Dice.Chance(50) ? new() { Name = name } : new() { TopicId = IdOf(name) });
        }

        await session.SendAsync(request, version: version);
        await SettleAsync();
    }

    public async Task GrowAsync()
    {
        string name = Any();
        int before = (await DescribeAsync(name)).Partitions.Count, count = before + Dice.Mostly(1, 0, -1, 2);
        CreatePartitionsRequest request = new() { TimeoutMs = TimeoutMs, ValidateOnly = Dice.Chance(15) };
        request.Topics.Add(new() { Name = name, Count = count, Assignments = [] });
        for (int i = Dice.Chance(5) ? 1 : 0; i < count - before; i++)
            request.Topics[0].Assignments!.Add().BrokerIds.Add(session.Node);
        await session.SendAsync(request);
        await SettleAsync();
    }

    public Task MetadataAsync()
    {
        // Versions before 4 would create a missing topic.
        short version = session.Version(ApiKey.Metadata);
        MetadataRequest request = new()
        {
            AllowAutoTopicCreation = version < 4,
            IncludeTopicAuthorizedOperations = version >= 8 && Dice.Chance(30),
        };
        bool byId = version >= 12 && Dice.Chance(50);
        foreach (string name in Dice.Some(Any(), Any(), session.Prefix + "no good").Distinct())
            request.Topics!.Add(byId ? new() { Name = null, TopicId = IdOf(name) } : new() { Name = name });
        return version < 4 ? SendIfKnownAsync() : session.SendAsync(request, version: version);

        async Task SendIfKnownAsync()
        {
            foreach (var topic in request.Topics!)
            {
                if ((await DescribeAsync(topic.Name!)).ErrorCode == ErrorCode.UnknownTopicOrPartition)
                    return;
            }

            await session.SendAsync(request, version: version);
        }
    }

    public Task DescribePartitionsAsync()
    {
        DescribeTopicPartitionsRequest request = new() { ResponsePartitionLimit = Dice.Pick(1, 2, 2_000) };
        foreach (string name in Dice.Some(Any(), Any()).Distinct())
            request.Topics.Add().Name = name;
        if (Dice.Chance(30))
        {
            string first = Dice.Mostly(request.Topics[0].Name, Any());
            request.Cursor = new() { TopicName = first, PartitionIndex = Dice.Between(0, 1) };
        }

        return session.SendAsync(request);
    }

    private Task<IncrementalAlterConfigsResponse> SetMarkerAsync(string? value)
    {
        IncrementalAlterConfigsRequest request = new()
        {
            Resources = { new() { ResourceType = Configs.Group, ResourceName = Marker } },
        };
        request.Resources[0].Configs.Add(
            new() { Name = MarkerConfig, Value = value, ConfigOperation = (sbyte)(value is null ? 1 : 0) });
        return session.QueryAsync(request);
    }

    private CreateTopicsRequest.CreatableTopic Creation(string name, int partitions)
    {
        CreateTopicsRequest.CreatableTopic topic = new()
        {
            Name = session.Prefix + name,
            NumPartitions = -1,
            ReplicationFactor = -1,
        };
        foreach ((string key, string value) in Configs.Timeless)
            topic.Configs.Add(new() { Name = key, Value = value });
        for (int i = 0; i < partitions; i++)
            topic.Assignments.Add(new() { PartitionIndex = i, BrokerIds = { session.Node } });
        return topic;
    }

    private async Task<MetadataResponse.MetadataResponseTopic> DescribeAsync(string name)
    {
        MetadataRequest request = new() { AllowAutoTopicCreation = false, Topics = [new() { Name = name }] };
        return (await session.QueryAsync(request)).Topics[0];
    }

    /// <summary>Learns the ids of the topics, and waits for their leaders. Returns how many exist.</summary>
    private async Task<int> LearnAsync()
    {
        int found = 0;
        foreach (string name in (string[])["a", "b", "c"])
        {
            if (await DescribeAsync(session.Prefix + name) is not { ErrorCode: ErrorCode.None } topic)
                continue;
            found++;
            if (_ids.TryGetValue(topic.Name!, out TopicId old) && old != topic.TopicId)
                session.Text.Alias(topic.TopicId, $"new-{name}");
            session.Text.Alias(_ids[topic.Name!] = topic.TopicId, name);
            ListOffsetsRequest request = new() { Topics = { new() { Name = topic.Name! } } };
            foreach (var partition in topic.Partitions)
                request.Topics[0].Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, Timestamp = -1 });
            await Session.UntilAsync(
                async () => (await session.QueryAsync(request)).Topics[0].Partitions
                    .All(each => each.ErrorCode != ErrorCode.UnknownTopicOrPartition),
                "the partitions have leaders");
        }

        return found;
    }
}
