using System.Text.Json;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Controller.Messages;

/// <summary>Sends controller requests as peer calls, over the replication connections.</summary>
internal sealed class MeshControllerTransport(PeerMesh mesh) : IControllerTransport
{
    public static readonly PeerMethod Method = PeerMethods.Controller;

    /// <summary>Starts serving the calls of other brokers.</summary>
    public static void Serve(PeerMesh mesh, ControllerService service) => mesh.Handle(
        Method,
        async (_, body, cancellation) => ControllerJson.Encode(
            await service.HandleAsync(ControllerJson.DecodeRequest(body.Span), cancellation)));

    public async ValueTask<ControllerReply?> CallAsync(
        BrokerId broker, ControllerRequest request, TimeSpan patience, CancellationToken cancellation)
    {
        PeerReply reply = await mesh.CallAsync(
            broker, Method, ControllerJson.Encode(request), patience, cancellation);
        if (!reply.IsOk)
            return null;
        try
        {
            return ControllerJson.DecodeReply(reply.Body.Span);
        }
        catch (JsonException)
        {
            // An unreadable response from a newer broker counts as no response.
            return null;
        }
    }
}
