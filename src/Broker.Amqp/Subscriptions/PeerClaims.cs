using System.Buffers.Binary;
using System.Text;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Amqp.Subscriptions;

/// <summary>
/// Exchanges claims between brokers. The request is a group id in UTF-8. The response is a byte of flags (1: changing,
/// 2: has consumers) and the definition, big-endian.
/// </summary>
internal sealed class PeerClaims(PeerMesh mesh, IClusterView cluster)
{
    private static readonly PeerMethod Method = PeerMethods.SubscriptionClaim;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public void Serve(SubscriptionClaims claims) => mesh.Handle(Method, (_, body, _) =>
    {
        Claim claim = claims.Describe(Encoding.UTF8.GetString(body.Span));
        byte[] response = new byte[1 + sizeof(long)];
        response[0] = (byte)((claim.IsChanging ? 1 : 0) | (claim.Definition is null ? 0 : 2));
        BinaryPrimitives.WriteInt64BigEndian(response.AsSpan(1), claim.Definition ?? 0);
        return new(response);
    });

    public async Task<Claim[]?> AskAsync(string group)
    {
        byte[] request = Encoding.UTF8.GetBytes(group);
        Task<PeerReply>[] calls = [.. cluster.Image.Brokers.Keys.Where(id => id != cluster.Self && cluster.IsAlive(id))
            .Select(id => mesh.CallAsync(id, Method, request, Timeout, CancellationToken.None).AsTask())];
        List<Claim> claims = [];
        foreach (Task<PeerReply> call in calls)
        {
            // A broker without an AMQP listener does not know the method, and has no claims.
            PeerReply reply = await call;
            if (reply.IsOk)
                claims.Add(Read(reply.Body.Span));
            else if (reply.Status != PeerCallStatus.UnknownMethod)
                return null;
        }

        return [.. claims];
    }

    private static Claim Read(ReadOnlySpan<byte> response) => new(
        (response[0] & 1) != 0, (response[0] & 2) == 0 ? null : BinaryPrimitives.ReadInt64BigEndian(response[1..]));
}
