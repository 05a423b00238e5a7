using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>
/// Defines a call between brokers. Declare it once, as a static field, and pass it to <see cref="PeerMesh.SendAsync"/>
/// and <c>PeerMesh.Serve</c>. The number and both encodings are part of the peer protocol.
/// </summary>
/// <param name="Method">Its number, from <see cref="PeerMethods"/>.</param>
internal sealed record PeerCall<TRequest, TResponse>(
    PeerMethod Method, PeerCodec<TRequest> Request, PeerCodec<TResponse> Response)
{
    /// <summary>
    /// Below this feature level nothing is sent, and the result is <see cref="PeerCallStatus.UnknownMethod"/>, as from
    /// an older broker. The receiver does not check the level, because its metadata may lag. Zero always sends.
    /// </summary>
    public int RequiredLevel { get; init; }

    public PeerCallPath Path { get; init; }

    /// <summary>Checks a response against its request. A response that fails the check is malformed.</summary>
    public Func<TRequest, TResponse, bool>? Matches { get; init; }

    /// <summary>A malformed response is logged and counts as a failure, whose outcome is unknown.</summary>
    internal PeerResult<TResponse> ResultOf(TRequest request, PeerReply reply, BrokerId peer, ILogger log)
    {
        if (!reply.IsOk)
            return new(reply.Status);
        try
        {
            TResponse response = Response.Decode(reply.Body);
            if (Matches?.Invoke(request, response) != false)
                return new(PeerCallStatus.Ok, response);
            log.MalformedResponse(Method, peer, "It does not match the request.");
        }
        catch (InvalidDataException malformed)
        {
            log.MalformedResponse(Method, peer, malformed.Message);
        }

        return new(PeerCallStatus.Failed);
    }
}
