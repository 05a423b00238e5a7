using System.Runtime.CompilerServices;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Services.Listings;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>
/// A handler that works on decoded messages instead of bytes. If <see cref="ApiListings"/> makes its response a
/// listing, it runs once the memory for that is reserved.
/// </summary>
internal abstract class MessageHandler<TRequest, TResponse>(ApiKey key) : ApiHandler(key)
    where TRequest : class, IRequestFor<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    private readonly ExchangePool<TRequest, TResponse> _exchanges = new();
    private readonly Listed _listed = ApiListings.Of(key);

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
            long bytes = MessageMemory.BaseBytes + (keepsFrame ? 0 : 2L * context.Frame.Length);
            long elements = 0;
            if (_listed == Listed.Nothing)
            {
                reserved = memory.Reserve(bytes, Api.Key);
                exchange.Kept = RentSink();
                elements = Read(context, context.Frame.Memory, exchange.Request, exchange.Kept).Elements;
                reserved += memory.Reserve(elements * MessageMemory.ElementBytes, Api.Key);
            }
            else
            {
                ValueTask admission = Admit(exchange, context, ref bytes);
                if (admission.IsCompleted)
                {
                    await admission;
                }
                else
                {
                    // Neither the decoded request nor the frame may hold memory that other requests need meanwhile.
                    byte[] request = context.Frame.Memory.ToArray();
                    context.Frame.Release();
                    (holdsFrame, exchange) = (false, new() { Listing = exchange.Listing });
                    await admission;
                    start = context.Quotas?.Time.GetTimestamp() ?? 0;
                    Read(context, request, exchange.Request);
                }

                reserved = memory.Reserve(Math.Min(bytes, MessageMemory.SmallBytes), Api.Key);
            }

            if (holdsFrame && !keepsFrame)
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
            isReusable = Math.Max(context.Frame.Length, response?.Reserved ?? 0) <= MessageMemory.SmallBytes
                && exchange.Listing is not { Reserved: > 0 };
            return response;
        }
        finally
        {
            if (holdsFrame)
                context.Frame.Release();

            exchange.Kept?.Dispose();
            exchange.Listing?.Dispose();
            memory.Budget.Release(reserved);
            if (isReusable)
                _exchanges.Return(exchange);
        }
    }

    /// <summary>
    /// An <see cref="IPartSink{T}"/> for the request's lists, which the handler then finds in the exchange's
    /// <c>Kept</c>. Not for listings.
    /// </summary>
    protected virtual IDisposable? RentSink() => null;

    /// <summary>Called before the frame is released, to copy the request's byte fields that are still needed.</summary>
    protected virtual void TakeBytes(TRequest request)
    {
    }

    /// <summary>Fills in the response. Returns false if none is sent.</summary>
    protected abstract ValueTask<bool> AnswerAsync(Exchange<TRequest, TResponse> exchange, RequestContext context);

    /// <summary>Decodes the request, and counts the strings and structs in its arrays, and the numbers.</summary>
    private static (long Elements, long Numbers) Read(
        in RequestContext context, ReadOnlyMemory<byte> frame, TRequest request, object? sink = null)
    {
        ProtocolReader reader = new(frame, context.Buffers.Names, context.Buffers.Memory.MaxElements) { Sink = sink };
        RequestHeader.Read(ref reader);
        request.Read(ref reader, context.Version);
        int elements = context.Buffers.Memory.MaxElements - reader.ElementsLeft;
        return (elements, reader.Items - elements);
    }

    /// <summary>Decodes a listing's request, and reserves the memory for it and for the state that it lists.</summary>
    /// <param name="bytes">The size of the decoded request, to which its arrays are added.</param>
    private ValueTask Admit(Exchange<TRequest, TResponse> exchange, in RequestContext context, ref long bytes)
    {
        exchange.Listing = context.NewListing(context.Buffers.Listings);

        // The listing refuses a request whose strings alone are too large, so that one is not decoded.
        if (bytes <= context.Buffers.Listings.MaxBytes)
        {
            (long elements, long numbers) = Read(context, context.Frame.Memory, exchange.Request);
            bytes += (elements * MessageMemory.ElementBytes) + (numbers * MessageMemory.NumberBytes);
        }

        return exchange.Listing.AddAsync(bytes, expected: context.Buffers.Sizes.Of(_listed));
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
            long bytes = MessageMemory.BaseBytes
                + (exchange.Kept is null ? frame.Writer.HeldBytes : elements * MessageMemory.ElementBytes);
            if (bytes > MessageMemory.SmallBytes && exchange.Listing is { } listing)
            {
                listing.Finish(bytes);
                frame.Hold(listing, bytes);
                exchange.Listing = null;
            }
            else
            {
                frame.Hold(context.Buffers.Memory.Budget, context.Buffers.Memory.Reserve(bytes, Api.Key));
            }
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
