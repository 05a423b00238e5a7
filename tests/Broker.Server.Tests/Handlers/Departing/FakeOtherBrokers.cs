using System.Buffers.Binary;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Handlers.Departing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Tests.Handlers.Departing;

/// <summary>The handlers of other benches; a broker that has none is out of reach.</summary>
internal sealed class FakeOtherBrokers() : FakePeers<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(ForwardedRequests.Call)
{
    private static readonly BrokerId Caller = new(1);

    public Dictionary<int, HandlerBench> Benches { get; } = [];

    /// <summary>The answer gets lost on its way.</summary>
    public bool LosesAnswers { get; set; }

    /// <summary>The API version of the last forwarded request.</summary>
    public short LastVersion { get; private set; }

    protected override async ValueTask<PeerResult<ReadOnlyMemory<byte>>> ServeAsync(
        BrokerId peer, ReadOnlyMemory<byte> request, CancellationToken token)
    {
        if (!Benches.TryGetValue(peer.Value, out HandlerBench? bench))
            return new(PeerCallStatus.Unavailable);

        LastVersion = BinaryPrimitives.ReadInt16BigEndian(request.Span[sizeof(short)..]);
        var passedOn = new ForwardedRequests(bench.Dispatcher, NullLogger.Instance);
        ReadOnlyMemory<byte> body = await passedOn.AnswerAsync(Caller, request);
        return LosesAnswers ? new(PeerCallStatus.Lost) : new(PeerCallStatus.Ok, body);
    }
}
