using Broker.Client.Connections;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Client.Tests.Connections;

public sealed class AncestryTests : IDisposable
{
    private static readonly ClusterId First = ClusterId.New(new Random(1));
    private static readonly string Line = $"{First.Root()}";

    private static readonly Dictionary<string, Ancestry> Clusters = new()
    {
        ["first"] = new($"{First}", Line, Line, 0, null),
        ["recovered"] = new($"{ClusterLineage.Successor(First, [new(1)])}", Line, Line, 0, null),
        ["restored"] = new("b", Line, Line, 1, null),
        ["restored twice"] = new("c", Line, Line, 2, null),
        ["drill"] = new("e", "drill", Line, 5, null),
        ["other"] = new("f", "other", "other", 9, null),
    };

    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(30));
    private readonly ScriptedNetwork _network = new();

    private CancellationToken Token => _deadline.Token;

    public void Dispose() => _deadline.Dispose();

    [Theory]
    [InlineData("first", "recovered", false, "Successor")]
    [InlineData("recovered", "first", true, "Copy")]
    [InlineData("recovered", "restored", false, "Successor")]
    [InlineData("first", "restored twice", false, "Successor")]
    [InlineData("restored", "first", false, "Copy")]
    [InlineData("restored twice", "restored", true, "Copy")]
    [InlineData("first", "drill", false, "Copy")]
    [InlineData("drill", "restored twice", false, "Copy")]
    [InlineData("first", "other", false, "Unrelated")]
    public void Only_a_later_state_of_the_same_lineage_is_a_successor(
        string own, string other, bool sharesTopics, string expected) =>
        Assert.Equal(expected, $"{Clusters[own].Relate(Clusters[other], sharesTopics)}");

    [Theory]
    [InlineData("drill", "line", 3, null)]
    [InlineData("line", "line", 1, null)]
    [InlineData("other", "other", 0, "east")]
    public async Task A_client_waits_through_a_long_outage_beside_a_cluster_that_is_no_successor(
        string lineage, string origin, int generation, string? site)
    {
        SkippingClock clock = new();
        ScriptedCluster own = _network.Start(new("own", 1, 2) { Ancestry = ("line", "line", 2), Site = site });
        await using var client = await BrokerClient.ConnectAsync(_network.Options with { Clock = clock }, Token);
        _network.Stop(1, 2);
        _network.Start(new("copy", 3) { Ancestry = (lineage, origin, generation) });

        for (int i = 0; i < 4; i++)
        {
            await Assert.ThrowsAsync<UnreachableException>(() => client.MetadataCache.RefreshAsync(Token));
            clock.Skip(_network.Options.RequestTimeout);
        }

        _network.Start(own);
        Assert.Equal("own", (await client.MetadataCache.RefreshThroughOutageAsync(null, Token)).ClusterId);
    }

    [Fact]
    public async Task A_pinned_lineage_selects_the_first_cluster_and_allows_its_successor()
    {
        _network.Start(new("drill", 3, 1) { Ancestry = ("drill", "line", 1) });
        await using var client = BrokerClient.Create(_network.Options with { Lineage = "line" });
        await Assert.ThrowsAsync<UnreachableException>(() => client.MetadataCache.RefreshAsync(Token));

        _network.Start(new("own", 2) { Ancestry = ("line", "line", 0) });
        Assert.Equal("own", (await client.MetadataCache.RefreshAsync(Token)).ClusterId);
        _network.Start(new("next", 2) { Ancestry = ("line", "line", 2) });
        Assert.Equal("next", (await client.MetadataCache.RefreshThroughOutageAsync(null, Token)).ClusterId);
    }

    [Fact]
    public async Task A_batch_whose_predecessors_a_failover_has_lost_gets_a_new_producer_id()
    {
        ScriptedCluster own = _network.Start(new("own", 1, 2, 3) { Leaders = [3], Ancestry = ("line", "line", 0) });
        await using var client = BrokerClient.Create(_network.Options);
        await using Producer producer = client.CreateProducer(new() { CloseTimeout = TimeSpan.FromSeconds(1) });
        await SendAsync();
        List<(long, int)> seen = [];
        _network[3].On<ProduceRequest>(ApiKey.Produce, _ =>
        {
            _network.Start(new("next", 1, 2, 3) { Topic = own.Topic, ProducerId = 7, Ancestry = ("line", "line", 1) });
            _network[1].On<ProduceRequest>(ApiKey.Produce, Respond);
            return null;
        });

        await SendAsync();

        Assert.Equal([(0L, 1), (7L, 0)], seen);

        Task SendAsync() => producer.SendAsync(new ProducerRecord { Topic = "t", Value = new byte[1] }, Token);

        ProduceResponse Respond(ProduceRequest request)
        {
            var batch = RecordBatchHeader.Read(request.TopicData[0].PartitionData[0].Records.Memory.Span);
            seen.Add((batch.ProducerId.Value, batch.BaseSequence));
            ProduceResponse response = new();
            response.Responses.Add().Name = "t";
            response.Responses[0].PartitionResponses.Add().ErrorCode =
                batch.BaseSequence > 0 ? ErrorCode.OutOfOrderSequenceNumber : ErrorCode.None;
            return response;
        }
    }
}
