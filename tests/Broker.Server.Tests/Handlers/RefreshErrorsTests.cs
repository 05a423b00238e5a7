using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Handlers;

public sealed class RefreshErrorsTests : IDisposable
{
    private const string Librdkafka = "librdkafka 2.16.0";

    private readonly FakeTimeProvider _time = new();
    private readonly HandlerBench _bench;
    private readonly FakePartition _partition;

    public RefreshErrorsTests()
    {
        _bench = new HandlerBench(FeatureLevel.Newest, _time);
        _bench.Session.Software = Librdkafka;
        TopicImage topic = _bench.Cluster.AddTopic("orders", 2);
        _partition = _bench.Partitions.Host(topic, 0);
        _bench.Partitions.Host(topic, 1).Append(10);
    }

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(Librdkafka, 11, 2)]
    [InlineData("apache-kafka-java 4.3.1", 12, 2)]
    [InlineData("kafka-python 2.3.0", 11, 2)]
    [InlineData(null, 4, 2)]
    [InlineData(null, 11, 0)]
    [InlineData("platformatic-kafka 2.12.1", 12, 0)]
    public async Task Known_consumers_get_two_errors_for_a_silent_broker(string? software, short version, int errors)
    {
        _bench.Session.Software = software;
        for (int outage = 2; outage <= 3; outage++)
        {
            Assert.Equal(0, await CountErrorsAsync(() => FetchAsync(version)));
            _bench.Cluster.Forget(outage);
            Assert.Equal(errors, await CountErrorsAsync(() => FetchAsync(version)));
        }
    }

    [Theory]
    [InlineData("killed")]
    [InlineData("minority")]
    [InlineData("new connection")]
    public async Task There_is_no_error_if_a_refresh_would_not_help(string situation)
    {
        if (situation != "new connection")
            await FetchAsync(12);
        if (situation == "killed")
            _bench.Cluster.Kill(3);
        _bench.Cluster.MayMissChanges = situation == "minority";
        _bench.Cluster.Forget(3);

        Assert.Equal(0, await CountErrorsAsync(() => FetchAsync(12)));
    }

    [Theory]
    [InlineData(Librdkafka, 10, 7, 2)]
    [InlineData(Librdkafka, 10, -1, 0)]
    [InlineData("librdkafka 2.0.2", 7, 7, 0)]
    [InlineData("apache-kafka-java 4.3.1", 12, 7, 0)]
    public async Task Only_idempotent_batches_are_refused_and_they_are_not_appended(
        string software, short version, long producer, int errors)
    {
        _bench.Session.Software = software;
        await ProduceAsync(version, producer, 0);
        _bench.Cluster.Forget(3);

        Assert.Equal(errors, await CountErrorsAsync(() => ProduceAsync(version, producer, 1)));
        Assert.Equal(21 - errors, _partition.Produced.Count);
    }

    [Fact]
    public async Task A_refusal_follows_an_append_of_the_same_producer_and_keeps_later_batches_retriable()
    {
        await ProduceAsync(10, 7, 0);
        _bench.Cluster.Forget(3);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(ErrorCode.None, await ProduceAsync(10, 7, 1));
        Assert.Equal(ErrorCode.None, await ProduceAsync(10, 8, 5));
        _partition.Outcome = new ProduceOutcome(PartitionFault.OutOfOrderSequence);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, await ProduceAsync(10, 7, 2));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await ProduceAsync(10, 7, 3));
    }

    private async Task<int> CountErrorsAsync(Func<Task<ErrorCode>> request)
    {
        int errors = 0;
        for (int i = 0; i < 20; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(500));
            ErrorCode code = await request();
            Assert.True(code is ErrorCode.None or ErrorCode.NotLeaderOrFollower, $"{code}");
            errors += code == ErrorCode.None ? 0 : 1;
        }

        return errors;
    }

    private async Task<ErrorCode> ProduceAsync(short version, long producer, int sequence) =>
        (await _bench.AskAsync(SequenceGapsTests.Numbered(producer, sequence), version))
            .Responses[0].PartitionResponses[0].ErrorCode;

    private async Task<ErrorCode> FetchAsync(short version)
    {
        var request = new FetchRequest { MaxBytes = 1000 };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        topic.Topic = "orders";
        for (int i = 0; i < 2; i++)
        {
            FetchRequest.FetchPartition wanted = topic.Partitions.Add();
            (wanted.Partition, wanted.PartitionMaxBytes) = (i, 1000);
        }

        FetchResponse response = await _bench.AskAsync(request, version);
        Assert.Equal(10, response.Responses[0].Partitions[1].Records.Length);
        return response.Responses[0].Partitions[0].ErrorCode;
    }
}
