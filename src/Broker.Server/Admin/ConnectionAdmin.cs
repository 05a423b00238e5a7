using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Connections;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Lists and closes the client connections of all brokers. Thread-safe.</summary>
internal sealed partial class ConnectionAdmin(
    IClusterView cluster, PeerMesh mesh, OpenConnections own, Authorizer authorizer, AuditLog audit)
{
    private const int MaxLimit = 1000;

    public static readonly PeerCall<ListConnectionsRequest, ConnectionPage> ListCall = new(
        PeerMethods.ListConnections,
        PeerCodec.Json(ConnectionOperations.List.Request),
        PeerCodec.Json(ConnectionOperations.List.Response));

    public static readonly PeerCall<CloseConnectionRequest, CloseResult> CloseCall = new(
        PeerMethods.CloseConnection,
        PeerCodec.Json(ConnectionOperations.Close.Request),
        PeerCodec.Json(CloseJson.Default.CloseResult));

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private static readonly string[] Protocols =
    [
        ConnectionDescription.Kafka, ConnectionDescription.Amqp091, ConnectionDescription.Amqp,
        ConnectionDescription.Http,
    ];

    // The handlers yield, because a scan of thousands of connections must not stall the peer connection's reader.
    public void Serve()
    {
        mesh.Serve(ListCall, async (_, request, _) =>
        {
            await Task.Yield();
            return own.List(request, cluster.Image.Access);
        });
        mesh.Serve(CloseCall, async (_, request, _) =>
        {
            await Task.Yield();
            return new CloseResult(own.Close(request));
        });
    }

    public async Task<ConnectionPage> ListAsync(CallContext call, ListConnectionsRequest request)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Cluster));
        RequireOneOf("sort", request.Sort, ConnectionOrder.Sorts);
        RequireOneOf("protocol", request.Protocol ?? ConnectionDescription.Kafka, Protocols);
        if (request.Limit is < 1 or > MaxLimit)
            throw new AdminException(ErrorCode.InvalidRequest, $"The limit must be from 1 to {MaxLimit}.");
        if (request.Broker is { } named && !cluster.Image.Brokers.ContainsKey(new(named)))
            throw new AdminException(ErrorCode.BrokerIdNotRegistered, $"There is no broker {named}.");

        // A broker that is down has no connections, but only the majority knows which brokers are down.
        BrokerId[] brokers = request.Broker is { } only ? [new(only)]
            : [.. cluster.Image.Brokers.Keys.Where(each =>
                each == cluster.Self || cluster.IsInMinority || cluster.IsAlive(each))];
        Task<ConnectionPage?>[] reads = Array.ConvertAll(brokers, ReadAsync);
        ConnectionPage merged = new([], 0, null, []);
        List<int> unavailable = [];
        for (int i = 0; i < brokers.Length; i++)
        {
            ConnectionPage page = await reads[i] ?? new([], 0, null, [brokers[i].Value]);
            unavailable.AddRange(page.Unavailable);
            merged = ConnectionOrder.PageOf(
                [.. merged.Items, .. page.Items], request, merged.Total + page.Total,
                hasMore: (merged.Next ?? page.Next) is not null);
        }

        return merged with { Unavailable = unavailable };

        async Task<ConnectionPage?> ReadAsync(BrokerId broker) => broker == cluster.Self
            ? own.List(request, cluster.Image.Access)
            : (await mesh.SendAsync(broker, ListCall, request, CallTimeout, call.Cancellation)).Value;
    }

    public async Task<ClosedConnection> CloseAsync(CallContext call, CloseConnectionRequest request)
    {
        AclOperation operation = request.ValidateOnly ? AclOperation.Describe : AclOperation.Alter;
        AdminException.ThrowIfFailed(authorizer.Denial(call, operation, Resource.Cluster));
        BrokerId broker = OpenConnections.BrokerOf(request.Id) ?? throw new AdminException(
            ErrorCode.InvalidRequest,
            $"{AuditLog.Quote(request.Id)} is not a connection id; `broker connection list` shows them.");
        ClosedConnection? closed = broker == cluster.Self ? own.Close(request)
            : cluster.Image.Brokers.ContainsKey(broker) ? await CloseOnAsync(call, broker, request)
            : null;
        if (closed is null)
        {
            throw new AdminException(
                ErrorCode.ResourceNotFound, $"There is no connection {AuditLog.Quote(request.Id)}; it may have ended.");
        }

        if (request is { ValidateOnly: false, Force: false } && closed.ExclusiveQueues > 0)
        {
            throw new AdminException(
                ErrorCode.InvalidRequest,
                $"Closing it deletes its {closed.ExclusiveQueues} exclusive or temporary queue(s) and their messages.",
                new(RefusalReason.InUse, request.Id));
        }

        if (!request.ValidateOnly)
        {
            ConnectionDescription client = closed.Connection;
            string detail = $"protocol={client.Protocol} principal={client.Principal} address={client.Address}";
            Audit(call, ErrorCode.None, request, $"{detail} client={client.ClientId}");
        }

        return closed;
    }

    private static void RequireOneOf(string name, string value, IEnumerable<string> valid)
    {
        if (!valid.Contains(value))
        {
            throw new AdminException(
                ErrorCode.InvalidRequest,
                $"{AuditLog.Quote(value)} is not valid for {name}; use {string.Join(", ", valid)}.");
        }
    }

    private async Task<ClosedConnection?> CloseOnAsync(
        CallContext call, BrokerId broker, CloseConnectionRequest request)
    {
        if ((await mesh.SendAsync(broker, CloseCall, request, CallTimeout, AuditLog.Uncancelled)).Value is { } result)
            return result.Closed;

        if (!request.ValidateOnly)
            Audit(call, ErrorCode.RequestTimedOut, request, "");
        throw new AdminException(
            ErrorCode.RequestTimedOut, $"Broker {broker} did not respond; check whether it is running.");
    }

    private void Audit(CallContext call, ErrorCode result, CloseConnectionRequest request, string detail) =>
        audit.Changed(call, ConnectionOperations.Close.Name, Resource.Cluster, result, $"id={request.Id} {detail}");

    /// <param name="Closed">Null if the broker has no such connection.</param>
    internal sealed record CloseResult(ClosedConnection? Closed);

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(CloseResult))]
    private sealed partial class CloseJson : JsonSerializerContext;
}
