using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Consuming;

public sealed class OffsetLookupTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_record_that_is_appended_during_a_lookup_by_time_is_not_skipped(int requestsBeforeAppend)
    {
        const long End = 5;
        await using ScriptedBroker broker = new();
        broker.Topics["t"] = 1;
        int requests = 0;
        broker.On<ListOffsetsRequest>(ApiKey.ListOffsets, request =>
        {
            bool isAppended = requests++ >= requestsBeforeAppend;
            bool isLatest = request.Topics[0].Partitions[0].Timestamp == -1;
            long offset = isLatest ? End + (isAppended ? 1 : 0) : isAppended ? End : -1;
            return new ListOffsetsResponse { Topics = { new() { Partitions = { new() { Offset = offset } } } } };
        });
        await using BrokerClient client = await broker.ConnectAsync(Token);

        var offsets = await client.Partitions.ListOffsetsAsync(
            [new TopicPartition("t", 0)], StartPosition.From(DateTimeOffset.UnixEpoch.AddDays(1)), token: Token);

        Assert.Equal(End, offsets.Single().Value.Value);
    }
}
