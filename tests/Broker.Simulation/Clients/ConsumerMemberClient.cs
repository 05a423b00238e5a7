using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Clients;

/// <summary>
/// A member of a group of the newer protocol (KIP-848), at whichever broker coordinates: it sends heartbeats, reads
/// what it is told to, commits offsets of that one after another, lets go what is taken from it, and now and then
/// leaves, falls silent for longer than its session, is another process, or commits for an epoch that is over.
/// </summary>
internal sealed class ConsumerMemberClient(KafkaClient client, string group, GroupLedger ledger, Func<bool> isOver)
{
    private const short Version = 9;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    /// <summary>What it reads, and the next offset to commit; -1: it does not know where it begins.</summary>
    private readonly SortedDictionary<int, long> _owned = [];

    private BrokerId _coordinator = BrokerId.None;
    private TopicId _topic = TopicId.Empty;
    private int _process;
    private int _epoch;
    private bool _saysAll = true;

    /// <summary>Set for a member of a streams group.</summary>
    public StreamsHeartbeats? Streams { get; init; }

    // The offsets topic exists as soon as there are groups, and is never deleted.
    private string Topic => Streams is null ? InternalTopics.ConsumerOffsets : StreamsHeartbeats.Topic;

    private string Id => string.Create(CultureInfo.InvariantCulture, $"{client.Name}-{_process}");

    public async Task RunAsync(bool isSteady)
    {
        int pause = client.Random.Next(5, 100);
        while (!isOver())
        {
            if (!isSteady && client.Queue.Chance(0.02))
                await DisappearAsync();
            else
                await TryAsync(LiveAsync);
            await client.PauseAsync(pause);
        }
    }

    private async Task DisappearAsync()
    {
        bool isOrderly = client.Queue.Chance(0.3);
        client.Note(isOrderly ? $"leaves {group}" : $"is silent in {group}");
        if (isOrderly)
            await TryAsync(LeaveAsync);
        await client.PauseAsync(4000);

        // Who was only silent finds out what has become of it.
        if (isOrderly || client.Queue.Chance(0.5))
        {
            _process++;
            Abandon();
        }
    }

    private async Task TryAsync(Func<KafkaLink, Task<ErrorCode>> ask)
    {
        ErrorCode error = ErrorCode.NotCoordinator;
        try
        {
            if (_coordinator != BrokerId.None || await FindAsync())
                error = await ask(await client.LinkAsync(_coordinator));
        }
        catch (LinkLostException)
        {
            // Another one may coordinate by now.
        }

        Judge(error);
    }

    private void Judge(ErrorCode error)
    {
        _saysAll |= error != ErrorCode.None;
        switch (error)
        {
            case ErrorCode.None or ErrorCode.StaleMemberEpoch:
                break;
            case ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable
                or ErrorCode.UnknownTopicOrPartition:
                _coordinator = BrokerId.None;
                break;
            case ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch:
                Abandon();
                break;
            default:
                client.Complain($"a member of {group} is answered with {error}");
                break;
        }
    }

    private void Abandon()
    {
        (_epoch, _saysAll) = (0, true);
        _owned.Clear();
    }

    private async Task<bool> FindAsync()
    {
        KafkaLink link = await client.LinkAsync(client.AnyBroker());
        if (Streams is not null && _topic.IsEmpty)
            await Streams.CreateInputAsync(link);
        var request = new FindCoordinatorRequest();
        request.CoordinatorKeys.Add(group);
        FindCoordinatorResponse response = await link.AskAsync(request, 4, Patience);
        FindCoordinatorResponse.Coordinator found = response.Coordinators[0];
        if (found.ErrorCode != ErrorCode.None || await client.DescribeAsync(Topic, link.Broker) is not { } topic)
            return false;
        (_coordinator, _topic) = (found.NodeId, topic.TopicId);
        return true;
    }

    private async Task<ErrorCode> LiveAsync(KafkaLink link)
    {
        (ErrorCode error, int epoch, int[]? assigned) =
            await (Streams?.SendAsync(link, group, Id, _epoch, _owned.Keys) ?? HeartbeatAsync(link));
        if (error != ErrorCode.None)
        {
            client.Note($"is {error} in {group}, epoch {_epoch}");
            return error;
        }

        ErrorCode late = await FollowAsync(link, epoch, assigned);
        return late == ErrorCode.None ? await WorkAsync(link) : late;
    }

    private async Task<(ErrorCode, int, int[]?)> HeartbeatAsync(KafkaLink link)
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = Id,
            MemberEpoch = _epoch,
            TopicPartitions = new(),
        };
        if (_saysAll)
            (request.RebalanceTimeoutMs, request.SubscribedTopicNames) = (2000, [Topic]);
        if (_owned.Count > 0)
        {
            ConsumerGroupHeartbeatRequest.OwnedPartitions owned = request.TopicPartitions.Add();
            owned.TopicId = _topic;
            owned.Partitions.AddRange(_owned.Keys);
        }

        ConsumerGroupHeartbeatResponse response = await link.AskAsync(request, 1, Patience);
        int[]? assigned = response.Assignment?.TopicPartitions.SelectMany(topic => topic.Partitions).ToArray();
        return (response.ErrorCode, response.MemberEpoch, assigned);
    }

    private async Task<ErrorCode> FollowAsync(KafkaLink link, int epoch, int[]? all)
    {
        (int before, _epoch, _saysAll) = (_epoch, epoch, false);
        int gone = -1;
        if (all is not null)
        {
            foreach (int partition in _owned.Keys.Where(partition => !all.Contains(partition)).ToList())
            {
                _owned.Remove(partition);
                gone = partition;
            }

            foreach (int partition in all)
                _owned.TryAdd(partition, -1);
        }

        if (all is not null || before != _epoch)
        {
            client.Note($"has [{string.Join(',', _owned.Keys)}] of {group} in epoch {_epoch}");
            ledger.Owned(Id, _epoch, _owned.Keys);
        }

        // What it did before, and did not get done in time.
        return gone >= 0 && before > 0 && before != _epoch && client.Queue.Chance(0.3)
            && await CommitAsync(link, gone, before, 0) is var late && late != ErrorCode.StaleMemberEpoch
            ? late
            : ErrorCode.None;
    }

    private async Task<ErrorCode> WorkAsync(KafkaLink link)
    {
        foreach (int partition in _owned.Keys.ToList())
        {
            ErrorCode error = _owned[partition] < 0
                ? await FetchAsync(link, partition)
                : await CommitAsync(link, partition, _epoch, _owned[partition]++);
            if (error != ErrorCode.None)
                return error;
        }

        return ErrorCode.None;
    }

    private async Task<ErrorCode> FetchAsync(KafkaLink link, int partition)
    {
        object? last = ledger.LastOf(partition);
        var request = new OffsetFetchRequest();
        OffsetFetchRequest.OffsetFetchRequestGroup asked = request.Groups.Add();
        (asked.GroupId, asked.MemberId, asked.MemberEpoch) = (group, Id, _epoch);
        OffsetFetchRequest.OffsetFetchRequestTopics topic = asked.Topics!.Add();
        topic.Name = Topic;
        topic.PartitionIndexes.Add(partition);
        OffsetFetchResponse response = await link.AskAsync(request, Version, Patience);
        if (response.Groups[0].ErrorCode != ErrorCode.None)
            return response.Groups[0].ErrorCode;

        OffsetFetchResponse.OffsetFetchResponsePartitions found = response.Groups[0].Topics[0].Partitions[0];
        client.Note(string.Create(
            CultureInfo.InvariantCulture, $"goes on behind {found.CommittedOffset} of {group}'s {partition}"));
        ledger.Fetched(partition, found.Metadata ?? "", found.CommittedOffset, last);
        _owned[partition] = found.CommittedOffset + 1;
        return ErrorCode.None;
    }

    private async Task<ErrorCode> CommitAsync(KafkaLink link, int partition, int epoch, long offset)
    {
        string token = ledger.Committing(Id, epoch, partition, offset);
        var request = new OffsetCommitRequest { GroupId = group, MemberId = Id, GenerationId = epoch };
        OffsetCommitRequest.OffsetCommitRequestTopic topic = request.Topics.Add();
        topic.Name = Topic;
        OffsetCommitRequest.OffsetCommitRequestPartition asked = topic.Partitions.Add();
        (asked.PartitionIndex, asked.CommittedOffset, asked.CommittedMetadata) = (partition, offset, token);
        OffsetCommitResponse response = await link.AskAsync(request, Version, Patience);
        ErrorCode error = response.Topics[0].Partitions[0].ErrorCode;
        client.Note($"commits {token} in epoch {epoch} and is told {error}");
        if (error == ErrorCode.None)
            ledger.Acknowledged(token, partition);
        else if (error != ErrorCode.CoordinatorNotAvailable)
            ledger.Refused(token);
        return error;
    }

    private async Task<ErrorCode> LeaveAsync(KafkaLink link)
    {
        if (Streams is not null)
            return (await Streams.SendAsync(link, group, Id, -1, [])).Error;
        var request = new ConsumerGroupHeartbeatRequest { GroupId = group, MemberId = Id, MemberEpoch = -1 };
        return (await link.AskAsync(request, 1, Patience)).ErrorCode;
    }
}
