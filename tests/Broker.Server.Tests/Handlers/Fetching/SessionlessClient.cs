using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Server.Tests.Handlers.Fetching;

/// <summary>
/// Makes the requests of a consumer without sessions. Like librdkafka, it rotates its partitions and leaves some out.
/// Now and then it changes anything else in its requests.
/// </summary>
internal sealed class SessionlessClient(ChangingTopics topics, Random random)
{
    private const short FirstWithLastEpoch = 12;

    private readonly Wanted[] _wanted =
    [
        .. Enumerable.Range(0, ChangingTopics.Count * ChangingTopics.Partitions)
            .Select(i => new Wanted(i / ChangingTopics.Partitions, i % ChangingTopics.Partitions)),
    ];

    private Wanted[] _listed = [];
    private int _first;
    private sbyte _isolation;

    public short Version { get; private set; } = NewVersion(random);

    public FetchRequest Next()
    {
        Change(_wanted[random.Next(_wanted.Length)]);
        _first = (_first + 1) % _wanted.Length;
        _listed = [.. _wanted[_first..].Concat(_wanted[.._first]).Where(each => !each.IsPaused)];
        if (random.Next(60) == 0)
            _listed = [.. _listed, _wanted[0]];

        var request = new FetchRequest
        {
            MaxWaitMs = random.Next(3) == 0 ? 0 : 500,
            MinBytes = random.Next(3) == 0 ? random.Next(400) : 1,
            MaxBytes = random.Next(2) == 0 ? random.Next(300) : 1 << 20,
            IsolationLevel = _isolation,
        };
        for (int i = 0; i < _listed.Length; i++)
            Add(request, _listed[i], beginsTopic: i == 0 || _listed[i].Topic != _listed[i - 1].Topic);
        return request;
    }

    /// <summary>Moves past the records, and after an error learns the partition's current state.</summary>
    public void Take(FetchResponse response)
    {
        foreach ((Wanted wanted, var result) in _listed.Zip(response.Responses.SelectMany(each => each.Partitions)))
        {
            FakePartition partition = topics[wanted.Topic, wanted.Index];
            wanted.Offset += result.Records.Length / ChangingTopics.BatchBytes;
            if (result.ErrorCode != ErrorCode.None)
                (wanted.Epoch, wanted.Offset) = (partition.Leader.Epoch.Value, partition.End.Value);
        }
    }

    private static short NewVersion(Random random)
    {
        ApiDescription api = ApiCatalogue.Of(ApiKey.Fetch);
        return (short)random.Next(api.MinVersion, api.MaxVersion + 1);
    }

    private void Change(Wanted wanted)
    {
        switch (random.Next(50))
        {
            case 0:
                Version = NewVersion(random);
                break;
            case 1:
                _isolation ^= 1;
                break;
            case 2:
                random.Shuffle(_wanted);
                break;
            case 3 or 4:
                wanted.Offset = Math.Max(0, wanted.Offset - 2);
                break;
            case 5:
                wanted.MaxBytes = random.Next(3) * ChangingTopics.BatchBytes;
                break;
            case 6:
                wanted.Epoch = 4;
                break;
            case < 11:
                wanted.IsPaused = !wanted.IsPaused;
                break;
        }
    }

    private void Add(FetchRequest request, Wanted wanted, bool beginsTopic)
    {
        FetchRequest.FetchTopic topic = beginsTopic || random.Next(20) == 0 ? request.Topics.Add() : request.Topics[^1];
        (topic.Topic, topic.TopicId) = (topics[wanted.Topic].Name, topics[wanted.Topic].Id);
        topic.Partitions.Add(new()
        {
            Partition = wanted.Index,
            FetchOffset = wanted.Offset,
            CurrentLeaderEpoch = wanted.Epoch,
            LastFetchedEpoch = Version >= FirstWithLastEpoch && wanted.Offset > 0 ? 5 : -1,
            PartitionMaxBytes = wanted.MaxBytes,
        });
    }

    private sealed class Wanted(int topic, int index)
    {
        public int Topic => topic;

        public int Index => index;

        public long Offset { get; set; }

        public int Epoch { get; set; } = -1;

        public int MaxBytes { get; set; } = 1 << 20;

        public bool IsPaused { get; set; }
    }
}
