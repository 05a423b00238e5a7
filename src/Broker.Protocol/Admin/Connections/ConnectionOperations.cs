using System.Text.Json.Serialization;

namespace Broker.Protocol.Admin.Connections;

/// <summary>The admin operations for the client connections of all protocols.</summary>
internal static class ConnectionOperations
{
    public static AdminOperation<ListConnectionsRequest, ConnectionPage> List { get; } =
        new("ListConnections", Json.ListConnectionsRequest, Json.ConnectionPage) { IsIdempotent = true };

    public static AdminOperation<CloseConnectionRequest, ClosedConnection> Close { get; } =
        new("CloseConnection", Json.CloseConnectionRequest, Json.ClosedConnection);

    private static ConnectionJson Json => ConnectionJson.Default;
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ListConnectionsRequest))]
[JsonSerializable(typeof(ConnectionPage))]
[JsonSerializable(typeof(CloseConnectionRequest))]
[JsonSerializable(typeof(ClosedConnection))]
internal sealed partial class ConnectionJson : JsonSerializerContext;
