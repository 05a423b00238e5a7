using System.Collections.Immutable;
using System.Text.Json;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Ending;

/// <summary>Sends markers as peer calls, over the replication connections.</summary>
/// <param name="here">Writes the markers of partitions that this broker leads.</param>
internal sealed class MeshMarkerTransport(BrokerId self, PeerMesh mesh, LocalMarkers here) : IMarkerTransport
{
    private static readonly PeerMethod Method = PeerMethods.WriteMarkers;

    /// <summary>Starts serving the calls of other brokers.</summary>
    public void Serve() => mesh.Handle(
        Method,
        async (_, body, _) => MarkerJson.Encode(await here.WriteAsync(MarkerJson.DecodeWishes(body.Span))));

    public async ValueTask<ImmutableArray<EndOutcome>?> CallAsync(
        BrokerId leader, ImmutableArray<MarkerRequest> wishes, TimeSpan patience, CancellationToken cancellation)
    {
        if (leader == self)
            return await here.WriteAsync(wishes);

        PeerReply reply = await mesh.CallAsync(leader, Method, MarkerJson.Encode(wishes), patience, cancellation);
        if (!reply.IsOk)
            return null;
        try
        {
            return MarkerJson.DecodeOutcomes(reply.Body.Span) is { IsDefault: false } outcomes
                && outcomes.Length == wishes.Length ? outcomes : null;
        }
        catch (JsonException)
        {
            // An unreadable response from a newer broker counts as no response.
            return null;
        }
    }
}
