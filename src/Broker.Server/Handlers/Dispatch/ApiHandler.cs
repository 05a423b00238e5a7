using Broker.Protocol;
using Broker.Server.Network.Frames;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>Handles the requests of one API.</summary>
internal abstract class ApiHandler(ApiKey key)
{
    public ApiDescription Api { get; } = ApiCatalogue.Of(key);

    /// <summary>Called for each error code in a response, at any depth.</summary>
    public Action<ErrorCode> ErrorReturned { get; set; } = _ => { };

    /// <summary>Set for the APIs that need the metadata quorum.</summary>
    public AdminFailover? Failover { get; set; }

    /// <summary>Whether the connection's next request may start before this one has its response.</summary>
    public virtual bool Overlaps => false;

    /// <summary>Takes ownership of the frame. Returns null if no response is sent.</summary>
    /// <exception cref="ProtocolException">The body is malformed.</exception>
    public abstract ValueTask<ResponseFrame?> HandleAsync(RequestContext context);
}
