using System.Runtime.CompilerServices;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Network;
using Broker.Server.Network.Frames;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>A handler that works on decoded messages instead of bytes.</summary>
internal abstract class MessageHandler<TRequest, TResponse>(ApiKey key) : ApiHandler(key)
    where TRequest : class, IRequestFor<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    private readonly ExchangePool<TRequest, TResponse> _exchanges = new();

    /// <summary>True if the handler needs the frame until it responds, as when records are slices of it.</summary>
    protected virtual bool KeepsFrame(in RequestContext context) => false;

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public sealed override async ValueTask<ResponseFrame?> HandleAsync(RequestContext context)
    {
        Exchange<TRequest, TResponse> exchange = _exchanges.Rent();
        bool holdsFrame = true;
        bool keepsFrame = KeepsFrame(context);
        MessageMemory memory = context.Buffers.Memory;
        long reserved = 0;
        bool isReusable = false;
        long start = context.Quotas?.Time.GetTimestamp() ?? 0;
        try
        {
            // Strings double in size when they are decoded. Records stay in the frame, which has its own budget.
            reserved = memory.Reserve(MessageMemory.BaseBytes + (keepsFrame ? 0 : 2L * context.Frame.Length), Api.Key);
            long elements = Read(context, exchange.Request);
            reserved += memory.Reserve(elements * MessageMemory.ElementBytes, Api.Key);
            if (!keepsFrame)
            {
                TakeBytes(exchange.Request);
                context.Frame.Release();
                holdsFrame = false;
            }

            // Request time ends at the first wait: waiting for a quorum or for records uses no thread.
            ValueTask<bool> responds = AnswerAsync(exchange, context);
            if (context.Quotas is { } quotas)
                context.Charge(ClientQuota.RequestPercentage, quotas.Time.GetElapsedTime(start).TotalSeconds * 100);
            ResponseFrame? response = await responds && Failover?.Complete(exchange.Response, context.Session) != false
                ? Write(exchange, context, elements)
                : null;

            // A pooled message keeps its parts, and they keep the frame's bytes alive outside every budget.
            isReusable = Math.Max(context.Frame.Length, response?.Reserved ?? 0) <= MessageMemory.SmallBytes;
            return response;
        }
        finally
        {
            if (holdsFrame)
                context.Frame.Release();

            exchange.Kept?.Dispose();
            memory.Budget.Release(reserved);
            if (isReusable)
                _exchanges.Return(exchange);
        }
    }

    /// <summary>Called before the frame is released, to copy the request's byte fields that are still needed.</summary>
    protected virtual void TakeBytes(TRequest request)
    {
    }

    /// <summary>Fills in the response. Returns false if none is sent.</summary>
    protected abstract ValueTask<bool> AnswerAsync(Exchange<TRequest, TResponse> exchange, RequestContext context);

    /// <summary>Decodes the request and returns its number of array elements.</summary>
    private int Read(in RequestContext context, TRequest request)
    {
        var reader = new ProtocolReader(
            context.Frame.Memory, context.Buffers.Names, context.Buffers.Memory.MaxElements);
        RequestHeader.Read(ref reader);
        request.Read(ref reader, context.Version);
        return context.Buffers.Memory.MaxElements - reader.ElementsLeft;
    }

    private ResponseFrame Write(Exchange<TRequest, TResponse> exchange, in RequestContext context, long elements)
    {
        exchange.Response.SetThrottleTime(context.Session.Mute.RemainingMs);
        exchange.Response.ForEachError(ErrorReturned);
        ResponseFrame frame = context.Buffers.Responses.Rent();
        try
        {
            Frame.WriteResponse(frame.Writer, Api, context.Version, context.Header.CorrelationId, exchange.Response);

            // Fetched records have their own budget, but the state of each partition lives until they are sent.
            long bytes = exchange.Kept is null ? frame.Length : elements * MessageMemory.ElementBytes;
            MessageMemory memory = context.Buffers.Memory;
            frame.Hold(memory.Budget, memory.Reserve(MessageMemory.BaseBytes + bytes, Api.Key));
        }
        catch (ProtocolException unsayable)
        {
            frame.Release();
            throw new ClientLostException(
                $"the {Api.Key} response cannot be serialized in version {context.Version}: {unsayable.Message}");
        }
        catch
        {
            frame.Release();
            throw;
        }

        if (exchange.Kept is { } kept)
            frame.Writer.Keep(kept);

        exchange.Kept = null;
        return frame;
    }
}
