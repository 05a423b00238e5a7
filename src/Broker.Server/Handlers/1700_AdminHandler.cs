using System.Text.Json;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Listings;

namespace Broker.Server.Handlers;

/// <summary>Admin, version 0, at any broker. An unknown operation gets UNSUPPORTED_VERSION.</summary>
internal sealed class AdminHandler(AdminService admin, Authorizer authorizer)
    : MessageHandler<AdminRequest, AdminResponse>(ApiKey.Admin)
{
    /// <summary>An estimate for one decoded JSON value, without its text.</summary>
    private const int ValueBytes = 192;

    // Such a request is rejected without a copy. Shedding it would close the connection, and its client would retry.
    protected override bool KeepsFrame(in RequestContext context) => CanNeverFit(context);

    protected override void TakeBytes(AdminRequest request)
    {
        request.Body = request.Body.ToArray();
        if (request.Payload is { } payload)
            request.Payload = payload.ToArray();
    }

    protected override async ValueTask<bool> AnswerAsync(
        Exchange<AdminRequest, AdminResponse> exchange, RequestContext context)
    {
        (AdminRequest request, AdminResponse response) = (exchange.Request, exchange.Response);
        CallContext call = context.CallWithin(request.TimeoutMs);
        long reserved = 0;
        try
        {
            if (CanNeverFit(context))
                throw TooLarge();
            if (ApiListings.IsListing(request.Operation))
            {
                exchange.Listing = context.NewListing(context.Buffers.AdminListings);
                await exchange.Listing.AddAsync(0, expected: context.Buffers.Sizes.OfOperation);
            }

            if (request.Body.Length > AdminLimits.RequestBytes)
                reserved = await AdmitBulkAsync(call, request, context);
            response.Body = await admin.RunAsync(call, request.Operation, request.Body, request.Payload);
        }
        catch (AdminException failure)
        {
            (response.ErrorCode, response.ErrorMessage) = (failure.Code, failure.Message);
            (response.ErrorReason, response.ErrorSubject) = ErrorCause.ToWire(failure.Cause);
        }
        catch (ListingRefusedException refusal)
        {
            (response.ErrorCode, response.ErrorMessage) = (ErrorCode.RequestTimedOut, refusal.Message);
        }
        finally
        {
            context.Buffers.Memory.Budget.Release(reserved);
        }

        return true;
    }

    /// <summary>A decoded request takes twice its size.</summary>
    private static bool CanNeverFit(in RequestContext context) => CanNeverFit(context, 2L * context.Frame.Length);

    /// <summary>Other requests always use some of the budget.</summary>
    private static bool CanNeverFit(in RequestContext context, long bytes) =>
        bytes > Math.Max(context.Buffers.Memory.Budget.Capacity * 0.9, MessageMemory.SmallBytes);

    private static AdminException TooLarge() => new(
        ErrorCode.MessageTooLarge,
        "The request is too large for the broker's memory; send less data, or give the broker more memory.");

    /// <summary>Allocates nothing. It stops at a syntax error, as decoding does.</summary>
    private static long CountValues(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        long values = 0;
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType
                    is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray))
                {
                    values++;
                }
            }
        }
        catch (JsonException)
        {
            // Decoding reports it.
        }

        return values;
    }

    /// <summary>
    /// Decoded JSON is much larger than its text, and is decoded before its operation authorizes the caller. Returns
    /// the memory that is reserved for that.
    /// </summary>
    private async Task<long> AdmitBulkAsync(CallContext call, AdminRequest request, RequestContext context)
    {
        int limit = await admin.MaxRequestBytesAsync(call, request.Operation);
        if (request.Body.Length > limit)
            throw new AdminException(ErrorCode.InvalidRequest, $"The request exceeds {limit} bytes; send less data.");
        if (!authorizer.AllowsAnyTopic(call, AclOperation.Describe)
            && !authorizer.AllowsAny(call, AclOperation.Describe, Resource.Exchange("")))
        {
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Describe, Resource.Cluster));
        }

        long bytes = (ValueBytes * CountValues(request.Body.Span)) + (2L * request.Body.Length);
        return CanNeverFit(context, bytes) ? throw TooLarge() : context.Buffers.Memory.Reserve(bytes, Api.Key);
    }
}
