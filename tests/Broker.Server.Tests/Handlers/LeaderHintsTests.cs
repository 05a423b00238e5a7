using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Broker.Server.Services;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Handlers;

/// <summary>The client keeps sending its requests to broker 1, although broker 2 leads.</summary>
public sealed class LeaderHintsTests : IDisposable
{
    private const int Partitions = 3 * MisroutedPartitions.Capacity;

    private readonly FakeTimeProvider _time = new();
    private readonly HandlerBench _bench;
    private readonly TopicImage _topic;
    private int _epoch = 8;

    public LeaderHintsTests()
    {
        _bench = new HandlerBench(FeatureLevel.Newest, _time);
        _bench.Session.Software = "librdkafka 2.16.0";
        _topic = _bench.Cluster.AddTopic("orders", Partitions);
        for (int i = 0; i < Partitions; i++)
            _bench.Cluster.Overlay(_topic, i, leader: 2, _epoch);
    }

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData("librdkafka 2.16.0", ApiKey.Fetch, 16, 1, "221221")]
    [InlineData("librdkafka 2.16.0", ApiKey.Fetch, 16, 60, "212121")]
    [InlineData("librdkafka 2.16.0", ApiKey.Fetch, 16, 61, "222222")]
    [InlineData("librdkafka 2.16.0", ApiKey.Produce, 10, 0, "222222")]
    [InlineData("confluent-kafka-dotnet 2.15.1", ApiKey.Produce, 10, 1, "221221")]
    [InlineData("librdkafka 2.0.2", ApiKey.Fetch, 11, 1, "221221")]
    [InlineData("librdkafka 2.0.2", ApiKey.Produce, 7, 1, "221221")]
    [InlineData("apache-kafka-java 4.3.1", ApiKey.Fetch, 16, 1, "222222")]
    [InlineData(null, ApiKey.Produce, 7, 1, "222222")]
    internal async Task Only_librdkafka_sees_a_leader_change_after_it_has_ignored_the_leader(
        string? software, ApiKey api, short version, int backoffSeconds, string leaders)
    {
        _bench.Session.Software = software;

        Assert.Equal(leaders, await RepeatAsync(backoffSeconds, async () =>
            await (api == ApiKey.Fetch ? FetchAsync(version) : ProduceAsync(version)) ?? await LookUpAsync()));
    }

    [Fact]
    public async Task A_client_that_rarely_requests_metadata_here_still_learns_the_leader() =>
        Assert.Equal("212121", await RepeatAsync(1, async () =>
        {
            await RepeatAsync(1, () => FetchAsync(11));
            return await LookUpAsync();
        }));

    [Fact]
    public async Task A_client_that_has_moved_gets_the_real_leader()
    {
        await FetchAsync(11);
        await LookUpAsync();
        await RepeatAsync(5, () => FetchAsync(11));

        Assert.Equal("222222", await RepeatAsync(5, LookUpAsync));
    }

    [Fact]
    public async Task Metadata_requests_between_hints_get_the_real_leader() =>
        Assert.Equal("221221", await RepeatAsync(1, async () =>
        {
            int? hint = await FetchAsync(16);
            Assert.Equal(2, await LookUpAsync());
            return hint;
        }));

    [Fact]
    public async Task An_isolated_former_leader_keeps_naming_another_replica()
    {
        FakePartition own = _bench.Partitions.Host(_topic, 0);
        (own.Outcome, own.HasSteppedDown) = (new ProduceOutcome(PartitionFault.NotLeader), true);
        _bench.Cluster.Overlay(_topic, 0, leader: 1, epoch: 5);
        _epoch = 6;

        Assert.Equal("221221", await RepeatAsync(1, () => ProduceAsync(10)));
    }

    [Fact]
    public async Task A_new_epoch_is_always_announced() => Assert.Equal("222222", await RepeatAsync(5, () =>
    {
        _bench.Cluster.Overlay(_topic, 0, leader: 2, ++_epoch);
        return FetchAsync(16);
    }));

    [Fact]
    public async Task Partitions_beyond_the_capacity_move_later()
    {
        HashSet<int> stuck = [.. Enumerable.Range(0, Partitions)];
        List<int> remaining = [];
        for (int second = 0; second < 30; second++, _time.Advance(TimeSpan.FromSeconds(1)))
        {
            foreach (int partition in stuck.ToArray())
            {
                if (await FetchAsync(16, partition) == 1 && await FetchAsync(16, partition) == 2)
                    stuck.Remove(partition);
            }

            remaining.Add(stuck.Count);
        }

        Assert.Equal([96, 64, 32, 0], remaining.Distinct());
    }

    private async Task<string> RepeatAsync(int backoffSeconds, Func<Task<int?>> findLeader)
    {
        string leaders = "";
        for (int i = 0; i < 6; i++, _time.Advance(TimeSpan.FromSeconds(backoffSeconds)))
            leaders += await findLeader();
        return leaders;
    }

    private async Task<int?> FetchAsync(short version, int partition = 0)
    {
        FetchRequest request = new() { MaxBytes = 1000 };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        (topic.Topic, topic.TopicId) = (_topic.Name, _topic.Id);
        topic.Partitions.Add(new() { Partition = partition, PartitionMaxBytes = 1000 });
        FetchResponse response = await _bench.AskAsync(request, version);
        FetchResponse.PartitionData result = response.Responses[0].Partitions[0];
        Assert.Equal(ErrorCode.NotLeaderOrFollower, result.ErrorCode);
        if (result.CurrentLeader is not { } hint)
            return null;
        Assert.Equal(($"broker-{hint.LeaderId}", _epoch), (response.NodeEndpoints[0].Host, hint.LeaderEpoch));
        return hint.LeaderId.Value;
    }

    private async Task<int?> ProduceAsync(short version)
    {
        ProduceResponse response = await _bench.AskAsync(SequenceGapsTests.Numbered(7, 0), version);
        ProduceResponse.PartitionProduceResponse result = response.Responses[0].PartitionResponses[0];
        Assert.Equal(ErrorCode.NotLeaderOrFollower, result.ErrorCode);
        if (result.CurrentLeader is not { } hint)
            return null;
        Assert.Equal(($"broker-{hint.LeaderId}", _epoch), (response.NodeEndpoints[0].Host, hint.LeaderEpoch));
        return hint.LeaderId.Value;
    }

    private async Task<int?> LookUpAsync()
    {
        MetadataResponse response = await _bench.AskAsync(new MetadataRequest { Topics = null }, 9);
        MetadataResponse.MetadataResponsePartition partition = Assert.Single(response.Topics).Partitions[0];
        Assert.Equal(_epoch, partition.LeaderEpoch);
        return partition.LeaderId.Value;
    }
}
