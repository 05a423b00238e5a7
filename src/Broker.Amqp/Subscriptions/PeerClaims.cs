using System.Buffers.Binary;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Amqp.Subscriptions;

/// <summary>
/// Exchanges claims between brokers. The request is a group id in UTF-8. The response is a byte of flags (1: changing,
/// 2: has consumers) and the definition, big-endian.
/// </summary>
internal sealed class PeerClaims(PeerMesh mesh, IClusterView cluster)
{
    public static readonly PeerCall<string, Claim> Call = new(
        PeerMethods.SubscriptionClaim, PeerCodec.Text, new(Write, body => Read(body.Span)));

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public void Serve(SubscriptionClaims claims) => mesh.Serve(Call, (_, group) => claims.Describe(group));

    public async Task<Claim[]?> AskAsync(string group)
    {
        Task<PeerResult<Claim>>[] calls = [.. cluster.Image.Brokers.Keys
            .Where(id => id != cluster.Self && cluster.IsAlive(id))
            .Select(id => mesh.SendAsync(id, Call, group, Timeout, CancellationToken.None).AsTask())];
        List<Claim> claims = [];
        foreach (Task<PeerResult<Claim>> call in calls)
        {
            // A broker without an AMQP listener does not know the method, and has no claims.
            PeerResult<Claim> reply = await call;
            if (reply.IsOk)
                claims.Add(reply.Value);
            else if (reply.Status != PeerCallStatus.UnknownMethod)
                return null;
        }

        return [.. claims];
    }

    private static ReadOnlyMemory<byte> Write(Claim claim)
    {
        byte[] response = new byte[1 + sizeof(long)];
        response[0] = (byte)((claim.IsChanging ? 1 : 0) | (claim.Definition is null ? 0 : 2));
        BinaryPrimitives.WriteInt64BigEndian(response.AsSpan(1), claim.Definition ?? 0);
        return response;
    }

    private static Claim Read(ReadOnlySpan<byte> response) => new(
        (response[0] & 1) != 0, (response[0] & 2) == 0 ? null : BinaryPrimitives.ReadInt64BigEndian(response[1..]));
}
