using System.Diagnostics.Metrics;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Xunit;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ListGroupsRequest, Broker.Protocol.Messages.ListGroupsResponse>;

namespace Broker.Server.Tests.Handlers.Dispatch;

public sealed class MessageHandlerTests : IDisposable
{
    private readonly HandlerBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task A_response_that_can_not_be_written_is_not_blamed_on_the_request()
    {
        var dispatcher = new ApiDispatcher(
            [new Talkative()],
            _bench.Dispatcher.Buffers,
            _bench.Services.ResponseMemory,
            _bench.Deadlines,
            key => new ApiMetrics(_bench.Meter, default, key));
        RequestFrame frame = HandlerBench.FrameOf(new ListGroupsRequest(), version: 0, correlation: 1);
        ClientLostException lost = await Assert.ThrowsAsync<ClientLostException>(
            async () => await dispatcher.HandleAsync(_bench.Session, frame));
        Assert.StartsWith("the ListGroups response cannot be serialized", lost.Message, StringComparison.Ordinal);
        Assert.Throws<ObjectDisposedException>(frame.Release);
    }

    /// <summary>Names a group at greater length than version 0 has room for.</summary>
    private sealed class Talkative()
        : MessageHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups)
    {
        protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
        {
            exchange.Response.Groups.Add().GroupId = new string('g', short.MaxValue + 1);
            return ValueTask.FromResult(true);
        }
    }
}
