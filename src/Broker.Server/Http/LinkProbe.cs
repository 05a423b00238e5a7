using System.Net.Sockets;
using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Replication;
using Microsoft.AspNetCore.Http;

namespace Broker.Server.Http;

/// <summary>
/// <c>/health/links</c>: whether this broker and each running broker can connect to each other. It is separate from
/// readiness, because requests are relayed around a broken link. It is anonymous, so it names no address.
/// </summary>
internal static class LinkProbe
{
    public static Task RespondAsync(BrokerNode node, HttpContext context)
    {
        Dictionary<BrokerId, PeerLinkState> known = (node.Topology?.Links ?? []).ToDictionary(link => link.Peer);
        IEnumerable<BrokerId> running = known.Values
            .Where(link => link.Outbound || link.Inbound || link.Relay != BrokerId.None).Select(link => link.Peer);
        if (node is { IsReady: true, Cluster: { } view })
        {
            running = running.Intersect(view.Image.Brokers.Keys)
                .Union(view.Image.Brokers.Keys.Where(view.IsAlive)).Except([view.Self]);
        }

        ProbedLink[] links =
        [
            .. from peer in running.Order()
               let link = known.GetValueOrDefault(peer)
               select new ProbedLink(peer.Value, link?.Outbound == true, link?.Inbound == true, FailureOf(link)),
        ];
        bool areUp = links.All(link => link.Outbound && link.Inbound);
        int status = areUp ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return Results.Json(links, LinkJson.Default.ProbedLinkArray, statusCode: status).ExecuteAsync(context);
    }

    private static DialFailure? FailureOf(PeerLinkState? link) => link switch
    {
        null or { Outbound: true } or { Failure: null } => null,
        { Failure.InnerException: SocketException { SocketErrorCode: SocketError.HostNotFound } } =>
            DialFailure.UnknownName,
        { IsRejected: true } => DialFailure.Rejected,
        _ => DialFailure.Unreachable,
    };
}

/// <param name="Failure">Why the outbound connection is down, if that is known.</param>
internal sealed record ProbedLink(int Broker, bool Outbound, bool Inbound, DialFailure? Failure = null);

internal enum DialFailure
{
    Unreachable,
    UnknownName,
    Rejected,
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true)]
[JsonSerializable(typeof(ProbedLink[]))]
internal sealed partial class LinkJson : JsonSerializerContext;
