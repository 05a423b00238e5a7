namespace Broker.Chaos.Network;

/// <summary>The listeners of a broker that clients connect to.</summary>
internal enum ClientProtocol
{
    Kafka,
    Amqp,
    Http,
    Registry,
}

/// <summary>Both sides of a client's connection through the proxy, which owns the streams.</summary>
/// <param name="Ports">As the client's socket sees them.</param>
/// <param name="LosesResponse">Called before a response is delivered. If true, the connection must close.</param>
internal sealed record ProxiedConnection(Stream Client, Stream Server, SocketPorts Ports, Func<bool> LosesResponse)
{
    public ClientProtocol Protocol { get; init; }

    /// <summary>Completes when the first direction has ended. Closing the streams ends the other.</summary>
    public static Task UntilEitherEndsAsync(Task requests, Task responses) =>
        Task.WhenAny(IgnoreDisconnectAsync(requests), IgnoreDisconnectAsync(responses)).Unwrap();

    /// <summary>Forwards bytes without reading them.</summary>
    public Task CopyAsync(CancellationToken closing) =>
        UntilEitherEndsAsync(Client.CopyToAsync(Server, closing), CopyResponsesAsync(closing));

    private static async Task IgnoreDisconnectAsync(Task direction)
    {
        try
        {
            await direction;
        }
        catch (Exception failure) when (ProxyListeners.IsDisconnect(failure))
        {
            // One side has disconnected.
        }
    }

    private async Task CopyResponsesAsync(CancellationToken closing)
    {
        byte[] buffer = new byte[64 * 1024];
        while (await Server.ReadAsync(buffer, closing) is > 0 and int read && !LosesResponse())
            await Client.WriteAsync(buffer.AsMemory(0, read), closing);
    }
}
