using System.Collections.Immutable;
using System.Text.Json;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Elections;

/// <summary>Sends election requests as peer calls, over the replication connections.</summary>
internal sealed class MeshElectionTransport(PeerMesh mesh, PeerMethod method) : IElectionTransport
{
    public static readonly PeerMethod Transfer = PeerMethods.TransferLeadership;
    public static readonly PeerMethod AcceptStateLoss = PeerMethods.AcceptStateLoss;

    /// <summary>Starts serving the calls of other brokers.</summary>
    public void Serve(
        Func<ImmutableArray<Handover>, CancellationToken, Task<ImmutableArray<ElectionOutcome>>> elect) => mesh.Handle(
        method,
        async (_, body, cancellation) => ElectionJson.Encode(
            await elect(ElectionJson.DecodeWishes(body.Span), cancellation)));

    public async ValueTask<ImmutableArray<ElectionOutcome>?> CallAsync(
        BrokerId leader, ImmutableArray<Handover> wishes, TimeSpan patience, CancellationToken cancellation)
    {
        PeerReply reply = await mesh.CallAsync(leader, method, ElectionJson.Encode(wishes), patience, cancellation);
        if (!reply.IsOk)
            return null;
        try
        {
            return ElectionJson.DecodeOutcomes(reply.Body.Span) is { IsDefault: false } outcomes
                && outcomes.Length == wishes.Length ? outcomes : null;
        }
        catch (JsonException)
        {
            // An unreadable response from a newer broker counts as no response.
            return null;
        }
    }
}
