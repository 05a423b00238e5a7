using Broker.Protocol;
using Broker.Server.Services.Listings;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>A pooled pair of request and response messages. It has one owner at a time.</summary>
internal sealed class Exchange<TRequest, TResponse>
    where TRequest : class, IRequestFor<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    public TRequest Request { get; } = new();

    public TResponse Response { get; } = new();

    /// <summary>Owns the buffers that the response refers to. It is disposed once the response is sent.</summary>
    public IDisposable? Kept { get; set; }

    /// <summary>Reserves the memory of a response that is a listing. Null for other responses.</summary>
    public Listing? Listing { get; set; }

    public void Reset()
    {
        Request.Reset();
        Response.Reset();
        (Kept, Listing) = (null, null);
    }
}
