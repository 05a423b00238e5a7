using System.Runtime.CompilerServices;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Services.Access;
using Broker.Server.Services.Fetching;
using Broker.Server.Services.Listings;
using Broker.Server.Timing;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>Routes each request to the handler of its API.</summary>
internal sealed class ApiDispatcher : IRequestDispatcher
{
    private readonly ApiHandler?[] _handlers;
    private readonly ApiMetrics?[] _metrics;
    private readonly Deadlines _deadlines;
    private readonly ResponseMemory _records;
    private readonly MessageBuffers _buffers;

    internal ApiDispatcher(
        IReadOnlyList<ApiHandler> handlers,
        MessageBuffers buffers,
        ResponseMemory records,
        Deadlines deadlines,
        Func<ApiKey, ApiMetrics> metrics)
    {
        _deadlines = deadlines;
        (_records, _buffers) = (records, buffers);
        int keys = handlers.Max(handler => (int)handler.Api.Key) + 1;
        _handlers = new ApiHandler?[keys];
        _metrics = new ApiMetrics?[keys];
        foreach (ApiHandler handler in handlers)
        {
            _handlers[(int)handler.Api.Key] = handler;
            _metrics[(int)handler.Api.Key] = metrics(handler.Api.Key);
            handler.ErrorReturned = _metrics[(int)handler.Api.Key]!.CountError;
        }
    }

    internal MessageBuffers Buffers => _buffers;

    internal QuotaLimiter? Quotas { get; init; }

    public bool IsLowOnMemory => _records.IsLow || _buffers.IsLow;

    public bool AllowsPipelining => !_buffers.Memory.IsLow;

    /// <summary>As in Kafka, a request closes the connection if no response that its client can parse exists.</summary>
    public string? Objection(short apiKey, short version)
    {
        if (Find(apiKey) is not { } handler)
            return $"it requested API {(ApiKey)apiKey}, which is not supported";

        // The response tells a client with a newer version which versions this broker supports (KIP-511).
        if (handler.Api.CanRead(version) || handler.Api.Key == ApiKey.ApiVersions)
            return null;

        string served = $"{handler.Api.MinVersion} to {handler.Api.MaxVersion} are supported";
        return $"it requested version {version} of {handler.Api.Key}; {served}";
    }

    public TimeSpan? ChargeConnection(string address) =>
        Quotas is { IsActive: true } ? Quotas.ChargeConnection(address) : TimeSpan.Zero;

    public bool Overlaps(short apiKey) => Find(apiKey) is { Overlaps: true };

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<ResponseFrame?> HandleAsync(ClientSession session, RequestFrame frame)
    {
        short key = frame.ApiKey;
        ApiHandler handler = Find(key) ?? throw new InvalidOperationException($"API {key} has no handler.");
        long begun = _deadlines.Now;
        int size = frame.Length;
        try
        {
            RequestHeader header = ReadHeader(frame);
            session.ClientId = header.ClientId;
            var context = new RequestContext(session, frame, header, _buffers)
            {
                Quotas = Quotas is { IsActive: true } && IsCharged(session) ? Quotas : null,
            };
            ResponseFrame? response = await handler.HandleAsync(context);
            _metrics[key]!.Answered(_deadlines.Since(begun), size, response?.Length ?? 0);
            return response;
        }
        catch (ProtocolException malformed)
        {
            throw new ClientLostException($"its {handler.Api.Key} request is malformed: {malformed.Message}");
        }
        catch (ListingRefusedException refusal)
        {
            // Most Kafka responses have no field for an error of the whole request.
            throw new ClientLostException($"its {handler.Api.Key} request was refused. {refusal.Message}");
        }
    }

    // A forwarded request was charged on the broker that received it. Before authentication, anyone could use up the
    // quota of another client's id.
    private static bool IsCharged(ClientSession session) =>
        !session.Client.IsBroker && session.Sasl is not { HasAuthenticated: false };

    private ApiHandler? Find(short key) => (uint)key < (uint)_handlers.Length ? _handlers[key] : null;

    private RequestHeader ReadHeader(RequestFrame frame)
    {
        // In an unsupported version, the header's layout after the correlation id is unknown.
        if (Find(frame.ApiKey)!.Api is var api && !api.CanRead(frame.Version))
            return new RequestHeader(api.Key, frame.Version, frame.CorrelationId, null, api);

        try
        {
            var reader = new ProtocolReader(frame.Memory, _buffers.Names);
            return RequestHeader.Read(ref reader);
        }
        catch (ProtocolException)
        {
            frame.Release();
            throw;
        }
    }
}
