using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison.Steps;

/// <summary>Fetches with their limits, waits and sessions, and offset lookups.</summary>
internal sealed class Reads(Session session, Topics topics, Writes writes)
{
    private const string Waits = "waits";
    private const int Unlimited = 100_000;

    private (short Version, int Id, int Epoch) _fetchSession;

    private Dice Dice => session.Dice;

    /// <param name="hasMarkers">Markers differ in size, so no limit may depend on one.</param>
    public Task FetchAsync(bool hasMarkers)
    {
        FetchRequest request = AnyFetch();
        request.MaxBytes = hasMarkers && request.MaxBytes > 1 ? int.MaxValue : request.MaxBytes;
        foreach (var each in request.Topics.SelectMany(topic => topic.Partitions))
            each.PartitionMaxBytes = hasMarkers && each.PartitionMaxBytes > 1 ? Unlimited : each.PartitionMaxBytes;
        return session.SendAsync(request);
    }

    /// <summary>Records whether a fetch waits, by comparing with a time far below its max wait.</summary>
    public async Task WaitAsync()
    {
        FetchRequest request = AnyFetch();
        (request.MaxWaitMs, request.MinBytes) = (30_000, Dice.Pick(1, 1, 150, 300, Unlimited));

        // A slow machine cannot fail a replay: only a fetch that should return is given the time to do so.
        int graceMs = session.Expected switch { null => 400, Waits => 50, _ => 15_000 };
        Task<FetchResponse> fetch = session.QueryAsync(request, version: session.Version(ApiKey.Fetch), lane: Waits);
        bool waits = await Task.WhenAny(fetch, Task.Delay(graceMs)) != fetch;
        bool isLimited = request.MinBytes > 1 && (request.MaxBytes < Unlimited
            || request.Topics.Any(topic => topic.Partitions.Any(each => each.PartitionMaxBytes < Unlimited)));
        session.Note(isLimited ? "LimitedFetchWait" : "FetchWait", request, waits ? Waits : "returns");
        session.Disconnect(Waits);
        await ((Task)fetch).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task SessionAsync()
    {
        if (_fetchSession.Id == 0)
            _fetchSession = (session.Version(ApiKey.Fetch, min: 7), 0, 0);
        FetchRequest request = AnyFetch();
        (request.SessionId, request.SessionEpoch) = (_fetchSession.Id, _fetchSession.Epoch);
        foreach (var partition in request.Topics.SelectMany(topic => topic.Partitions))
            partition.PartitionMaxBytes = Unlimited;
        request.MaxBytes = int.MaxValue;
        if (_fetchSession.Id != 0)
        {
            request.SessionEpoch = Dice.Mostly(request.SessionEpoch, request.SessionEpoch + 1, -1, 0);
            if (request.SessionEpoch > 0 && Dice.Chance(50))
            {
                if (Dice.Chance(50))
                {
                    var gone = request.Topics[0];
                    request.ForgottenTopicsData.Add(new()
                    {
                        Topic = gone.Topic,
                        TopicId = gone.TopicId,
                        Partitions = { gone.Partitions[0].Partition },
                    });
                }

                request.Topics.Clear();
            }
        }

        FetchResponse response = await session.SendAsync(request, version: _fetchSession.Version);
        if (response.ErrorCode != ErrorCode.InvalidFetchSessionEpoch)
            (_fetchSession.Id, _fetchSession.Epoch) = (response.SessionId, request.SessionEpoch + 1);
    }

    /// <param name="byTime">Transaction markers have the broker's time, which would decide such lookups.</param>
    public Task ListOffsetsAsync(bool byTime)
    {
        short version = session.Version(ApiKey.ListOffsets);
        ListOffsetsRequest request = new() { TimeoutMs = 30_000 };

        // Kafka finds the largest timestamp also among deleted records.
        long largest = writes.HasDeleted ? 0 : -3;
        request.IsolationLevel = (sbyte)(version >= 2 ? Dice.Between(0, 1) : 0);
        foreach ((string name, _, int[] partitions) in topics.Some())
        {
            var topic = request.Topics.Add();
            topic.Name = name;
            foreach (int index in partitions)
            {
                long time = byTime && Dice.Chance(60)
                    ? Dice.Pick(Writes.FirstTimestamp + Dice.Between(0, 10), Writes.FirstTimestamp + 5, largest)
                    : Dice.Mostly(Dice.Pick(-1, -1, -2), -4, -5, -6, -7);
                topic.Partitions.Add(
                    new() { PartitionIndex = index, Timestamp = time, CurrentLeaderEpoch = Dice.Mostly(-1, 99) });
            }
        }

        return session.SendAsync(request, version: version);
    }

    public async Task EpochEndAsync()
    {
        (string name, _, int[] partitions) = topics.Some()[0];
        MetadataRequest describe = new() { AllowAutoTopicCreation = false, Topics = [new() { Name = name }] };
        int epoch = (await session.QueryAsync(describe)).Topics[0].Partitions
            .FirstOrDefault(each => each.PartitionIndex == partitions[0])?.LeaderEpoch ?? 0;
        OffsetForLeaderEpochRequest request = new() { ReplicaId = BrokerId.None, Topics = { new() { Topic = name } } };
        request.Topics[0].Partitions.Add(new()
        {
            Partition = partitions[0],
            CurrentLeaderEpoch = Dice.Mostly(epoch, -1, epoch + 1),
            LeaderEpoch = Dice.Mostly(epoch, -1, epoch + 1),
        });
        await session.SendAsync(request);
    }

    private FetchRequest AnyFetch()
    {
        FetchRequest request = new()
        {
            MaxBytes = Dice.Pick(int.MaxValue, int.MaxValue, 300, Dice.Pick(0, 1)),
            IsolationLevel = (sbyte)Dice.Between(0, 1),
        };
        foreach ((string name, TopicId id, int[] partitions) in topics.Some())
        {
            var topic = request.Topics.Add();
            (topic.Topic, topic.TopicId) = (name, id);
            foreach (int index in partitions)
            {
                topic.Partitions.Add(new()
                {
                    Partition = index,
                    FetchOffset = writes.AnyOffset(name, index),
                    PartitionMaxBytes = Dice.Pick(Unlimited, Unlimited, 300, 150, Dice.Pick(0, 1)),
                    CurrentLeaderEpoch = Dice.Chance(4) ? 99 : -1,
                });
            }
        }

        return request;
    }
}
