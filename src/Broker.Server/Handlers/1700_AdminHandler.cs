using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>Admin, version 0, at any broker. An unknown operation gets UNSUPPORTED_VERSION.</summary>
internal sealed class AdminHandler(AdminService admin) : MessageHandler<AdminRequest, AdminResponse>(ApiKey.Admin)
{
    /// <summary>Decoded JSON is much larger than its text, and is decoded before the caller is authorized.</summary>
    private const int MaxBodyBytes = 256 << 10;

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
        try
        {
            if (CanNeverFit(context))
            {
                throw new AdminException(
                    ErrorCode.MessageTooLarge, "The request is too large for the broker's memory; send less data.");
            }

            response.Body = request.Body.Length <= MaxBodyBytes
                ? await admin.RunAsync(
                    context.CallWithin(request.TimeoutMs), request.Operation, request.Body, request.Payload)
                : throw new AdminException(ErrorCode.InvalidRequest, $"The request exceeds {MaxBodyBytes} bytes.");
        }
        catch (AdminException failure)
        {
            (response.ErrorCode, response.ErrorMessage) = (failure.Code, failure.Message);
        }

        return true;
    }

    /// <summary>A decoded request takes twice its size, and other requests always use some of the budget.</summary>
    private static bool CanNeverFit(in RequestContext context) =>
        2L * context.Frame.Length > Math.Max(context.Buffers.Memory.Budget.Capacity * 0.9, MessageMemory.SmallBytes);
}
