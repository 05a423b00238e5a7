using Broker.Model;
using Broker.Replication;
using Broker.Server.Network;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Handlers.Departing;

/// <summary>Forwards client requests as peer calls, over the connections that replication uses.</summary>
internal sealed class MeshBrokers(PeerMesh mesh) : IOtherBrokers
{
    private static readonly PeerMethod Method = PeerMethods.ForwardRequest;

    /// <summary>Starts serving the requests that other brokers forward.</summary>
    public static void Serve(PeerMesh mesh, IRequestDispatcher dispatcher, ILogger logger)
    {
        var passedOn = new ForwardedRequests(dispatcher, logger);
        mesh.Handle(Method, (caller, body, _) => passedOn.AnswerAsync(caller.Broker, body));
    }

    public ValueTask<PeerReply> AskAsync(BrokerId broker, ReadOnlyMemory<byte> request, TimeSpan patience) =>
        mesh.CallDirectlyAsync(broker, Method, request, patience, CancellationToken.None);
}
