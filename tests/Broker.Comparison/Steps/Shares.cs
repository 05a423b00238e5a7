using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>A share group (KIP-932) with two members, which read the only partition of "b".</summary>
internal sealed class Shares(Session session, Topics topics, Writes writes)
{
    private readonly Reader[] _readers = [new("a!"), new("b!")];
    private bool _hasConfigs;
    private bool _hasFetched;

    /// <summary>Kafka's leader keeps using the state that it has loaded, after that was reset or deleted.</summary>
    private bool _isStale;

    private Dice Dice => session.Dice;

    private Coordinator Group => session.Group("g");

    private string Topic => session.Prefix + "b";

    public Task WriteAsync() => writes.AppendAsync(Topic);

    public async Task HeartbeatAsync()
    {
        Reader reader = Dice.Pick(_readers);
        if (reader.Epoch == 0)
        {
            await JoinAsync(reader);
            return;
        }

        // A consumer closes its session before it leaves.
        if (reader.Session > 0)
        {
            await session.SendAsync(
                new ShareAcknowledgeRequest { GroupId = Group.Key, MemberId = reader.Id, ShareSessionEpoch = -1 },
                lane: reader.Id);
            reader.Session = 0;
            reader.Held.Clear();

            // Kafka releases the session's records after it responds.
            await Task.Delay(session.Expected is null ? 300 : 0);
        }

        ShareGroupHeartbeatRequest request = Heartbeat(reader, Dice.Pick(-1, -1, reader.Epoch + 9, -2));
        request.MemberId = Dice.Mostly(reader.Id, "stranger!", "");
        if ((await session.SendAsync(request, Group)).ErrorCode == ErrorCode.None)
            reader.Epoch = 0;
    }

    public async Task FetchAsync()
    {
        Reader reader = Dice.Pick(_readers);
        if (_isStale || (reader.Epoch == 0 && !await JoinAsync(reader)))
            return;
        _hasFetched = true;
        ShareFetchRequest request = new()
        {
            GroupId = Group.Key,
            MemberId = reader.Id,
            ShareSessionEpoch = Dice.Chance(5) ? reader.Session + 3 : reader.Session,
            MaxWaitMs = session.Expected?.Contains("AcquiredRecords", StringComparison.Ordinal) switch
            {
                null => 300,
                true => 15_000,
                false => 20,
            },
            MinBytes = 1,
            MaxRecords = Dice.Pick(500, 500, 1, 2),
            BatchSize = 500,
            Topics = { new() { TopicId = topics.IdOf(Topic), Partitions = { new() } } },
        };
        short version = session.Version(ApiKey.ShareFetch, request.MaxRecords < 500 ? 2 : 1);
        request.ShareAcquireMode = (sbyte)(request.MaxRecords < 500 ? 1 : 0);
        ShareFetchResponse response = await session.SendAsync(request, version: version, lane: reader.Id);
        if (response.ErrorCode != ErrorCode.None)
            return;
        reader.Session++;
        reader.Held.AddRange(
            from topic in response.Responses
            from partition in topic.Partitions
            from range in partition.AcquiredRecords
            from offset in Enumerable.Range((int)range.FirstOffset, (int)(range.LastOffset - range.FirstOffset) + 1)
            select offset);
    }

    public async Task AcknowledgeAsync()
    {
        Reader reader = Dice.Pick(_readers);
        reader = reader.Session > 0 ? reader : _readers.Single(each => each != reader);
        int offset = reader.Held.Count > 0 && Dice.Chance(85) ? Dice.Pick([.. reader.Held]) : Dice.Between(0, 9);
        int last = reader.Held.Contains(offset + 1) && Dice.Chance(50) ? offset + 1 : offset;
        ShareAcknowledgeRequest.AcknowledgementBatch batch = new() { FirstOffset = offset, LastOffset = last };
        batch.AcknowledgeTypes.AddRange(
            Dice.Mostly<sbyte[]>([Dice.Pick<sbyte>(1, 1, 2, 2, 3)], [4], [9], [], [1, 2, 3]));
        ShareAcknowledgeRequest request = new()
        {
            GroupId = Group.Key,
            MemberId = reader.Id,
            ShareSessionEpoch = reader.Session,
            IsRenewAck = batch.AcknowledgeTypes is [4],
            Topics = { new() { TopicId = topics.IdOf(Topic) } },
        };
        request.Topics[0].Partitions.Add().AcknowledgementBatches.Add(batch);
        ShareAcknowledgeResponse response = await session.SendAsync(request, lane: reader.Id);
        session.Mark(!reader.Held.Contains(offset), "not held");
        if (response.ErrorCode != ErrorCode.None)
            return;
        reader.Session++;
        if (!request.IsRenewAck && response.Responses[0].Partitions[0].ErrorCode == ErrorCode.None)
            reader.Held.RemoveAll(each => each >= offset && each <= last);
    }

    public Task DescribeAsync() => session.SendAsync(
        new ShareGroupDescribeRequest { GroupIds = { Group.Key }, IncludeAuthorizedOperations = Dice.Chance(25) },
        Group);

    public Task DescribeOffsetsAsync()
    {
        DescribeShareGroupOffsetsRequest request = new() { Groups = { new() { GroupId = Group.Key, Topics = null } } };
        if (Dice.Chance(50))
            request.Groups[0].Topics = [new() { TopicName = Dice.Pick(Topic, topics.Any()), Partitions = { 0 } }];
        return session.SendAsync(request, Group);
    }

    public Task AlterOffsetsAsync()
    {
        NoteReset();

        // Kafka creates the group even if the request has no valid partition.
        bool exists = _readers.Any(each => each.Epoch > 0);
        string name = exists ? Dice.Mostly(Topic, session.Prefix + "c") : Topic;
        AlterShareGroupOffsetsRequest request = new() { GroupId = Group.Key, Topics = { new() { TopicName = name } } };
        request.Topics[0].Partitions.Add(new() { PartitionIndex = exists ? Dice.Mostly(0, 2) : 0, StartOffset = 0 });
        return session.SendAsync(request, Group);
    }

    public Task DeleteOffsetsAsync()
    {
        NoteReset();
        DeleteShareGroupOffsetsRequest request = new() { GroupId = Group.Key };
        request.Topics.Add().TopicName = Dice.Mostly(Topic, session.Prefix + "c");
        return session.SendAsync(request, Group);
    }

    public Task DeleteGroupAsync()
    {
        NoteReset();
        return session.SendAsync(new DeleteGroupsRequest { GroupsNames = { Group.Key } }, Group);
    }

    private void NoteReset() => _isStale |= _hasFetched && _readers.All(each => each.Epoch == 0);

    private ShareGroupHeartbeatRequest Heartbeat(Reader reader, int epoch) =>
        new() { GroupId = Group.Key, MemberId = reader.Id, MemberEpoch = epoch };

    /// <summary>Kafka assigns a partition only once it has stored its state, so only the outcome is recorded.</summary>
    private async Task<bool> JoinAsync(Reader reader)
    {
        if (!_hasConfigs)
            await StartAtEarliestAsync();
        ShareGroupHeartbeatRequest request = Heartbeat(reader, 0);
        request.SubscribedTopicNames = [Topic];
        ShareGroupHeartbeatResponse response = new();
        await Session.UntilAsync(
            async () =>
            {
                ShareGroupHeartbeatRequest next = reader.Epoch > 0 ? Heartbeat(reader, reader.Epoch) : request;
                response = await session.QueryAsync(next, Group, lane: reader.Id);
                reader.Epoch = response.ErrorCode == ErrorCode.None ? response.MemberEpoch : 0;
                return reader.Epoch == 0 || response.Assignment?.TopicPartitions.Count > 0;
            },
            "the share group has assigned its partition");
        session.Note("ShareGroupHeartbeat", request, $"{response.ErrorCode} {session.Text.Of(response.Assignment)}");
        return reader.Epoch > 0;
    }

    private async Task StartAtEarliestAsync()
    {
        IncrementalAlterConfigsRequest request = new()
        {
            Resources = { new() { ResourceType = Configs.Group, ResourceName = Group.Key } },
        };
        request.Resources[0].Configs.Add(new() { Name = "share.auto.offset.reset", Value = "earliest" });
        request.Resources[0].Configs.Add(new() { Name = "share.delivery.count.limit", Value = "2" });
        await session.QueryAsync(request);
        await topics.SettleAsync();
        _hasConfigs = true;
    }

    private sealed class Reader(string id)
    {
        public string Id => id;

        /// <summary>0 unless it is a member.</summary>
        public int Epoch { get; set; }

        /// <summary>The epoch of its next request in the share session.</summary>
        public int Session { get; set; }

        public List<int> Held { get; } = [];
    }
}
