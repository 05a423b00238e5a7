using System.Text;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;

namespace Broker.Server.Groups.Share;

/// <summary>
/// Calls <see cref="GroupCoordinator.RegisterShareAsync"/> on any broker. The request is "topic/group" in UTF-8, and
/// the response an error code. The caller authorizes.
/// </summary>
internal sealed class ShareRegistrar(BrokerId self, GroupCoordinators groups)
{
    private static readonly PeerMethod Method = new(170);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private PeerMesh? _mesh;

    /// <summary>Connects the registrar to the other brokers, once during startup.</summary>
    public void Serve(PeerMesh mesh)
    {
        _mesh = mesh;
        mesh.Handle(Method, async (_, body, _) =>
        {
            ErrorCode error = Encoding.UTF8.GetString(body.Span).Split('/', 2) is [var topic, var group]
                ? await RegisterLocallyAsync(group, topic)
                : ErrorCode.InvalidRequest;
            using var writer = new ProtocolWriter();
            writer.WriteInt16((short)error);
            return writer.ToArray();
        });
    }

    public async Task<ErrorCode> RegisterAsync(BrokerId broker, string group, string topic, CancellationToken token)
    {
        if (broker == self || _mesh is null)
            return await RegisterLocallyAsync(group, topic);

        byte[] request = Encoding.UTF8.GetBytes($"{topic}/{group}");
        PeerReply reply = await _mesh.CallAsync(broker, Method, request, Timeout, token);
        return reply.IsOk ? (ErrorCode)new ProtocolReader(reply.Body).ReadInt16() : ErrorCode.CoordinatorNotAvailable;
    }

    private async Task<ErrorCode> RegisterLocallyAsync(string group, string topic)
    {
        ErrorCode error = groups.Find(group, out GroupCoordinator? coordinator);
        return coordinator is null ? error : (await coordinator.RegisterShareAsync(group, topic)).Error;
    }
}
