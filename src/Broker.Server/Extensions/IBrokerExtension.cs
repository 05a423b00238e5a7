namespace Broker.Server.Extensions;

/// <summary>
/// An optional part of the broker that lives in its own assembly. An instance serves one run of a broker. An exception
/// from any step ends the broker. The extension is disposed last, also after a failure.
/// </summary>
internal interface IBrokerExtension : IDisposable
{
    /// <summary>Called once the broker has registered, before it opens any replica. Must not block.</summary>
    void Attach(StorageHost host)
    {
    }

    /// <summary>Called once the broker can route requests, before it is ready. Must not block.</summary>
    void Start(ExtensionHost host);

    /// <summary>
    /// Closes the listeners, and gives requests in flight a bounded time to finish. This is the first step of a
    /// controlled shutdown, so routing still works. If the shutdown interrupts startup, the call may precede or overlap
    /// the other steps. A fatal error skips it.
    /// </summary>
    Task StopAsync() => Task.CompletedTask;
}

/// <summary>
/// Creates an extension and binds its addresses, before the broker opens its data directory. Returns null if the
/// config switches the extension off.
/// </summary>
internal delegate IBrokerExtension? ExtensionFactory(ExtensionContext context);

/// <summary>Extensions start in this order, and stop in reverse.</summary>
internal enum ExtensionId
{
    Tiering,
    SchemaRegistry,
    Amqp,
}
