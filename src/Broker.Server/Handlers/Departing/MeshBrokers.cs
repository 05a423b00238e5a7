using Broker.Model;
using Broker.Replication;
using Broker.Server.Network;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Handlers.Departing;

/// <summary>Clients' requests as calls between brokers, over the connections that replication has anyway.</summary>
internal sealed class MeshBrokers(PeerMesh mesh) : IOtherBrokers
{
    private static readonly PeerMethod Method = PeerMethods.ForwardRequest;

    /// <summary>Answers what other brokers pass on from now on.</summary>
    public static void Serve(PeerMesh mesh, IRequestDispatcher dispatcher, ILogger logger)
    {
        var passedOn = new PassedOnRequests(dispatcher, logger);
        mesh.Handle(Method, (caller, body, _) => passedOn.AnswerAsync(caller.Broker, body));
    }

    public ValueTask<PeerReply> AskAsync(BrokerId broker, ReadOnlyMemory<byte> request, TimeSpan patience) =>
        mesh.CallDirectlyAsync(broker, Method, request, patience, CancellationToken.None);
}
