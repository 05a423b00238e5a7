using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Lanes;

/// <summary>This broker's routing lanes: one to each peer, opened on first use, and those from its peers.</summary>
internal sealed class PeerLanes(
    PeerMesh mesh, IClusterView cluster, Func<EntryChecks> checks, long windowBytes, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, LaneClient> _clients = [];
    private readonly CancellationTokenSource _closing = new();

    public void Serve(LocalCalls local) => mesh.AcceptRoutingLanes(
        connection => new LaneServer(cluster.Self, local, checks(), time).RunAsync(connection, _closing.Token));

    /// <summary>Always returns a result, with an error if the broker did not respond.</summary>
    public Task<RoutedResult> CallAsync(BrokerRegistration broker, RoutedCall call)
    {
        ProtocolWriter request;
        try
        {
            request = CallCodec.Write(call, checks());
        }
        catch (ProtocolException tooLong)
        {
            return Task.FromResult(RoutedResult.Of(call, ErrorCode.InvalidRequest, tooLong.Message));
        }

        LaneClient? client;
        bool isNew;
        lock (_gate)
        {
            isNew = !_clients.TryGetValue(broker.Id, out client) || client.IsClosed;
            if (isNew)
                _clients[broker.Id] = client = new LaneClient(broker.Id, cluster, windowBytes, time);
        }

        Task<RoutedResult> result = client!.CallAsync(call, request);
        if (isNew)
            _ = RunAsync(client, broker);
        return result;
    }

    public void Close() => _closing.Cancel();

    private async Task RunAsync(LaneClient client, BrokerRegistration broker)
    {
        using (_closing.Token.Register(client.Close))
            await client.RunAsync(() => mesh.OpenRoutingLaneAsync(broker.Id, broker.Peer, _closing.Token));
    }
}
